// Finds when an account last sent a transaction. No endpoint lists them, so a binary search looks at its nonce.

import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { quantity } from '../../registry-contract/io/log-reader.ts'
import { blockTime } from '../../registry-contract/io/name-history.ts'
import { parseQuantity } from '../../registry-contract/sync/parse-answers.ts'

/** Returns ms since the epoch, or undefined if there is none. Faults of the chain, also if it keeps no old states. */
export async function lastTransactionAt(
  rpc: Rpc,
  account: string,
  firstBlock: number,
): Promise<number | undefined> {
  const countAt = async (block: number): Promise<number> =>
    parseQuantity(await rpc.call('eth_getTransactionCount', [account, quantity(block)]), 'nonce')
  let [low, high] = [firstBlock, parseQuantity(await rpc.call('eth_blockNumber', []), 'block number')]
  const count = await countAt(high)
  if (count === 0) return undefined
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    if ((await countAt(middle)) < count) low = middle + 1
    else high = middle
  }
  return blockTime(rpc, high)
}
