// An edge whose folder was restored, until it has replaced its original or has found it running (restore-mark.ts).

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { readIdentity } from '../../../overlay/io/identity.ts'
import {
  confirmationHint,
  type Original,
  readOriginal,
  restoreMarkIn,
  writeRestoreMark,
} from '../../chain/restore-mark.ts'
import { findAnswering } from '../../health/duplicate-identity.ts'

export class RestoredCopy {
  readonly #folder: string
  #original: Original | undefined

  private constructor(folder: string, original: Original | undefined) {
    this.#folder = folder
    this.#original = original
  }

  /** Call it before the edge contacts anybody. Fault state/copied. */
  static async open(folder: string): Promise<RestoredCopy> {
    const original = await readOriginal(folder)
    const copy = new RestoredCopy(folder, original)
    const identity = original && (await readIdentity(join(folder, 'identity.pem')))
    // Without its identity, a copy becomes a new edge.
    if (original !== undefined && identity === undefined) await copy.#confirm()
    else if (identity && (original.wasRunning || (await findAnswering(identity.id, original, []))))
      await copy.refuse()
    return copy
  }

  /** Whether this edge may be a test restore. */
  get isUnconfirmed(): boolean {
    return this.#original !== undefined
  }

  /** Keeps a copy from starting again, also while its original is down, and then throws Fault state/copied. */
  async refuse(): Promise<void> {
    const folder = this.#folder
    const original = this.#original
    if (original === undefined) return
    await writeRestoreMark(folder, { ...original, wasRunning: true })
    throw refusedCopy(folder, original)
  }

  /** Only the operator confirms a copy. Fault state/copied if one that was cut off now reaches its original. */
  async review(isOriginalRunning: () => Promise<boolean>): Promise<void> {
    if (this.#original === undefined) return
    if ((await readOriginal(this.#folder)) === undefined) await this.#confirm()
    else if (await isOriginalRunning()) await this.refuse()
  }

  async #confirm(): Promise<void> {
    await rm(restoreMarkIn(this.#folder), { force: true })
    this.#original = undefined
  }
}

export function refusedCopy(folder: string, { address }: Original): Fault {
  return new Fault('state/copied', `${folder} is a copy of the edge at ${address}, which was seen running`, {
    meaning: 'This copy does not start, even while the original is down.',
    hint: `Delete it with \`sudo inxt edge uninstall --data ${folder}\`. ${confirmationHint(folder)}`,
  })
}
