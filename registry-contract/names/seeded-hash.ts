// Seeded hashes of nodes and labels for the index of rows: fast, and not predictable without the seed.
//
// Anybody can choose labels, and so nodes, at the price of a registration each. With a secret seed, colliding keys
// can only be found by trial against a running edge, and a collision only makes a probe longer. SipHash gives more
// security and takes longer than the look-up.

import { finalize } from '../../base/seeded-hash.ts'

/** Adds one word of a key to the hash. */
export function addWord(hash: number, word: number): number {
  hash = Math.imul(hash ^ word, 0x9e3779b1)
  return hash ^ (hash >>> 15)
}

/** Nodes are digests, so two of their words and the seed are enough. */
export function hashNode(words: Int32Array, from: number, seed: number): number {
  return finalize(words[from]! ^ seed) ^ finalize(Math.imul(words[from + 1]!, 0x9e3779b1) + seed)
}
