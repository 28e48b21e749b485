// A block: bytes and the CID that their hash gives. The unit that is stored, sent and verified.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { type Codec, cidOf, formatCid, verifies } from './cid.ts'

export type Block = { readonly cid: CID; readonly bytes: Uint8Array }

/** The largest block that IPFS peers exchange (limit of bitswap). */
export const blockBytesMax = 2 * 1024 * 1024

/** Receives finished blocks. It is awaited, so that a slow sink slows the producer. */
export type Sink = (block: Block) => void | Promise<void>

export function blockOf(codec: Codec, bytes: Uint8Array): Block {
  return { cid: cidOf(codec, bytes), bytes }
}

/** The CIDs that arrays were verified for. Nobody changes the bytes of a block, so no step hashes them again. */
const verified = new WeakMap<Uint8Array, string>()

/** Throws `content/mismatch` unless the bytes have the hash of the CID, or `bytes/too-large`. */
export function verifiedBlock(cid: CID, bytes: Uint8Array): Block {
  const block = { cid, bytes }
  requireBlockSize(block)
  if (!isVerified(block)) recordVerdict(block, verifies(cid, bytes))
  return block
}

/** Throws `bytes/too-large`. */
export function requireBlockSize({ bytes }: Block): void {
  if (bytes.length > blockBytesMax)
    throw new Fault('bytes/too-large', `a block of ${bytes.length} bytes; the limit is ${blockBytesMax}`)
}

export function isVerified({ cid, bytes }: Block): boolean {
  return verified.get(bytes) === formatCid(cid)
}

/** Takes the result of hashing the block, which another thread may have done. Throws `content/mismatch`. */
export function recordVerdict({ cid, bytes }: Block, isMatch: boolean): void {
  if (!isMatch)
    throw new Fault('content/mismatch', `${bytes.length} bytes do not have the hash of ${formatCid(cid)}`)
  verified.set(bytes, formatCid(cid))
}
