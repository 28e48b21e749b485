// Decrypts the private files of published versions (content/private-files.ts): the code for the runtime, and the
// list of guarded files (guarded-files.ts).

import { LRUCache } from 'lru-cache'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { Fault } from '../../base/fault.ts'
import {
  cipherAt,
  openIndex,
  type PrivateEntry,
  privateIndexBytesMax,
  privateIndexFile,
  privatePathOf,
} from '../../content/private-files.ts'
import { parsePrivateInfo, privateInfoFile } from '../../edge/sites/encrypted-rules.ts'
import type { FunctionOptions } from '../function-files/options-file.ts'
import { readOptions } from '../function-files/read-options.ts'
import type { SiteFiles } from '../site-files.ts'
import { indexBytesMax, keyOf, mark, protectedRootOf } from './guarded-files.ts'

export interface PrivateVersion {
  readonly tenure: string
  readonly root: string
  readonly keyId: string
}

type Opened = ReturnType<typeof openIndex>

/** Returns the text that stands for the root of a version together with its guarded files. */
export const privateRootOf = ({ tenure, root, keyId }: PrivateVersion): string =>
  [root, tenure, keyId].join(mark)

export class PrivateVersions {
  readonly #files: SiteFiles
  readonly #keyOf: (tenure: string, keyId: string) => Promise<Uint8Array>
  readonly #opened = new LRUCache<string, Opened>({ maxSize: indexBytesMax })
  readonly #openings = createSingleFlight<Opened>()

  constructor(files: SiteFiles, keyOf: (tenure: string, keyId: string) => Promise<Uint8Array>) {
    this.#files = files
    this.#keyOf = keyOf
  }

  /** Returns the code as if it had been published as it is. Its `read` also throws the Faults of `keyOf`. */
  codeOf(version: PrivateVersion): SiteFiles {
    return {
      read: async (_, path, { bytesMax, filesMax }, signal) => {
        const { code } = await this.#open(privateRootOf(version), signal)
        const wanted = code.filter(entry => entry.path === path || entry.path.startsWith(`${path}/`))
        if (wanted.length > filesMax || wanted.reduce((sum, one) => sum + one.sizeBytes, 0) > bytesMax)
          throw new Fault('bytes/too-large', `${path} has more than ${filesMax} files or ${bytesMax} bytes`)
        const found = new Map<string, Uint8Array>()
        for (const entry of wanted) found.set(entry.path, await this.#decrypt(version.root, entry, signal))
        return found
      },
    }
  }

  /** Returns undefined for a version without functions. Faults: those of `keyOf` and `readOptions`. */
  async optionsOf(tenure: string, root: string): Promise<FunctionOptions | undefined> {
    const options = await readOptions(this.#files, root)
    if (options?.private === undefined) return options
    return readOptions(this.codeOf({ tenure, root, keyId: options.private.keyId }), root)
  }

  async guardedOf(privateRoot: string, signal: AbortSignal): Promise<readonly PrivateEntry[]> {
    const index = await this.#open(privateRoot, signal)
    const isForFunctions = privateRoot.split(mark).length === 3
    return [...(isForFunctions ? index.guarded : []), ...(index.protected ?? [])]
  }

  /** Decrypts a rule file of a version whose rule files are encrypted. */
  async ruleFileOf(
    tenure: string,
    root: string,
    path: string,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const entry = (await this.guardedOf(protectedRootOf(tenure, root), signal)).find(one => one.path === path)
    return entry && this.#decrypt(root, entry, signal)
  }

  async #decrypt(root: string, entry: PrivateEntry, signal: AbortSignal): Promise<Uint8Array> {
    return cipherAt(keyOf(entry)).update(
      await this.#read(root, privatePathOf(keyOf(entry)), entry.sizeBytes, signal),
    )
  }

  async #open(privateRoot: string, signal: AbortSignal): Promise<Opened> {
    return (
      this.#opened.get(privateRoot) ??
      this.#openings.join(privateRoot, all => this.#load(privateRoot, all), signal)
    )
  }

  async #load(privateRoot: string, signal: AbortSignal): Promise<Opened> {
    const [root, tenure, named] = privateRoot.split(mark) as [string, string, string?]
    const keyId =
      named ?? parsePrivateInfo(await this.#read(root, privateInfoFile, privateIndexBytesMax, signal))?.keyId
    if (keyId === undefined) throw new Fault('config/invalid', `${privateInfoFile} is malformed`)
    const key = await this.#keyOf(tenure, keyId)
    const encrypted = await this.#read(root, privateIndexFile, privateIndexBytesMax, signal)
    const opened = openIndex(encrypted, key)
    this.#opened.set(privateRoot, opened, { size: 1000 + 3 * encrypted.length })
    return opened
  }

  async #read(root: string, path: string, bytesMax: number, signal: AbortSignal): Promise<Uint8Array> {
    const bytes = (await this.#files.read(root, path, { bytesMax, filesMax: 1 }, signal)).get(path)
    if (bytes === undefined) throw new Fault('config/invalid', `the site has no file ${path}`)
    return bytes
  }
}
