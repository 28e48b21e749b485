// Finds out on the chain who made a version of a site live. A publisher's list of kept versions cannot prove that.
//
// The answers are read ahead and saved, so that earlier versions work after a start without the chain.

import * as v from 'valibot'
import { boundedCache } from '../../base/cache-bound.ts'
import { withoutFault } from '../../base/fault.ts'

/** Senders, keyed by label and root. */
export type SavedSenders = readonly [key: string, senders: readonly string[]]

export interface LiveHistoryOptions {
  /** Returns the accounts whose transactions made the version live. Faults of the chain. */
  readonly read: (label: string, root: string) => Promise<readonly string[]>
  /** Returns the number of the last change of the name. */
  readonly sequenceOf: (label: string) => number | undefined
  /** Whether the code of this account may still run with the secrets of the site. */
  readonly isTrusted: (label: string, account: string) => boolean
  readonly now: () => number
  readonly restored?: readonly SavedSenders[]
  /** Called when the result of `save` changes. */
  readonly onChange?: () => void
}

interface Reading {
  readonly sequence: number | undefined
  readonly at: number
  readonly succeeds: Promise<boolean>
}

export const historyFile = v.object({
  version: v.literal(1),
  versions: v.array(v.tuple([v.string(), v.array(v.string())])),
})
const versionsMax = 50_000
const retryMs = 10_000

export class LiveHistory {
  readonly #options: LiveHistoryOptions
  readonly #senders = boundedCache<string, readonly string[]>(versionsMax)
  readonly #readings = boundedCache<string, Reading>(versionsMax)

  constructor(options: LiveHistoryOptions) {
    this.#options = options
    for (const [key, senders] of options.restored ?? []) this.#senders.set(key, senders)
  }

  /** The chain is read once for each version, and again after a change of the name while the answer is no. */
  async wasLive(label: string, root: string): Promise<boolean> {
    const isTrusted = (): boolean =>
      this.#senders.get(`${label} ${root}`)?.some(one => this.#options.isTrusted(label, one)) === true
    return isTrusted() || ((await this.#read(label, root)) && isTrusted())
  }

  /** Whether anybody made the version live, as far as this edge has read the chain. */
  has(label: string, root: string): boolean {
    return this.#senders.has(`${label} ${root}`)
  }

  /** Returns false if the chain could not be read. */
  async readAhead(label: string, root: string): Promise<boolean> {
    return this.has(label, root) || this.#read(label, root)
  }

  save(): SavedSenders[] {
    return [...this.#senders.entries()].reverse()
  }

  async #read(label: string, root: string): Promise<boolean> {
    const { read, sequenceOf, now, onChange } = this.#options
    const key = `${label} ${root}`
    const last = this.#readings.get(key)
    if (last !== undefined) {
      const hasSucceeded = await last.succeeds
      if (hasSucceeded ? last.sequence === sequenceOf(label) : now() - last.at < retryMs) return hasSucceeded
    }
    const store = (senders: readonly string[] | undefined): boolean => {
      if (senders !== undefined && senders.length > 0) {
        this.#senders.set(key, senders)
        onChange?.()
      }
      return senders !== undefined
    }
    if (this.#readings.peek(key) === last) {
      const succeeds = read(label, root).catch(withoutFault).then(store)
      this.#readings.set(key, { sequence: sequenceOf(label), at: now(), succeeds })
    }
    return (await this.#readings.peek(key)?.succeeds) === true
  }
}
