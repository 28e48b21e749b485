// Signs and sends for an edge with the key on its server. The code that signs is loaded with the first claim.

import { join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import type { Rpc } from '../../../../registry-contract/io/json-rpc.ts'
import type { Wallet } from '../../../../registry-contract/io/wallet/wallet.ts'
import { firstAnswer } from '../../../../registry-contract/sync/first-answer.ts'
import { parseQuantity } from '../../../../registry-contract/sync/parse-answers.ts'
import type { PaymentChain } from '../../../../services/early-parts.ts'
import type { BaseHost } from '../../../../services/host.ts'
import type { Sender } from '../billing.ts'

type Context = Pick<BaseHost, 'settings' | 'folder'>

type SendingChain = Omit<PaymentChain, 'contractOwners'>

/** Fault `payment/refused` if the server has no key. */
async function openEdgeWallet(
  context: Context,
  { addresses, readKey }: SendingChain,
  rpc: Rpc,
): Promise<Wallet> {
  const key = await readKey()
  if (key === undefined)
    throw new Fault('payment/refused', 'this edge has no wallet', {
      hint: 'Its owner collects with `inxt earnings claim`.',
    })
  const { createWallet } = await import('../../../../registry-contract/io/wallet/wallet.ts')
  return createWallet({
    rpc,
    chainId: addresses.chainId,
    key,
    sentFolder: join(context.folder, 'transactions'),
  })
}

/** Returns undefined if the operator collects by hand. */
export function createSender(context: Context, chain: SendingChain): Sender | undefined {
  const inxtPerEth = BigInt(context.settings['payments.inxtPerEth'])
  if (inxtPerEth === 0n) return undefined
  const readPrice = () =>
    firstAnswer(chain.endpoints, async rpc => ({
      rpc,
      wei: parseQuantity(await rpc.call('eth_gasPrice', []), 'gas price'),
    }))
  return {
    gasPrice: async () => BigInt((await readPrice()).wei) * inxtPerEth,
    async send(call, worth) {
      const wallet = await openEdgeWallet(context, chain, (await readPrice()).rpc)
      wallet.limitGasCost(worth / inxtPerEth)
      await wallet.send(call)
    },
  }
}
