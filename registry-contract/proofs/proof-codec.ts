// Encodes a proof to bytes for storage and transfer: header, account path, storage paths.
//
// Every part is an RLP list, which starts with its own length, so the parts follow each other without a frame, after
// one byte for the version and two for the number of nodes in each path. The reader knows contract, name and slots,
// so they are not included. Compression gains little: nine tenths are hashes. Nodes that several slots share are
// included once, which halves the size of a record's proof. CBOR or protobuf would add a second format to the RLP
// that is needed anyway.

import { concatBytes } from '../../base/bytes.ts'
import { assert, Fault, malformed } from '../../base/fault.ts'
import { headerBytesMax } from './block-header.ts'
import { nodeBytesMax } from './merkle-trie.ts'

/** The proof of a record. Each part is checked against the one before it, the header against a trusted hash. */
export interface NameProof {
  /** RLP-encoded (block-header.ts). */
  readonly header: Uint8Array
  /** Path in the state trie, from the root. */
  readonly account: readonly Uint8Array[]
  /** Nodes of the paths in the contract's storage trie, each once, in order of first use. */
  readonly storage: readonly Uint8Array[]
}

const version = 1

/** A billion accounts share 9 nibbles; another 23 on purpose would take 2^92 hashes. */
export const accountNodesMax = 32
/** 12 slots of a record, each 20 deep; a million names are 6 deep. */
export const storageNodesMax = 240
/** 1 + 2 + 2,048 + (32 + 240) × 532: 143 KiB. A record of the mainnet takes about 15 KiB. */
export const proofBytesMax = 3 + headerBytesMax + (accountNodesMax + storageNodesMax) * nodeBytesMax

/** The length of the RLP list at `at` with its header; accepts the shortest encoding of a length only. */
function listLength(bytes: Uint8Array, at: number): number {
  const head = bytes[at] ?? 0
  if (head < 0xc0) malformed('A part of the proof is not an RLP list.')
  if (head <= 0xf7) return 1 + head - 0xc0
  const lengthBytes = head - 0xf7
  const digits = bytes.subarray(at + 1, at + 1 + lengthBytes)
  if (lengthBytes > 2 || digits.length < lengthBytes || digits[0] === 0)
    malformed('A part of the proof has no valid length.')
  const length = digits.reduce((sum, byte) => sum * 256 + byte, 0)
  if (length < 56) malformed('A part of the proof does not have the shortest encoding of its length.')
  return 1 + lengthBytes + length
}

/** Canonical: `decodeProof` accepts exactly these bytes for this proof. */
export function encodeProof(proof: NameProof): Uint8Array {
  const { header, account, storage } = proof
  const counts = account.length <= accountNodesMax && storage.length <= storageNodesMax
  assert(counts && header.length <= headerBytesMax, 'a proof within its bounds')
  return concatBytes([Uint8Array.of(version, account.length, storage.length), header, ...account, ...storage])
}

/** Splits a proof into its parts. Hashes are not checked. Faults: `bytes/malformed`, `bytes/too-large`. */
export function decodeProof(bytes: Uint8Array): NameProof {
  if (bytes.length > proofBytesMax)
    throw new Fault('bytes/too-large', `A proof is at most ${proofBytesMax} bytes long.`)
  if (bytes.length < 4 || bytes[0] !== version) malformed('The proof has an unknown version.')
  const [, accountCount = 0, storageCount = 0] = bytes
  if (accountCount > accountNodesMax || storageCount > storageNodesMax)
    throw new Fault('bytes/too-large', 'The proof has more nodes than a path can have.')
  let at = 3
  const take = (bytesMax: number): Uint8Array => {
    const end = at + listLength(bytes, at)
    if (end > bytes.length) malformed('The proof ends in the middle of a part.')
    if (end - at > bytesMax) throw new Fault('bytes/too-large', 'A part of the proof is too long.')
    const part = bytes.slice(at, end)
    at = end
    return part
  }
  const header = take(headerBytesMax)
  const account = Array.from({ length: accountCount }, () => take(nodeBytesMax))
  const storage = Array.from({ length: storageCount }, () => take(nodeBytesMax))
  if (at !== bytes.length) malformed('There are bytes after the last part of the proof.')
  return { header, account, storage }
}
