// HalfSipHash (Aumasson): a keyed hash of 32 bits for tables whose keys are chosen by others. Without the key, nobody
// finds names that all have one hash and would make each look-up walk through all of them.

export type HashKey = readonly [number, number]

/**
 * `text` has one character for each octet. One round for each word and three at the end suffice for a table that never
 * shows its hashes, as in Linux.
 */
export function halfSipHash([key0, key1]: HashKey, text: string, perWord = 1, atEnd = 3): number {
  const { length } = text
  const words = length >>> 2
  let v0 = key0
  let v1 = key1
  let v2 = 0x6c796765 ^ key0
  let v3 = 0x74656462 ^ key1
  for (let index = 0; index <= words + 1; index++) {
    const isEnd = index > words
    const word = isEnd ? 0 : wordAt(text, index, words)
    if (isEnd) v2 ^= 0xff
    v3 ^= word
    for (let round = isEnd ? atEnd : perWord; round > 0; round--) {
      v0 = (v0 + v1) | 0
      v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0
      v0 = (v0 << 16) | (v0 >>> 16)
      v2 = (v2 + v3) | 0
      v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2
      v0 = (v0 + v3) | 0
      v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0
      v2 = (v2 + v1) | 0
      v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2
      v2 = (v2 << 16) | (v2 >>> 16)
    }
    v0 ^= word
  }
  return (v1 ^ v3) >>> 0
}

/** The last word has the length in its highest octet. */
function wordAt(text: string, index: number, last: number): number {
  const at = 4 * index
  if (index < last)
    return (
      text.charCodeAt(at) |
      (text.charCodeAt(at + 1) << 8) |
      (text.charCodeAt(at + 2) << 16) |
      (text.charCodeAt(at + 3) << 24)
    )
  let word = text.length << 24
  for (let i = at; i < text.length; i++) word |= text.charCodeAt(i) << (8 * (i - at))
  return word
}
