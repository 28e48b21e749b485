// Copies bytes to or from shared memory with memmove.
//
// Uint8Array's `set` uses atomic loads and stores there, which take four times as long. Buffer's `copy` calls `set` if
// it is given a whole array, so the last byte is copied by itself.

/** Copies as much of `source` as fits, and returns that size. */
export function copyShared(source: Uint8Array, target: Uint8Array): number {
  const last = Math.min(source.length, target.length) - 1
  if (last < 0) return 0
  Buffer.prototype.copy.call(source, target, 0, 0, last)
  target[last] = source[last]!
  return last + 1
}
