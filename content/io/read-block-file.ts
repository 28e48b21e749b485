// Reads the file of a block, and verifies it unless it is known to be unchanged.
//
// A small file in the kernel's page cache is read in a tenth of the CPU time that two round trips to the thread pool
// take, so this thread reads it itself. That would hold up all answers if the disk were slow. After a slow read, the
// pool therefore does the work for a hundred times as long: the thread waits for the disk 1 % of the time at most.

import { closeSync, constants, fstatSync, open, openSync, read, readSync } from 'node:fs'
import { promisify } from 'node:util'
import type { CID } from 'multiformats/cid'
import { blockBytesMax } from '../dag/block.ts'
import { formatCid, verifies } from '../dag/cid.ts'
import { isSameVersion, type VerifiedFiles, versionOf } from './verified-files.ts'

const smallBytesMax = 128 * 1024
const slowMs = 0.5
const pauseFactor = 100
/** A named pipe in place of the file must not block. */
const flags = constants.O_RDONLY | (constants.O_NONBLOCK ?? 0)

const [openAsync, readAsync] = [promisify(open), promisify(read)]

export class BlockFileReader {
  readonly #verified: VerifiedFiles
  #poolUntil = 0

  constructor(verified: VerifiedFiles) {
    this.#verified = verified
  }

  /** 'lost': the file is missing, damaged, or lacks the hash of its name. 'unread': it may be readable later. */
  async read(path: string, cid: CID, sizeBytes: number): Promise<Uint8Array | 'lost' | 'unread'> {
    const [key, readAt, startedAt] = [formatCid(cid), Date.now(), performance.now()]
    const isDirect = sizeBytes <= smallBytesMax && startedAt >= this.#poolUntil
    let file: number | undefined
    try {
      file = isDirect ? openSync(path, flags) : await openAsync(path, flags)
      const stats = fstatSync(file)
      if (!stats.isFile() || stats.size > blockBytesMax) return 'lost'
      const version = versionOf(stats)
      const bytes = new Uint8Array(Buffer.allocUnsafeSlow(stats.size).buffer)
      for (let at = 0; at < bytes.length; ) {
        const rest = [file, bytes, at, bytes.length - at, at] as const
        const count = isDirect ? readSync(...rest) : (await readAsync(...rest)).bytesRead
        if (count === 0) return 'lost'
        at += count
      }
      const tookMs = performance.now() - startedAt
      if (isDirect && tookMs > slowMs) this.#poolUntil = startedAt + pauseFactor * tookMs
      if (
        isSameVersion(version, this.#verified.get(key)) &&
        isSameVersion(version, versionOf(fstatSync(file)))
      )
        return bytes
      this.#verified.delete(key)
      if (!verifies(cid, bytes)) return 'lost'
      this.#verified.add(key, version, readAt)
      return bytes
    } catch (cause) {
      // Without free file descriptors or memory, the block is unreadable only now, and must not be deleted.
      const { code = '' } = cause as NodeJS.ErrnoException
      return ['ENOENT', 'EIO', 'EISDIR'].includes(code) ? 'lost' : 'unread'
    } finally {
      if (file !== undefined) closeSync(file)
    }
  }
}
