// The transfer of an edge with its stake to another owner: the present owner offers it, and the new one accepts it with
// the edge's signature. Not in the first deployment.

import { Interface } from 'ethers/abi'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { edgeCalls } from '../../deployment/contract-functions.ts'
import { createViewCaller } from '../contract-call.ts'
import type { Call } from './contract-reader.ts'
import type { EdgeTransactionsOptions, OwnerProof } from './edge-transactions.ts'

const registry = new Interface(edgeCalls)

/** Replaces an earlier offer. */
export function offerCall({ contracts }: Addresses, peerKey: string, to: string): Call {
  return { to: contracts.EdgeRegistry.address, data: registry.encodeFunctionData('offer', [peerKey, to]) }
}

/** Returns undefined if `owner` has not offered the edge to the wallet. */
export async function acceptCall(
  { wallet, addresses }: EdgeTransactionsOptions,
  peerKey: string,
  owner: string,
  { signedAt, signature }: OwnerProof,
): Promise<Call | undefined> {
  const to = addresses.contracts.EdgeRegistry.address
  const [receiver] = await createViewCaller(wallet)(to, registry, 'offers', peerKey, owner)
  if (String(receiver).toLowerCase() !== wallet.address) return undefined
  return { to, data: registry.encodeFunctionData('accept', [peerKey, owner, [signedAt, signature]]) }
}
