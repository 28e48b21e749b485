// The part of the built-in chain that is public: enough to find its edges, and to
// resolve a name that one knows.

import * as v from 'valibot'
import type { Addresses } from '../deployment/contract-addresses.ts'
import type { Rpc } from '../io/rpc-endpoint.ts'
import type { RpcRequest } from './signatures.ts'

/** Returns a `ReadAccess`. */
export const accessMethod = 'inxt_readAccess'
/**
 * Takes the node of a name, and returns its present `ProvenName`, or null while the chain is public. A storage proof
 * would also show neighbouring slots, and many proofs would show all names.
 */
export const nameMethod = 'inxt_name'

/** `public` means that the sequencer has not converted the network yet. */
export type ReadAccess = 'public' | 'granted' | 'denied'

/** Faults of the chain. */
export async function readAccess(rpc: Pick<Rpc, 'request'>): Promise<ReadAccess> {
  const answer = await rpc.request(accessMethod, [])
  return 'result' in answer ? (answer.result as ReadAccess) : 'public'
}

export function isPublicRead({ method, params: [first] }: RpcRequest, { contracts }: Addresses): boolean {
  const address = (wanted: string) => v.pipe(v.string(), v.toLowerCase(), v.value(wanted))
  if (method === 'eth_getLogs')
    return v.is(v.object({ address: address(contracts.EdgeRegistry.address) }), first)
  if (method === 'eth_call') return v.is(v.object({ to: address(contracts.InxtToken.address) }), first)
  // A member who leaves still needs the receipt. Non-members learn only the hashes of transactions about edges.
  return [
    'eth_chainId',
    'eth_blockNumber',
    'eth_coinbase',
    'eth_getCode',
    'eth_getTransactionReceipt',
  ].includes(method)
}
