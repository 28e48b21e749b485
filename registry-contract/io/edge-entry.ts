// The number of an edge's entry in the EdgeRegistry. It is read without ethers, whose decoder would stay in the memory
// of the edge.

import { Fault } from '../../base/fault.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { readEdgeEntry } from '../payments/io/read-payments.ts'
import type { Rpc } from './json-rpc.ts'

/** Faults: `chain/unreachable`, `chain/mismatch`, `bytes/malformed`. */
export async function entryOf(
  rpc: Pick<Rpc, 'call'>,
  { contracts }: Addresses,
  peerKey: string,
  owner: string,
): Promise<number> {
  const to = contracts.EdgeRegistry.address
  const { entry } = await readEdgeEntry(rpc, to, peerKey, owner)
  if (entry > 0) return entry
  throw new Fault('chain/mismatch', `the edge registry at ${to} has no entry for ${peerKey} of ${owner}`)
}
