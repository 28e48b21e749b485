// Signs and sends for an edge with the key on its server. The code that signs is loaded with the first claim.

import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import type { ChainPart } from '../../../daemon/chain/chain.ts'
import { operatorKey } from '../../../daemon/chain/operator-key.ts'
import type { EdgeContext } from '../../../daemon/edge-context.ts'
import type { Rpc } from '../../../registry-contract/io/json-rpc.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { firstAnswer } from '../../../registry-contract/sync/first-answer.ts'
import { parseQuantity } from '../../../registry-contract/sync/parse-answers.ts'
import type { Sender } from '../billing.ts'

type Context = Pick<EdgeContext, 'settings' | 'folder' | 'log'>

/** Fault `payment/refused` if the server has no key. */
export async function openEdgeWallet(
  context: Context,
  addresses: ChainPart['addresses'],
  rpc: Rpc,
): Promise<Wallet> {
  const key = await operatorKey(context, addresses)
  if (key === undefined)
    throw new Fault('payment/refused', 'this edge has no wallet', {
      hint: 'Its owner collects with `inxt earnings claim`.',
    })
  const { createWallet } = await import('../../../registry-contract/io/wallet/wallet.ts')
  return createWallet({
    rpc,
    chainId: addresses.chainId,
    key,
    sentFolder: join(context.folder, 'transactions'),
  })
}

/** Returns undefined if the operator collects by hand. */
export function createSender(
  context: Context,
  { endpoints, addresses }: Pick<ChainPart, 'endpoints' | 'addresses'>,
): Sender | undefined {
  const inxtPerEth = BigInt(context.settings['payments.inxtPerEth'])
  if (inxtPerEth === 0n) return undefined
  const readPrice = () =>
    firstAnswer(endpoints, async rpc => ({
      rpc,
      wei: parseQuantity(await rpc.call('eth_gasPrice', []), 'gas price'),
    }))
  return {
    gasPrice: async () => BigInt((await readPrice()).wei) * inxtPerEth,
    async send(call, worth) {
      const wallet = await openEdgeWallet(context, addresses, (await readPrice()).rpc)
      wallet.limitGasCost(worth / inxtPerEth)
      await wallet.send(call)
    },
  }
}
