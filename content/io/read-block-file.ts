// Reads the file of a block, and verifies it unless it is known to be unchanged.
//
// A small file in the kernel's page cache is read in a tenth of the CPU time that two round trips to the thread pool
// take, so this thread reads it itself. The add-on asks the kernel to refuse bytes that it has not cached. Opening a
// file can still wait for a slow disk, which holds up all answers. After a slow read, the pool therefore does the work
// for a hundred times as long: the thread waits for the disk 1 % of the time at most.

import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs'
import { open, stat } from 'node:fs/promises'
import { lendBytes } from '../../base/buffer-pool.ts'
import type { FilePart, FileVersion } from '../../base/file-part.ts'
import { type NativeTcp, nativeTcp } from '../../base/io/native-tcp.ts'
import { readFileParts } from '../../base/io/read-file-parts.ts'
import { blockBytesMax } from '../dag/block.ts'
import { verifiesText } from '../dag/cid.ts'
import type { VerifiedChecksums } from './verified-checksums.ts'
import { isSameVersion, sizeBytesMin, type VerifiedFiles, versionOf } from './verified-files.ts'

const smallBytesMax = 128 * 1024
/** The size of the blocks that a publication makes. */
const partEndMax = 256 * 1024
const slowMs = 0.5
const pauseFactor = 100
/** A named pipe in place of the file must not block. */
const flags = constants.O_RDONLY | (constants.O_NONBLOCK ?? 0)

const results = new Float64Array(4)

/** Returns the version of the file that was read last, if it could be opened. */
function lastVersion(): FileVersion | undefined {
  return results[1]! < 0 ? undefined : { inode: results[0]!, sizeBytes: results[1]!, changedAt: results[2]! }
}

/** Fallback for the add-on. Node.js does not report whether a read blocked, so any read may have. */
const readByNode: NativeTcp['readCached'] = (path, buffer, results) => {
  let file: number | undefined
  results[3] = 1
  try {
    file = openSync(path, flags)
    const count = readSync(file, buffer, 0, buffer.length, 0)
    const { ino, size, ctimeMs } = fstatSync(file)
    results.set([ino, size, ctimeMs])
    return count
  } catch {
    return -1
  } finally {
    if (file !== undefined) closeSync(file)
  }
}

/** The result reads the beginning of a file in this thread. It returns the number of bytes, or -1. */
function createCachedRead(): (path: string, buffer: Uint8Array) => number {
  const readCached = nativeTcp()?.readCached ?? readByNode
  let poolUntil = 0
  return (path, buffer) => {
    const startedAt = performance.now()
    if (startedAt < poolUntil) return -1
    const sizeBytes = readCached(path, buffer, results)
    // On a busy machine, most slow reads have not waited for the disk, but for other threads.
    const waitedMs = results[3] === 1 ? performance.now() - startedAt : 0
    if (waitedMs > slowMs) poolUntil = startedAt + pauseFactor * waitedMs
    return sizeBytes
  }
}

/** The result lends a part of a verified file (`lendBytes`), unless the file has changed. */
export function createPartReader(): (part: FilePart) => Promise<Uint8Array | undefined> {
  const readCached = createCachedRead()
  const space = new Uint8Array(partEndMax)
  return async part => {
    const { path, start, end, version } = part
    const bytes = lendBytes(end - start)
    // The add-on reads from the beginning, which still costs less than a round trip to the pool.
    if (readCached(path, space.subarray(0, end)) === end && isSameVersion(version, lastVersion()))
      bytes.set(space.subarray(start, end))
    else if ((await readFileParts([part], bytes)) < bytes.length) return undefined
    return bytes
  }
}

const bufferOf = (sizeBytes: number): Uint8Array => new Uint8Array(Buffer.allocUnsafeSlow(sizeBytes).buffer)

/** Returns false without the add-on, or if the file has another version. */
async function readVersion(bytes: Uint8Array, path: string, version: FileVersion): Promise<boolean> {
  // The add-on opens, reads and closes in one task, so a thread that crashes meanwhile leaks no descriptor.
  const part = { path, start: 0, end: bytes.length, version }
  return (
    bytes.length > 0 && nativeTcp() !== undefined && (await readFileParts([part], bytes)) === bytes.length
  )
}

/** Returns the version of the file after the read, or undefined if the file is too short. */
async function readInto(
  bytes: Uint8Array,
  path: string,
  version: FileVersion,
): Promise<FileVersion | undefined> {
  if (await readVersion(bytes, path, version)) return version
  // Only Node.js reports why a read fails.
  await using file = await open(path, flags)
  for (let at = 0; at < bytes.length;) {
    const { bytesRead } = await file.read(bytes, at, bytes.length - at, at)
    if (bytesRead === 0) return undefined
    at += bytesRead
  }
  return versionOf(fstatSync(file.fd))
}

export class BlockFileReader {
  readonly #verified: VerifiedFiles
  readonly #checksums: VerifiedChecksums
  readonly #readCached = createCachedRead()
  readonly #space = new Uint8Array(smallBytesMax)

  constructor(verified: VerifiedFiles, checksums: VerifiedChecksums) {
    this.#checksums = checksums
    this.#verified = verified
  }

  /** Returns undefined if the file must be left to `read`: it is large or not as expected, or the disk is slow. */
  lendNow(path: string, key: string): Uint8Array | undefined {
    const read = this.#readNow(path, key)
    if (read === undefined) return undefined
    const bytes = lendBytes(read.length)
    bytes.set(read)
    return bytes
  }

  /** 'lost': the file is missing, damaged, or lacks the hash of its name. 'unread': it may be readable later. */
  async read(path: string, key: string): Promise<Uint8Array | 'lost' | 'unread'> {
    const bytes = this.#readNow(path, key)?.slice() ?? (await this.#readInPool(path, key, lastVersion()))
    if (bytes === 'lost') this.#verified.delete(key)
    return bytes
  }

  /** The result is valid until the next call. */
  #readNow(path: string, key: string): Uint8Array | undefined {
    const known = this.#verified.get(key)
    const readAt = Date.now()
    results[1] = -1
    if ((known?.sizeBytes ?? 0) > smallBytesMax) return undefined
    const sizeBytes = this.#readCached(path, this.#space)
    const version = lastVersion()
    if (version?.sizeBytes !== sizeBytes) return undefined
    const bytes = this.#space.subarray(0, sizeBytes)
    return this.#isIntact(key, bytes, version, known, readAt) ? bytes : undefined
  }

  /** `seen` saves the pool's round trip for the size of the file. */
  async #readInPool(path: string, key: string, seen?: FileVersion): Promise<Uint8Array | 'lost' | 'unread'> {
    const readAt = Date.now()
    try {
      const known = this.#verified.get(key)
      const expected = known ?? seen
      if (nativeTcp() && expected !== undefined && expected.sizeBytes <= blockBytesMax) {
        const bytes = bufferOf(expected.sizeBytes)
        if (await readVersion(bytes, path, expected))
          return this.#isIntact(key, bytes, expected, known, readAt) ? bytes : 'lost'
      }
      const stats = await stat(path)
      if (!stats.isFile() || stats.size > blockBytesMax) return 'lost'
      const bytes = bufferOf(stats.size)
      const version = await readInto(bytes, path, versionOf(stats))
      return version && this.#isIntact(key, bytes, version, this.#verified.get(key), readAt) ? bytes : 'lost'
    } catch (cause) {
      // Without free file descriptors or memory, the block is unreadable only now, and must not be deleted.
      const { code = '' } = cause as NodeJS.ErrnoException
      return ['ENOENT', 'EIO', 'EISDIR'].includes(code) ? 'lost' : 'unread'
    }
  }

  /** `version` is taken after the read, so it differs from the known one after a change before or during the read. */
  #isIntact(
    key: string,
    bytes: Uint8Array,
    version: FileVersion,
    known: FileVersion | undefined,
    readAt: number,
  ): boolean {
    if (version.sizeBytes === bytes.length && isSameVersion(version, known)) return true
    if (known !== undefined) this.#verified.delete(key)
    if (bytes.length < sizeBytesMin)
      return this.#checksums.check(key, bytes, version, () => verifiesText(key, bytes))
    if (!verifiesText(key, bytes)) return false
    this.#verified.add(key, version, readAt)
    return true
  }
}
