// The number of an edge's entry in the EdgeRegistry. It is read without ethers, whose decoder would stay in the memory
// of the edge.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import type { Rpc } from './json-rpc.ts'

const selector = toHex(keccak_256(utf8('edge(bytes32,address)')).subarray(0, 4))
/** `entry` has this index in the struct that the function returns. */
const entryWord = 3

/** Faults: `chain/unreachable`, `chain/mismatch`. */
export async function entryOf(
  rpc: Pick<Rpc, 'call'>,
  { contracts }: Addresses,
  peerKey: string,
  owner: string,
): Promise<number> {
  const to = contracts.EdgeRegistry.address
  const data = `0x${selector}${peerKey.slice(2)}${owner.slice(2).padStart(64, '0')}`
  const answer = await rpc.call('eth_call', [{ to, data }, 'latest'])
  const word = /^0x(?:[0-9a-f]{64}){4,}$/.test(`${answer}`)
    ? `${answer}`.slice(2 + 64 * entryWord, 66 + 64 * entryWord)
    : ''
  const entry = Number(`0x${word}`)
  if (entry > 0) return entry
  throw new Fault('chain/mismatch', `the edge registry at ${to} has no entry for ${peerKey} of ${owner}`)
}
