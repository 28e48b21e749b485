// The seller's transactions for the shop of a network: creation, price, stock and proceeds.

import { Interface } from 'ethers/abi'
import { Fault } from '../../base/fault.ts'
import { amountText, priceText } from '../../base/text/token-amount.ts'
import { tokenCalls } from '../../registry-contract/deployment/contract-functions.ts'
import { createPayment } from '../../registry-contract/io/wallet/pay-with-permit.ts'
import { holdsPower } from '../../registry-contract/io/wallet/powers.ts'
import {
  readShopPrice,
  requireOwnShop,
  shopAddress,
  shopCall,
  shopCreation,
} from '../../registry-contract/io/wallet/token-shop.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { Payer } from '../wallet/cost-consent.ts'
import { type Step, sendSteps } from '../wallet/send-steps.ts'

interface ShopChange {
  /** Wei for one whole INXT. */
  readonly price: bigint | undefined
  /** INXT wei to move from the wallet into the shop. */
  readonly add: bigint | undefined
  readonly withdraw: 'eth' | 'all' | undefined
}

/** `setPrice` cannot be estimated before the shop exists. */
const firstPriceGas = 55_000

/** Creates the shop with its first price. Faults: input/invalid, access/denied, wallet/*, chain/*. */
export async function changeShop(payer: Payer, chain: OpenChain, change: ShopChange): Promise<void> {
  const { price, add, withdraw } = change
  const { addresses, reader } = chain
  const shop = shopAddress(addresses)!
  if (price !== undefined && price >= 2n ** 128n)
    throw new Fault('input/invalid', `The price of ${priceText(price)} ETH is too high.`)
  const present = await readShopPrice(reader, shop)
  if (price === undefined && (present === undefined || (present === 0n && add !== undefined)))
    throw new Fault('input/invalid', 'This network has no open shop.', {
      hint: 'Open it with --price, in ETH for 1 INXT.',
    })
  const wallet = await chain.openWallet()
  // Also for `add`, because nobody else could take that INXT back.
  if (!(await holdsPower(reader, addresses.contracts.Treasury!.address, 'spender', wallet.address)))
    throw new Fault('access/denied', `${wallet.address} is not the seller of the shop.`, {
      meaning: 'The seller is whoever holds the power spender of the treasury.',
      hint: 'Use the wallet of a spender, or --account. `inxt powers show` lists them.',
    })
  const steps: Step[] = []
  if (present === undefined) {
    await requireOwnShop(reader, addresses)
    steps.push({ what: 'create the shop', call: await shopCreation(reader, addresses) })
  }
  if (price !== undefined && price !== present) {
    const what = `set the price to ${priceText(price)} ETH for 1 INXT`
    const call = shopCall(shop, 'setPrice', price)
    steps.push({ what, call, ...(present === undefined && { guessedGas: firstPriceGas }) })
  }
  const token = addresses.contracts.InxtToken.address
  const payment = createPayment({ wallet, token })
  if (add !== undefined) {
    await payment.requireFunds(add)
    const call = { to: token, data: new Interface(tokenCalls).encodeFunctionData('transfer', [shop, add]) }
    steps.push({ what: `add ${amountText(add)} INXT`, call, inxt: add, attempt: { isPayment: true } })
  }
  if (withdraw !== undefined) {
    const what = `withdraw the ${withdraw === 'all' ? 'ETH and the INXT' : 'ETH'}`
    steps.push({ what, call: shopCall(shop, 'withdraw', withdraw === 'all') })
  }
  if (steps.length > 0) await sendSteps(payer, wallet, steps, await payment.balance())
}
