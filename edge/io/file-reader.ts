// Reads verified files for connections that encrypt or frame what they send.
//
// Large buffers are used again: a new one for each block would cost more time, in page faults and garbage collection,
// than reading the file. A client keeps its buffer until it has read it, so a slow one gets a small buffer.

import { releaseBuffer, takeBuffer } from '../../base/buffer-pool.ts'
import type { FilePart, FileRun } from '../../base/file-part.ts'
import { nativeTcp } from '../../base/io/native-tcp.ts'
import { readFileParts } from '../../base/io/read-file-parts.ts'

/** Two full blocks of the store. */
const largeBytes = 512 * 1024
const smallBytes = 32 * 1024
/** Large buffers in use: 8 MiB while clients may still prove slow, and 24 MiB with those that are known to be fast. */
const largeMax = { untried: 16, fast: 48 }
/** Clients that have read this much of a run are no longer untried. */
const trialBytes = 256 * 1024
/** A client that reads less, 16 Mbit/s, is slow. */
const fastBytesPerMs = 2000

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
    const buffer = isLarge ? takeBuffer(largeBytes) : (small ??= Buffer.allocUnsafeSlow(smallBytes))
    if (isLarge) largeCount++
    try {
      const parts = takeParts(unread, buffer.length)
      const bytes = buffer.subarray(0, await readFileParts(parts, buffer))
      const readAt = performance.now()
      if (bytes.length > 0) yield bytes
      waitedMs += performance.now() - readAt
      // Not after an interruption, when the socket may still refer to the buffer.
      if (isLarge) releaseBuffer(buffer)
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
