// Frees buffers without waiting for the garbage collector.
//
// V8 counts dead buffers towards the limit of the heap. During an upload it would mark the whole heap every few dozen
// megabytes, which takes longer than hashing them.

const disposable = new WeakSet<Uint8Array>()

/** Declares that whoever receives `bytes` is the only user of their buffer. */
export function markDisposable<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  disposable.add(bytes)
  return bytes
}

/** Frees the buffer if `bytes` are marked as disposable. All its views are empty afterwards. */
export function disposeBytes(bytes: Uint8Array): void {
  if (disposable.delete(bytes)) (bytes.buffer as ArrayBuffer).transfer(0)
}
