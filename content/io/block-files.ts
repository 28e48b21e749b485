// The files of a disk store, for threads that only read them.
//
// Such a thread has no index. A block is renamed into place and named by its hash, so any file that verifies is the
// block. Missing and damaged files are left to the thread that owns the store.

import type { CacheMemory } from '../../base/io/threads/byte-cache.ts'
import { formatCid } from '../dag/cid.ts'
import type { ReadableStore } from '../store/local-blocks.ts'
import { BlockFileReader } from './read-block-file.ts'
import { type ChecksumMemory, VerifiedChecksums } from './verified-checksums.ts'
import { VerifiedFiles } from './verified-files.ts'

export interface BlockFiles {
  readonly folder: string
  readonly verified: CacheMemory
  readonly checksums: ChecksumMemory
}

/** `onUse` receives the blocks that the store has to `touch`. */
export function readBlockFiles(
  { folder, verified, checksums }: BlockFiles,
  onUse: (key: string) => void,
): ReadableStore {
  const versions = new VerifiedFiles(verified)
  const reader = new BlockFileReader(versions, new VerifiedChecksums(checksums))
  return {
    async get(cid) {
      const key = formatCid(cid)
      const bytes = await reader.read(blockPathOf(folder, key), key)
      if (typeof bytes === 'string') return undefined
      onUse(key)
      return bytes
    },
    getNow(key) {
      const bytes = reader.lendNow(blockPathOf(folder, key), key)
      if (bytes !== undefined) onUse(key)
      return bytes
    },
    file(cid) {
      const key = formatCid(cid)
      const version = versions.get(key)
      if (version === undefined) return undefined
      onUse(key)
      return { path: blockPathOf(folder, key), version }
    },
  }
}

/** Avoids `join`, which would double the cost of this per-block call. */
export function blockPathOf(folder: string, key: string): string {
  return `${folder}/shards/${shardOf(key)}/${key}`
}

export function shardOf(key: string): string {
  return key.slice(-3, -1)
}
