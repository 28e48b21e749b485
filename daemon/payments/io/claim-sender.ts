// Sends the claims of an edge with the key on its server. The code that signs is loaded with the first claim.

import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { firstAnswer } from '../../../registry-contract/sync/first-answer.ts'
import { parseQuantity } from '../../../registry-contract/sync/parse-answers.ts'
import type { ChainPart } from '../../chain/chain.ts'
import { operatorKey } from '../../chain/edge-registration.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { Sender } from '../billing.ts'

/** Returns undefined if the operator collects by hand. */
export function createSender(
  context: Pick<EdgeContext, 'settings' | 'folder' | 'log'>,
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
      const key = await operatorKey(context, addresses)
      if (key === undefined)
        throw new Fault('payment/refused', 'this edge has no wallet', {
          hint: 'Collect with `inxt earnings claim` and the wallet of its owner.',
        })
      const { createWallet } = await import('../../../registry-contract/io/wallet/wallet.ts')
      const { rpc } = await readPrice()
      const sentFolder = join(context.folder, 'transactions')
      const wallet = await createWallet({ rpc, chainId: addresses.chainId, key, sentFolder })
      wallet.limitGasCost(worth / inxtPerEth)
      await wallet.send(call)
    },
  }
}
