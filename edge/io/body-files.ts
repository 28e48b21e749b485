// Files for cached and buffered bodies. Only those of a saved cache have names. The system deletes the others when this
// program ends, however that happens. A cached file outlives the thread that opened it, so workers need
// `trackUnmanagedFds: false`.

import { randomUUID } from 'node:crypto'
import { close, fstatSync, mkdirSync, openSync, read, rm, statfsSync, unlinkSync, writev } from 'node:fs'
import { open, unlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { Fault } from '../../base/fault.ts'
import { openFilesMax } from '../../base/io/open-files-limit.ts'
import type { BodyFiles } from '../cache/store/body-files.ts'
import type { SpoolFile } from '../proxy/spool.ts'

const readAsync = promisify(read)
const writeAsync = promisify(writev)
const filesMax = Math.min(2048, openFilesMax() / 8)
/** Share of the disk that stays free for the blocks of sites. */
const spareShareDefault = 0.2

/** Names a file until it is unlinked. Backups know the prefix (services/backups/data-files.ts). */
const newPathIn = (folder: string): string => join(folder, `inxt-response-${randomUUID()}`)

export interface BodyFilesOptions {
  readonly bytesMax: number
  readonly folder?: string | undefined
  /** Subfolder for files with names, which outlive the process. */
  readonly savedIn?: string | undefined
  readonly spareShare?: number
}

export function createBodyFiles({
  bytesMax,
  folder = tmpdir(),
  savedIn,
  spareShare = spareShareDefault,
}: BodyFilesOptions): BodyFiles {
  return {
    bytesMax,
    filesMax,
    open(sizeBytes, number) {
      if (sizeBytes > bytesMax / 2 || !hasSpace(folder, sizeBytes, spareShare)) return undefined
      const descriptor = savedIn === undefined ? openUnnamed(folder) : openNamed(join(savedIn, `${number}`))
      return descriptor === undefined ? undefined : { descriptor, number }
    },
    async write(descriptor, chunks, start) {
      const { bytesWritten } = await writeAsync(descriptor, chunks, start).catch(error => {
        throw new Fault('state/unwritten', `A response cannot be cached on the disk: ${error.message}`)
      })
      if (bytesWritten < chunks.reduce((sum, { length }) => sum + length, 0))
        throw new Fault('state/unwritten', 'A response cannot be cached on the disk: it is full.')
    },
    async read(descriptor, start, end) {
      const bytes = Buffer.allocUnsafeSlow(end - start)
      const { bytesRead } = await readAsync(descriptor, bytes, 0, bytes.length, start)
      return bytes.subarray(0, bytesRead)
    },
    describe(descriptor) {
      if (process.platform !== 'linux') return undefined
      const { ino, size, ctimeMs } = fstatSync(descriptor)
      return {
        path: `/proc/self/fd/${descriptor}`,
        version: { inode: ino, sizeBytes: size, changedAt: ctimeMs },
      }
    },
    remove({ descriptor, number }) {
      close(descriptor)
      // The next start removes a file that stays behind.
      if (savedIn !== undefined) rm(join(savedIn, `${number}`), () => {})
    },
  }
}

export const spoolFilesMax = filesMax / 2
/** Twice the reserve below which an edge refuses publications. */
const spoolSpareBytes = 512 * 1024 * 1024

/** Unlike a plain descriptor, a file handle is closed when its thread ends. */
export function createSpoolFile(folder = tmpdir()): SpoolFile {
  const path = newPathIn(folder)
  const opened = open(path, 'wx+', 0o600)
  const unnamed = opened.then(file => unlink(path).then(() => file))
  return {
    async write(bytes, start) {
      const file = await unnamed
      const written =
        hasSpace(folder, spoolSpareBytes, 0) && (await file.write(bytes, 0, bytes.length, start))
      if (!written || written.bytesWritten < bytes.length) throw new Error('the disk is full')
    },
    async read(start, sizeBytes) {
      const { buffer, bytesRead } = await (await unnamed).read(
        Buffer.allocUnsafeSlow(sizeBytes),
        0,
        sizeBytes,
        start,
      )
      if (bytesRead < sizeBytes) throw new Error('its file is too short')
      return buffer
    },
    close: () => void opened.then(file => file.close()).catch(() => {}),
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

function openNamed(path: string): number | undefined {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    return openSync(path, 'wx+', 0o600)
  } catch {
    return undefined
  }
}

function openUnnamed(folder: string): number | undefined {
  const path = newPathIn(folder)
  try {
    const descriptor = openSync(path, 'wx+', 0o600)
    unlinkSync(path)
    return descriptor
  } catch {
    return undefined
  }
}
