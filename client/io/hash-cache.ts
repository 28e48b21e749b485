// Remembers the identifiers of files between publications, so that only changed files are read.
//
// A file counts as unchanged if its inode, size and times are. Two changes within one tick of the file system's clock
// have the same times, so a file that changed shortly before it was read is not remembered. The cache is in the user's
// cache folder. If it cannot be read or written, all files are hashed.

import { hash } from 'node:crypto'
import { join } from 'node:path'
import { cacheFolder } from '../../base/io/environment-variables.ts'
import { fileLimits, readTextFile, writeWhole } from '../../base/io/file.ts'
import type { ScannedFile } from '../../content/io/scan-folder.ts'

const formatVersion = 1

export interface FileHash {
  readonly cid: string
  /** Total size of all blocks. */
  readonly totalBytes: number
  readonly blocks: readonly (readonly [cid: string, bytes: number])[]
}

/** The content of the folder at its last publication. Edges that store it lack only the changes. */
export interface EarlierVersion {
  readonly root: string
  /** Blocks of the version; possibly incomplete. */
  readonly blocks: ReadonlySet<string>
}

export interface HashCache {
  /** Undefined at the first publication. */
  readonly earlier: EarlierVersion | undefined
  /** Called for all files before any of them is read. */
  get(file: ScannedFile): FileHash | undefined
  /** Called after the file was read, if `get` returned undefined. */
  set(file: ScannedFile, found: FileHash): void
  /** Keeps the files of this run only, whose folder has the CID `root`, and the CIDs of its folders. */
  save(root: string, folders?: readonly string[]): Promise<void>
}

/** A file of one block has no list of blocks. */
type Entry = readonly [stamp: string, cid: string, totalBytes: number, blocks?: FileHash['blocks']]

/** The cache of one published folder, which is given by its real path. */
export async function openHashCache(folder: string, at = cacheFolder(), now = Date.now): Promise<HashCache> {
  const file = join(at, 'hashes', `${hash('sha256', folder).slice(0, 32)}.json`)
  const { root, files: before, folders: foldersBefore } = await readCache(file)
  const entries: [path: string, entry: Entry][] = []
  let readAt = 0
  let isChanged = false
  return {
    earlier: root === undefined ? undefined : { root, blocks: blocksOf(before, foldersBefore) },
    get({ path, stamp }) {
      const entry = before.get(path)
      if (entry?.[0] !== stamp) {
        isChanged = true
        readAt = now()
        return undefined
      }
      entries.push([path, entry])
      const [, cid, totalBytes, blocks = [[cid, totalBytes] as const]] = entry
      return { cid, totalBytes, blocks }
    },
    set({ path, stamp }, { cid, totalBytes, blocks }) {
      if (!isSettled(stamp, readAt)) return
      entries.push([path, blocks.length === 1 ? [stamp, cid, totalBytes] : [stamp, cid, totalBytes, blocks]])
    },
    async save(newRoot, folders) {
      if (!isChanged && newRoot === root) return
      const content = JSON.stringify({
        version: formatVersion,
        folder,
        root: newRoot,
        files: entries,
        folders,
      })
      await writeWhole(file, content, { file: 0o600, folder: 0o700 }).catch(() => {})
    },
  }
}

/** Returns false if a later change could have the same timestamps. */
function isSettled(stamp: string, readAt: number): boolean {
  const changedAtNs = stamp.split(',').slice(2).map(BigInt)
  // Linux file systems have a tick of at most 10 ms. Those that count seconds only (FAT: two) give whole milliseconds.
  return changedAtNs.every(ns => Number(ns / 1_000_000n) + (ns % 1_000_000n === 0n ? 2000 : 50) < readAt)
}

function blocksOf(files: ReadonlyMap<string, Entry>, folders: readonly string[] = []): Set<string> {
  const cids = new Set(folders)
  for (const [, cid, , blocks] of files.values()) {
    if (blocks === undefined) cids.add(cid)
    else for (const [cid] of blocks) cids.add(cid)
  }
  return cids
}

interface Cache {
  /** Absent without a cache. */
  readonly root?: string
  readonly folders?: readonly string[]
  readonly files: ReadonlyMap<string, Entry>
}

async function readCache(file: string): Promise<Cache> {
  const nothing = { files: new Map() }
  try {
    const { version, root, files, folders = [] } = JSON.parse(await readTextFile(file, fileLimits.large))
    return version === formatVersion ? { root, files: new Map(files), folders: [...folders] } : nothing
  } catch {
    return nothing
  }
}
