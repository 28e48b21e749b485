// Finds the transaction that used the nonce of another one.
//
// In any wallet with the same key, a person can speed a transaction up (the same call with a higher fee) or cancel it
// (an empty call to oneself). Sending such a call again would pay twice, or pay in spite of the cancellation. Two
// processes with one key can also choose the same nonce: then the call that lost must be sent again.

import { parseQuantity } from '../../sync/parse-answers.ts'
import { quantity } from '../chain-endpoint.ts'
import type { Rpc } from '../json-rpc.ts'
import type { SentTransaction } from './sent-transactions.ts'

/** `unknown`: it is older than the states that endpoints keep. */
export type Replacement =
  { readonly kind: 'same'; readonly hash: string } | { readonly kind: 'cancelled' | 'other' | 'unknown' }

/** Full nodes keep the states of 128 blocks; some nodes behind the endpoint may be ahead of others. */
const blocksMax = 100

/** Faults: `chain/unreachable`, `bytes/malformed`. */
export async function replacementOf(rpc: Rpc, sent: SentTransaction): Promise<Replacement> {
  const isUsedAt = async (block: number): Promise<boolean | undefined> => {
    const answer = await rpc.request('eth_getTransactionCount', [sent.from, quantity(block)])
    return 'result' in answer ? parseQuantity(answer.result, 'nonce') > sent.nonce : undefined
  }
  let after = parseQuantity(await rpc.call('eth_blockNumber', []), 'block number')
  let before = Math.max(0, after - blocksMax)
  if ((await isUsedAt(before)) !== false) return { kind: 'unknown' }
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2)
    if (await isUsedAt(middle)) after = middle
    else before = middle
  }
  const block = (await rpc.call('eth_getBlockByNumber', [quantity(after), true])) as {
    transactions?: Record<string, unknown>[]
  } | null
  const found = block?.transactions?.find(
    ({ from, nonce }) =>
      String(from).toLowerCase() === sent.from.toLowerCase() && Number(nonce) === sent.nonce,
  )
  return found === undefined ? { kind: 'unknown' } : compare(found, sent)
}

async function compare(found: Record<string, unknown>, sent: SentTransaction): Promise<Replacement> {
  const { Transaction } = await import('ethers/transaction')
  const { to, data, value } = Transaction.from(sent.signed)
  const same = (one: unknown, other: unknown): boolean =>
    String(one ?? '').toLowerCase() === String(other ?? '').toLowerCase()
  const isSame =
    same(found['to'], to) && same(found['input'], data) && BigInt(String(found['value'])) === value
  if (isSame) return { kind: 'same', hash: String(found['hash']) }
  const isEmpty =
    same(found['to'], sent.from) && found['input'] === '0x' && BigInt(String(found['value'])) === 0n
  return { kind: isEmpty ? 'cancelled' : 'other' }
}
