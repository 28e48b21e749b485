// Buffers for writes that have to wait in a socket, which are used again afterwards.
//
// V8 collects its whole heap whenever some 64 MB of buffers have been allocated. With a new buffer for each write, that
// took as much CPU time as all else of a large download.

/** Smaller buffers are not worth keeping. */
export const pooledBytesMin = 16 * 1024
/** Unused buffers have at most this size together. */
const freeBytesMax = 4 * 1024 * 1024

/** The index is the size in units of `pooledBytesMin`, so a slow client holds little more than it is sent. */
const free: Buffer[][] = []
let freeBytes = 0

/** Returns a buffer of at least this size, with old content. */
export function takeBuffer(sizeBytes: number): Buffer {
  const units = Math.ceil(sizeBytes / pooledBytesMin)
  const buffer = free[units]?.pop()
  if (buffer === undefined) return Buffer.allocUnsafeSlow(units * pooledBytesMin)
  freeBytes -= buffer.length
  return buffer
}

/** Nothing may refer to the buffer any more. */
export function releaseBuffer(buffer: Buffer): void {
  // Sizes that are no longer needed would otherwise fill the pool for ever.
  if (freeBytes + buffer.length > freeBytesMax) {
    free.length = 0
    freeBytes = 0
  }
  ;(free[buffer.length / pooledBytesMin] ??= []).push(buffer)
  freeBytes += buffer.length
}
