// Decrypts the private files of published versions (content/private-files.ts): the code for the runtime, and the
// guarded files for `env.ASSETS`.

import { hash } from 'node:crypto'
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
import type { Content } from '../../edge/dependencies.ts'
import type { SiteFiles } from '../site-files.ts'

export interface PrivateVersion {
  readonly tenure: string
  readonly root: string
  readonly keyId: string
}

interface Opened {
  readonly code: readonly PrivateEntry[]
  readonly guarded: ReadonlyMap<string, PrivateEntry>
  readonly folders: ReadonlySet<string>
  /** Finds a guarded file by the text that stands for its CID. */
  readonly byId: ReadonlyMap<string, PrivateEntry>
}

/** No CID contains this character, so no visitor can name a private root or file. */
const mark = '~'
const indexBytesMax = 4 * privateIndexBytesMax
const keyOf = ({ key }: PrivateEntry): Buffer => Buffer.from(key, 'base64url')
/** It differs from the CID of the ciphertext, because caches of compressed files are shared by all sites. */
const idOf = ({ key }: PrivateEntry): string => mark + hash('sha256', `file ${key}`)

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
        for (const entry of wanted) {
          const bytes = await this.#read(version.root, privatePathOf(keyOf(entry)), entry.sizeBytes, signal)
          found.set(entry.path, cipherAt(keyOf(entry)).update(bytes))
        }
        return found
      },
    }
  }

  /** Returns content that also knows the roots of `privateRootOf`. */
  withGuardedFiles(content: Content): Content {
    const publicRoot = (root: string): string => root.split(mark, 1)[0]!
    const open = (root: string, signal: AbortSignal): Promise<Opened> => this.#open(root, signal)
    async function* decrypt(...[root, id, range, signal, onSource]: Parameters<Content['read']>) {
      const key = keyOf((await open(root, signal)).byId.get(id)!)
      const stored = await content.resolve(publicRoot(root), privatePathOf(key), signal)
      if (stored.kind !== 'file') throw new Fault('content/missing', 'a private file of the site is missing')
      const cipher = cipherAt(key, range.start)
      for await (const part of content.read(publicRoot(root), stored.cid, range, signal, onSource))
        yield cipher.update(part)
    }
    const resolvePrivate: Content['resolve'] = async (root, path, signal) => {
      const { guarded, folders } = await open(root, signal)
      const entry = guarded.get(path)
      if (entry !== undefined) return { kind: 'file', cid: idOf(entry), sizeBytes: entry.sizeBytes }
      if (folders.has(path)) return { kind: 'directory', cid: publicRoot(root) }
      return content.resolve(publicRoot(root), path, signal)
    }
    const { inMemory, readParts } = content
    return {
      ...content,
      resolve: (root, path, signal) =>
        root.includes(mark) ? resolvePrivate(root, path, signal) : content.resolve(root, path, signal),
      read: (root, cid, ...rest) =>
        cid.startsWith(mark) ? decrypt(root, cid, ...rest) : content.read(publicRoot(root), cid, ...rest),
      ...(inMemory && { inMemory: cid => (cid.startsWith(mark) ? undefined : inMemory(cid)) }),
      resolveNow: (root, path) => (root.includes(mark) ? undefined : content.resolveNow?.(root, path)),
      fromDisk: (root, cid) => (cid.startsWith(mark) ? undefined : content.fromDisk?.(publicRoot(root), cid)),
      ...(readParts && {
        readParts: (root, cid, ...rest) =>
          cid.startsWith(mark) ? decrypt(root, cid, ...rest) : readParts(publicRoot(root), cid, ...rest),
      }),
    }
  }

  async #open(privateRoot: string, signal: AbortSignal): Promise<Opened> {
    return (
      this.#opened.get(privateRoot) ??
      this.#openings.join(privateRoot, all => this.#load(privateRoot, all), signal)
    )
  }

  async #load(privateRoot: string, signal: AbortSignal): Promise<Opened> {
    const [root, tenure, keyId] = privateRoot.split(mark) as [string, string, string]
    const key = await this.#keyOf(tenure, keyId)
    const encrypted = await this.#read(root, privateIndexFile, privateIndexBytesMax, signal)
    const { code, guarded } = openIndex(encrypted, key)
    const folders = new Set<string>()
    for (const { path } of guarded)
      for (let end = path.indexOf('/'); end > 0; end = path.indexOf('/', end + 1))
        folders.add(path.slice(0, end))
    const opened = {
      code,
      folders,
      guarded: new Map(guarded.map(entry => [entry.path, entry])),
      byId: new Map(guarded.map(entry => [idOf(entry), entry])),
    }
    this.#opened.set(privateRoot, opened, { size: 1000 + 3 * encrypted.length })
    return opened
  }

  async #read(root: string, path: string, bytesMax: number, signal: AbortSignal): Promise<Uint8Array> {
    const bytes = (await this.#files.read(root, path, { bytesMax, filesMax: 1 }, signal)).get(path)
    if (bytes === undefined) throw new Fault('config/invalid', `the site has no file ${path}`)
    return bytes
  }
}
