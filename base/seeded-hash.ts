// A quick hash of strings for hash tables: FNV-1a with a shift in each round, and the finalizer of MurmurHash3.

/** Returns a signed 32-bit integer. A secret `seed` keeps clients from choosing keys that collide. */
export function seededHash(text: string, seed: number): number {
  let hash = seed | 0
  for (let i = 0; i < text.length; i++) hash = mix(hash, text.charCodeAt(i))
  return finalize(hash)
}

/** Returns 52 bits of two hashes. One pass computes both, because reading the characters takes most of the time. */
export function wideHash(text: string, highSeed: number, lowSeed: number): number {
  let high = highSeed | 0
  let low = lowSeed | 0
  for (let i = 0; i < text.length; i++) {
    const character = text.charCodeAt(i)
    high = mix(high, character)
    low = mix(low, character)
  }
  return (finalize(high) >>> 12) * 2 ** 32 + (finalize(low) >>> 0)
}

function mix(hash: number, character: number): number {
  const product = Math.imul(hash ^ character, 0x01000193)
  return product ^ (product >>> 15)
}

/** Lets every bit of the input reach every bit of the output. */
export function finalize(mixed: number): number {
  let hash = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
