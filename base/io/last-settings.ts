// A copy of the settings file as it last worked, so that a start tolerates the errors that a reload tolerates
// (docs/design/operation.md). The copy is a settings file itself.

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { crc32 } from 'node:zlib'
import { checksumText } from '../checksummed-json.ts'
import { Fault, isFault, withoutFault } from '../fault.ts'
import { fileLimits, readOptionalText, writeWhole } from './file.ts'
import type { Log } from './log.ts'

export interface StartAttempt {
  /** The settings file, or its copy. */
  readonly source: string
  /** Whether these settings have worked before. */
  readonly isProven: boolean
  /** Whether the copy is tried if this attempt fails. */
  readonly hasFallback: boolean
  /** Error of the settings file, if `source` is the copy. */
  readonly fault?: Fault
}

export class LastSettings {
  readonly #file: string
  readonly #copy: string

  constructor(file: string, copy: string) {
    this.#file = file
    this.#copy = copy
  }

  /** Starts with the file, or else with the copy. Throws the Fault of the file if neither works. */
  async start<T extends { readonly log: Log }>(
    start: (attempt: StartAttempt) => Promise<T>,
    isSettingsError: (fault: Fault) => boolean = () => true,
  ): Promise<T> {
    const saved = await this.#readCopy()
    let text: string | undefined
    try {
      text = await this.read()
      const isProven = saved !== undefined && text === saved
      const started = await start({
        source: this.#file,
        isProven,
        hasFallback: saved !== undefined && !isProven,
      })
      await this.keep(text, started.log)
      return started
    } catch (fault) {
      if (!isFault(fault) || !isSettingsError(fault) || saved === undefined || text === saved) throw fault
      return start({ source: this.#copy, isProven: true, hasFallback: false, fault }).catch(error => {
        throw isFault(error) && isSettingsError(error) ? fault : error
      })
    }
  }

  /** Returns the text for `keep`. Fault config/unreadable, also if the file has lost all its content. */
  async read(): Promise<string | undefined> {
    const stats = await stat(this.#file).catch(() => undefined)
    // A pipe can be read only once.
    if (stats?.isFile() === false) return undefined
    const text = stats && (await readOptionalText(this.#file))
    if (text?.trim() || !(await this.#readCopy())?.trim()) return text
    throw new Fault('config/unreadable', `${this.#file}: the file is ${stats ? 'empty' : 'gone'}`, {
      hint: `Copy ${this.#copy} back. For the default settings, write {} into the file.`,
    })
  }

  /** Saves settings that are in effect. Only the owner can read the copy, because they may contain secrets. */
  async keep(text: string | undefined, log: Log): Promise<void> {
    if (text === undefined || text === (await this.#readCopy())) return
    await writeWhole(this.#copy, this.#headOf(text) + text, { file: 0o600 }).catch(({ message: what }) =>
      log.warn({ what }, 'the working settings are not saved for the next start'),
    )
  }

  /** Ignores a damaged copy, and that of another file. */
  async #readCopy(): Promise<string | undefined> {
    const copy = (await readOptionalText(this.#copy, 2 * fileLimits.text).catch(withoutFault)) ?? ''
    const text = copy.slice(copy.indexOf('\n') + 1)
    return copy.startsWith(this.#headOf(text)) ? text : undefined
  }

  #headOf(text: string): string {
    const comment = this.#copy.endsWith('.json') ? '//' : '#'
    return `${comment} The last working settings of ${resolve(this.#file)}, CRC-32 ${checksumText(crc32(text))}\n`
  }
}
