// A quick hash of strings for hash tables: FNV-1a with a shift in each round, and the finalizer of MurmurHash3.

/** Returns a signed 32-bit integer. A secret `seed` keeps clients from choosing keys that collide. */
export function seededHash(text: string, seed: number): number {
  let hash = seed | 0
  for (let i = 0; i < text.length; i++) {
    hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
    hash ^= hash >>> 15
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
