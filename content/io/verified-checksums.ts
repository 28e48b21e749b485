// Uses a CRC-32 to recognise small blocks whose hash has been verified. It takes a tenth of the time of SHA-256.
//
// The checksum covers the bytes, the CID and the version of the file. So it notices both a rewritten file and damage
// that changes no time. All threads share the table without a lock: a lost entry only costs another hash.

import { crc32 } from 'node:zlib'
import type { FileVersion } from '../../base/file-part.ts'
import { seededHash } from '../../base/seeded-hash.ts'

export type ChecksumMemory = Int32Array<SharedArrayBuffer>

/** Covers about 5 GB of blocks of 10 kB, in 2 MiB. */
const entriesMax = 2 ** 19
/** Number of adjacent entries that can hold a block's checksum. */
const ways = 4
const empty = 0

export class VerifiedChecksums {
  readonly memory: ChecksumMemory

  constructor(memory = new Int32Array(new SharedArrayBuffer(4 * entriesMax))) {
    this.memory = memory
  }

  /** Calls `verify` unless it has accepted the same bytes of the same file before. */
  check(key: string, bytes: Uint8Array, version: FileVersion, verify: () => boolean): boolean {
    const entries = this.memory
    const hash = seededHash(key, version.inode ^ (1000 * version.changedAt))
    const checksum = crc32(bytes, hash >>> 0) | 0 || 1
    const first = ((hash >>> 0) % (entries.length / ways)) * ways
    let free = first + ((checksum >>> 0) % ways)
    for (let at = first; at < first + ways; at++) {
      if (entries[at] === checksum) return true
      if (entries[at] === empty) free = at
    }
    if (!verify()) return false
    entries[free] = checksum
    return true
  }
}
