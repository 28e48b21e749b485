// Reads verified files for connections that encrypt or frame what they send.
//
// Large buffers are used again: a new one for each block would cost more time, in page faults and garbage collection,
// than reading the file. A client keeps its buffer until it has read it, so a slow one gets a small buffer.

import { fstatSync } from 'node:fs'
import { open } from 'node:fs/promises'
import type { FilePart, FileRun } from '../../base/file-part.ts'
import { fileArguments, nativeTcp } from '../../base/io/native-tcp.ts'

/** Two full blocks of the store. */
const largeBytes = 512 * 1024
const smallBytes = 32 * 1024
/** Large buffers in use: 8 MiB while clients may still prove slow, and 24 MiB with those that are known to be fast. */
const largeMax = { untried: 16, fast: 48 }
/** Clients that have read this much of a run are no longer untried. */
const trialBytes = 256 * 1024
/** Maximum number of pooled buffers. */
const freeMax = 4
/** A client that reads less, 16 Mbit/s, is slow. */
const fastBytesPerMs = 2000

const free: Buffer[] = []
let largeCount = 0

/**
 * The bytes of a run, in pieces. Each must be sent or copied before the next is requested; only then does it count in
 * `sentBytes`. Ends early if a file has changed.
 */
export async function* readFiles(run: FileRun): AsyncGenerator<Uint8Array> {
  const unread = [...run.parts]
  let small: Buffer | undefined
  // Only the wait for the client counts, or a busy disk would make every client seem slow.
  let waitedMs = 0
  while (unread.length > 0) {
    const isFast = run.sentBytes >= fastBytesPerMs * waitedMs
    const isLarge = isFast && largeCount < largeMax[run.sentBytes < trialBytes ? 'untried' : 'fast']
    const buffer = isLarge
      ? (free.pop() ?? Buffer.allocUnsafeSlow(largeBytes))
      : (small ??= Buffer.allocUnsafeSlow(smallBytes))
    if (isLarge) largeCount++
    try {
      const parts = takeParts(unread, buffer.length)
      const bytes = await readNext(parts, buffer)
      const readAt = performance.now()
      if (bytes.length > 0) yield bytes
      waitedMs += performance.now() - readAt
      // Not after an interruption, when the socket may still refer to the buffer.
      if (isLarge && free.length < freeMax) free.push(buffer)
      run.sentBytes += bytes.length
      if (bytes.length < sizeOf(parts)) return
    } finally {
      if (isLarge) largeCount--
    }
  }
}

/** Takes the next parts that fit, or the beginning of one that does not. Without the add-on, it takes only one. */
function takeParts(unread: FilePart[], bytesMax: number): FilePart[] {
  const first = unread[0]!
  const end = first.start + bytesMax
  if (end < first.end) {
    unread[0] = { ...first, start: end }
    return [{ ...first, end }]
  }
  let count = 1
  while (nativeTcp() && count < unread.length && sizeOf(unread.slice(0, count + 1)) <= bytesMax) count++
  return unread.splice(0, count)
}

function sizeOf(parts: readonly FilePart[]): number {
  return parts.reduce((sum, { start, end }) => sum + end - start, 0)
}

/** Returns no bytes if the first file has changed. */
async function readNext(parts: readonly FilePart[], buffer: Buffer): Promise<Buffer> {
  const native = nativeTcp()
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
