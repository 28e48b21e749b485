// Reads verified files for connections that encrypt or frame what they send.
//
// The buffers are used again: a new one for each block would cost more time, in page faults and garbage collection,
// than reading the file. Their number is limited, because a client that stops reading keeps one.

import { fstatSync } from 'node:fs'
import { open } from 'node:fs/promises'
import type { FilePart, FileRun } from '../../base/file-part.ts'
import { fileArguments, nativeTcp } from '../../base/io/native-tcp.ts'

/** Two full blocks of the store. Larger files are left to their source. */
const bufferBytes = 512 * 1024
/** 16 MiB. */
const buffersMax = 32
/** Maximum number of pooled buffers. */
const freeMax = 4

const free: Buffer[] = []
let buffers = 0

/**
 * The bytes of a run, one file at a time. Each must be sent or copied before the next is requested; only then does it
 * count in `sentBytes`. Ends early if a file has changed, and if all buffers are in use.
 */
export async function* readFiles(run: FileRun): AsyncGenerator<Uint8Array> {
  const buffer = free.pop() ?? (buffers < buffersMax ? Buffer.allocUnsafeSlow(bufferBytes) : undefined)
  if (buffer === undefined) return
  buffers++
  let isSent = true
  try {
    for (let at = 0; at < run.parts.length; ) {
      const parts = fitting(run.parts, at)
      const bytes = await readNext(parts, buffer)
      if (bytes.length === 0) return
      isSent = false
      yield bytes
      isSent = true
      run.sentBytes += bytes.length
      if (bytes.length < sizeOf(parts)) return
      at += parts.length
    }
  } finally {
    buffers--
    // After an interruption, the socket may still refer to the buffer.
    if (isSent && free.length < freeMax) free.push(buffer)
  }
}

/** The next parts that a buffer holds. Without the add-on they are read one by one. */
function fitting(parts: readonly FilePart[], from: number): readonly FilePart[] {
  let to = from + 1
  while (nativeTcp() && to < parts.length && sizeOf(parts.slice(from, to + 1)) <= bufferBytes) to++
  return parts.slice(from, to)
}

function sizeOf(parts: readonly FilePart[]): number {
  return parts.reduce((sum, { start, end }) => sum + end - start, 0)
}

/** Returns no bytes if the first file has changed. */
async function readNext(parts: readonly FilePart[], buffer: Buffer): Promise<Buffer> {
  const native = nativeTcp()
  if (sizeOf(parts) > buffer.length) return buffer.subarray(0, 0)
  if (native === undefined) return (await readPart(parts[0]!, buffer)) ?? buffer.subarray(0, 0)
  const [readBytes] = await native.readFiles(buffer, ...fileArguments(parts))
  return buffer.subarray(0, readBytes)
}

async function readPart(
  { path, start, end, version }: FilePart,
  buffer: Buffer,
): Promise<Buffer | undefined> {
  // Unlike a plain descriptor, a handle is closed if its thread crashes.
  await using file = await open(path).catch(() => undefined)
  if (file === undefined) return undefined
  const isUnchanged = (): boolean => {
    const { ino, size, ctimeMs } = fstatSync(file.fd)
    return ino === version.inode && size === version.sizeBytes && ctimeMs === version.changedAt
  }
  try {
    if (!isUnchanged()) return undefined
    const { bytesRead } = await file.read(buffer, 0, end - start, start)
    return bytesRead === end - start && isUnchanged() ? buffer.subarray(0, bytesRead) : undefined
  } catch {
    // The source reads the block again and reports what is wrong with it.
    return undefined
  }
}
