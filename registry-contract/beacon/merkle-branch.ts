// Merkle branches of SSZ: prove that a leaf is at a given position in a tree with a known root.
//
// A position is a generalised index: 1 is the root, 2n and 2n + 1 are the children of n. Its bits, from the lowest,
// say at each level whether the sibling is on the left or on the right. A branch may be longer than the position is
// deep; then it starts with zeros, so that fields of a later fork can hold a branch of an earlier one. Consensus
// specifications, ssz/merkle-proofs and `is_valid_normalized_merkle_branch` of altair/light-client/sync-protocol.

import { createHash } from 'node:crypto'
import { equalBytes } from '../../base/bytes.ts'

const zero = new Uint8Array(32)

/** Levels between a generalised index and the root. */
function depthOf(gindex: bigint): number {
  return gindex.toString(2).length - 1
}

export function isBranch(
  leaf: Uint8Array,
  branch: readonly Uint8Array[],
  gindex: bigint,
  root: Uint8Array,
): boolean {
  const extra = branch.length - depthOf(gindex)
  if (extra < 0 || branch.slice(0, extra).some(node => !equalBytes(node, zero))) return false
  let node = leaf
  let index = gindex
  for (const sibling of branch.slice(extra)) {
    const pair = index % 2n === 1n ? [sibling, node] : [node, sibling]
    node = createHash('sha256').update(pair[0]!).update(pair[1]!).digest()
    index /= 2n
  }
  return equalBytes(node, root)
}
