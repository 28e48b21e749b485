// Files for large responses of origins. None has a name, so the system deletes all of them when this program ends,
// however that happens.

import { randomUUID } from 'node:crypto'
import { close, fstatSync, openSync, read, statfsSync, unlinkSync, writev } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Fault } from '../../base/fault.ts'
import type { StoredFile } from '../../base/file-part.ts'
import { openFilesMax } from '../../base/io/open-files-limit.ts'
import type { BodyFile, BodyFiles } from '../cache/body-on-disk.ts'

const [readAsync, writeAsync] = [promisify(read), promisify(writev)]
/** Each takes a descriptor, and as many again may be about to close. */
const filesMax = Math.min(2048, openFilesMax() / 8)
/** A response that was found just before may still begin to read the file, and an origin may still confirm it. */
const closeAfterMs = 5000
/** This share of the disk stays free for the blocks of sites. */
const spareShareDefault = 0.2

interface OpenFile {
  readonly sizeBytes: number
  readonly remove: () => void
}

/** `bytesMax`: for all files together; one can have half of it. */
export function createBodyFiles(
  bytesMax: number,
  folder = tmpdir(),
  spareShare = spareShareDefault,
): BodyFiles {
  const arriving = new Set<OpenFile>()
  /** The least recently used first. */
  const complete = new Set<OpenFile>()
  let descriptors = 0
  const isRoomFor = (sizeBytes: number): boolean => {
    const files = [...arriving, ...complete]
    const usedBytes = files.reduce((sum, file) => sum + file.sizeBytes, 0)
    return usedBytes + sizeBytes <= bytesMax && files.length < filesMax
  }
  const makeRoom = (sizeBytes: number): boolean => {
    for (const file of complete) {
      if (isRoomFor(sizeBytes)) break
      complete.delete(file)
      file.remove()
    }
    // Those that were removed stay open for some seconds.
    return isRoomFor(sizeBytes) && descriptors < 2 * filesMax
  }
  return {
    open(sizeBytes, remove) {
      if (sizeBytes > bytesMax / 2 || !hasSpace(folder, sizeBytes, spareShare) || !makeRoom(sizeBytes))
        return undefined
      const descriptor = openUnnamed(folder)
      if (descriptor === undefined) return undefined
      const file = { sizeBytes, remove }
      descriptors++
      arriving.add(file)
      return createBodyFile(descriptor, {
        kept() {
          arriving.delete(file)
          complete.add(file)
        },
        used: () => complete.delete(file) && complete.add(file),
        left() {
          arriving.delete(file)
          complete.delete(file)
        },
        closed: () => descriptors--,
      })
    },
  }
}

function hasSpace(folder: string, sizeBytes: number, spareShare: number): boolean {
  try {
    const { bavail, blocks, bsize } = statfsSync(folder)
    return bavail * bsize - sizeBytes > spareShare * blocks * bsize
  } catch {
    return false
  }
}

function openUnnamed(folder: string): number | undefined {
  const path = join(folder, `inxt-response-${randomUUID()}`)
  try {
    const descriptor = openSync(path, 'wx+', 0o600)
    unlinkSync(path)
    return descriptor
  } catch {
    return undefined
  }
}

interface Events {
  kept(): void
  used(): void
  left(): void
  closed(): void
}

function createBodyFile(descriptor: number, { kept, used, left, closed }: Events): BodyFile {
  let at = 0
  let [isComplete, isClosed] = [false, false]
  let closing: NodeJS.Timeout | undefined
  const stayOpen = (): void => {
    clearTimeout(closing)
    closing = undefined
  }
  let stored: StoredFile | undefined
  return {
    async append(chunks) {
      const bytes = chunks.reduce((sum, { length }) => sum + length, 0)
      const { bytesWritten } = await writeAsync(descriptor, chunks, at).catch(error => {
        throw new Fault('state/unwritten', `A response cannot be cached on the disk: ${error.message}`)
      })
      if (bytesWritten < bytes)
        throw new Fault('state/unwritten', 'A response cannot be cached on the disk: it is full.')
      at += bytes
    },
    finish() {
      const { ino, size, ctimeMs } = fstatSync(descriptor)
      const version = { inode: ino, sizeBytes: size, changedAt: ctimeMs }
      if (process.platform === 'linux') stored = { path: `/proc/self/fd/${descriptor}`, version }
      isComplete = true
      kept()
    },
    get stored() {
      return stored
    },
    async read(start, end) {
      const bytes = Buffer.allocUnsafeSlow(end - start)
      const { bytesRead } = await readAsync(descriptor, bytes, 0, bytes.length, start)
      return bytes.subarray(0, bytesRead)
    },
    get isClosed() {
      return isClosed
    },
    keep() {
      stayOpen()
      if (isComplete && !isClosed) kept()
    },
    noteUse() {
      stayOpen()
      used()
    },
    close() {
      if (isClosed || closing !== undefined) return
      left()
      closing = setTimeout(() => {
        isClosed = true
        close(descriptor)
        closed()
      }, closeAfterMs).unref()
    },
  }
}
