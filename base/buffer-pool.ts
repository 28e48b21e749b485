// Reusable buffers for bodies on their way to a socket, and for writes that have to wait there.
//
// V8 collects its whole heap whenever some 64 MB of buffers have been allocated. With a new buffer for each write, that
// took as much CPU time as all else of a large download.

const smallestBytes = 1024
/** Total size of unused buffers: enough for a hundred concurrent responses and their writes. */
const freeBytesMax = 16 * 1024 * 1024

/** Unused buffers, by the logarithm of their size. Finer sizes would each need spare buffers. */
const free = Array.from({ length: 32 }, (): Buffer[] => [])
let freeBytes = 0

const classOf = (sizeBytes: number): number => 32 - Math.clz32(Math.max(sizeBytes, smallestBytes) - 1)

/** Returns an uninitialised buffer of at least this size. */
export function takeBuffer(sizeBytes: number): Buffer {
  const sizeClass = classOf(sizeBytes)
  const buffer = free[sizeClass]!.pop()
  if (buffer === undefined) return Buffer.allocUnsafeSlow(2 ** sizeClass)
  freeBytes -= buffer.length
  return buffer
}

/** Returns a buffer to the pool. The caller must hold no further reference to it. */
export function releaseBuffer(buffer: Buffer): void {
  free[classOf(buffer.length)]!.push(buffer)
  freeBytes += buffer.length
  // Sizes that are no longer needed would otherwise fill the pool for ever.
  while (freeBytes > freeBytesMax) {
    const fullest = free.reduce((a, b) => (bytesIn(b) > bytesIn(a) ? b : a))
    freeBytes -= fullest.pop()!.length
  }
}

const bytesIn = (buffers: readonly Buffer[]): number => buffers.length * (buffers[0]?.length ?? 0)

/** Only the object that was lent ends its loan, and only once. */
const loans = new WeakMap<ArrayBufferLike, { readonly buffer: Buffer; bytes: Uint8Array | undefined }>()

/**
 * Returns uninitialised bytes for the body of exactly one response. The server reuses them after writing, so nobody
 * else may keep them. Bytes that never reach `endLoan` are garbage-collected as usual.
 */
export function lendBytes(sizeBytes: number): Uint8Array {
  const buffer = takeBuffer(sizeBytes)
  const memory = buffer.buffer
  const bytes = new Uint8Array(memory, 0, sizeBytes)
  const loan = loans.get(memory)
  if (loan === undefined) loans.set(memory, { buffer, bytes })
  else loan.bytes = bytes
  return bytes
}

/** Releases a result of `lendBytes`. Ignores anything else, including views of such a result. */
export function endLoan(bytes: Uint8Array): void {
  const loan = loans.get(bytes.buffer)
  if (loan?.bytes !== bytes) return
  loan.bytes = undefined
  releaseBuffer(loan.buffer)
}
