// Sends a transaction to the built-in chain, which can answer with the receipt because it makes the block at once.

import type { Rpc, RpcAnswer } from '../io/rpc-endpoint.ts'

/** Second parameter of `eth_sendRawTransaction`. */
export const withReceipt = 'receipt'

const invalidParams = -32602

/** The result is the receipt, or only the hash. Faults of the chain. */
export async function sendForReceipt(rpc: Pick<Rpc, 'request'>, signed: string): Promise<RpcAnswer> {
  const answer = await rpc.request('eth_sendRawTransaction', [signed, withReceipt])
  // Edges up to release 0.5.0 refuse the parameter before they read the transaction.
  const isUnknown = 'refusal' in answer && answer.refusal.code === invalidParams
  return isUnknown ? rpc.request('eth_sendRawTransaction', [signed]) : answer
}
