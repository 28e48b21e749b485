// Reads the file of a block, and verifies it unless it is known to be unchanged.
//
// A small file in the kernel's page cache is read in a tenth of the CPU time that two round trips to the thread pool
// take, so this thread reads it itself, unless the disk is slow (disk-waits.ts).

import { closeSync, constants, fstatSync, open, openSync, read, readSync } from 'node:fs'
import { promisify } from 'node:util'
import type { FileVersion } from '../../base/file-part.ts'
import { blockBytesMax } from '../dag/block.ts'
import { verifiesText } from '../dag/cid.ts'
import { DiskWaits } from './disk-waits.ts'
import { isSameVersion, rememberedBytesMin, type VerifiedFiles, versionOf } from './verified-files.ts'

const smallBytesMax = 128 * 1024
/** A named pipe in place of the file must not block. */
const flags = constants.O_RDONLY | (constants.O_NONBLOCK ?? 0)

const [openAsync, readAsync] = [promisify(open), promisify(read)]

export class BlockFileReader {
  readonly #verified: VerifiedFiles
  readonly #waits = new DiskWaits()

  constructor(verified: VerifiedFiles) {
    this.#verified = verified
  }

  /** Returns undefined if the file must be left to `read`: it is large or not as expected, or the disk is slow. */
  readNow(path: string, key: string, sizeBytes: number): Uint8Array | undefined {
    if (sizeBytes > smallBytesMax || !this.#waits.mayRead(performance.now())) return undefined
    // One more byte shows that a file has grown. An allocation may collect garbage, so it is not timed.
    const space = Buffer.allocUnsafeSlow(sizeBytes + 1)
    const isRemembered = sizeBytes >= rememberedBytesMin
    const [readAt, startedAt] = [Date.now(), performance.now()]
    let file: number | undefined
    let version: FileVersion | undefined
    try {
      file = openSync(path, flags)
      if (readSync(file, space, 0, space.length, 0) !== sizeBytes) return undefined
      if (isRemembered) version = versionOf(fstatSync(file))
    } catch {
      return undefined
    } finally {
      if (file !== undefined) closeSync(file)
      this.#waits.add(startedAt, performance.now() - startedAt)
    }
    const bytes = new Uint8Array(space.buffer, 0, sizeBytes)
    return this.#isIntact(key, bytes, version, readAt) ? bytes : undefined
  }

  /** 'lost': the file is missing, damaged, or lacks the hash of its name. 'unread': it may be readable later. */
  async read(path: string, key: string): Promise<Uint8Array | 'lost' | 'unread'> {
    const readAt = Date.now()
    let file: number | undefined
    try {
      file = await openAsync(path, flags)
      const stats = fstatSync(file)
      if (!stats.isFile() || stats.size > blockBytesMax) return 'lost'
      const bytes = new Uint8Array(Buffer.allocUnsafeSlow(stats.size).buffer)
      for (let at = 0; at < bytes.length; ) {
        const { bytesRead } = await readAsync(file, bytes, at, bytes.length - at, at)
        if (bytesRead === 0) return 'lost'
        at += bytesRead
      }
      return this.#isIntact(key, bytes, versionOf(fstatSync(file)), readAt) ? bytes : 'lost'
    } catch (cause) {
      // Without free file descriptors or memory, the block is unreadable only now, and must not be deleted.
      const { code = '' } = cause as NodeJS.ErrnoException
      return ['ENOENT', 'EIO', 'EISDIR'].includes(code) ? 'lost' : 'unread'
    } finally {
      if (file !== undefined) closeSync(file)
    }
  }

  /** `version` is taken after the read, so it differs from the known one after a change before or during the read. */
  #isIntact(key: string, bytes: Uint8Array, version: FileVersion | undefined, readAt: number): boolean {
    if (version?.sizeBytes === bytes.length && isSameVersion(version, this.#verified.get(key))) return true
    this.#verified.delete(key)
    if (!verifiesText(key, bytes)) return false
    if (version !== undefined) this.#verified.add(key, version, readAt)
    return true
  }
}
