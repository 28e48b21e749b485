// Decrypts the guarded files of published versions (content/private-files.ts) for `env.ASSETS`, and the protected
// files for visitors who have passed the rules.

import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { Fault } from '../../base/fault.ts'
import {
  cipherAt,
  type PrivateEntry,
  privateIndexBytesMax,
  privatePathOf,
} from '../../content/private-files.ts'
import type { Content } from '../../edge/dependencies.ts'

export type ListGuarded = (privateRoot: string, signal: AbortSignal) => Promise<readonly PrivateEntry[]>

interface Index {
  readonly guarded: ReadonlyMap<string, PrivateEntry>
  readonly folders: ReadonlySet<string>
  /** Finds a guarded file by the text that stands for its CID. */
  readonly byId: ReadonlyMap<string, PrivateEntry>
}

/** No CID contains this character, so no visitor can name a private root or file. */
export const mark = '~'
/** Returns the text that stands for a root with its protected files, but without those that functions guard. */
export const protectedRootOf = (tenure: string, root: string): string => root + mark + tenure
export const indexBytesMax = 4 * privateIndexBytesMax
export const keyOf = ({ key }: PrivateEntry): Buffer => Buffer.from(key, 'base64url')
/** The id differs from the CID of the ciphertext, because caches of compressed files are shared by all sites. */
const idOf = ({ key }: PrivateEntry): string => mark + hash('sha256', `file ${key}`)

/** Returns content that also knows the roots of `privateRootOf` and `protectedRootOf`. */
export function withGuardedFiles(content: Content, list: ListGuarded): Content {
  const publicRoot = (root: string): string => root.split(mark, 1)[0]!
  const open = cacheIndexes(list)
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

function cacheIndexes(
  list: ListGuarded,
): (privateRoot: string, signal: AbortSignal) => Index | Promise<Index> {
  const known = new LRUCache<string, Index>({ maxSize: indexBytesMax })
  const loads = createSingleFlight<Index>()
  const load = async (root: string, signal: AbortSignal): Promise<Index> => {
    const entries = await list(root, signal)
    const folders = new Set<string>()
    for (const { path } of entries)
      for (let end = path.indexOf('/'); end > 0; end = path.indexOf('/', end + 1))
        folders.add(path.slice(0, end))
    const index = {
      folders,
      guarded: new Map(entries.map(entry => [entry.path, entry])),
      byId: new Map(entries.map(entry => [idOf(entry), entry])),
    }
    known.set(root, index, { size: entries.reduce((sum, { path }) => sum + 200 + 3 * path.length, 1000) })
    return index
  }
  return (root, signal) => known.get(root) ?? loads.join(root, all => load(root, all), signal)
}
