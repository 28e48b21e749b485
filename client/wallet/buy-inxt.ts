// Buys INXT from the network's shop, after consent to its price.

import { Fault } from '../../base/fault.ts'
import { amountText, priceText } from '../../base/text/token-amount.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { revertOf } from '../../registry-contract/io/wallet/contract-reader.ts'
import { inxtOf } from '../../registry-contract/io/wallet/pay-with-permit.ts'
import {
  buyCall,
  costAt,
  readShop,
  requireOwnShop,
  type Shop,
} from '../../registry-contract/io/wallet/token-shop.ts'
import type { Receipt, Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { createSteps, type Steps } from '../operations/progress.ts'
import { consentToExpenses, noConsent, type Payer } from './cost-consent.ts'
import type { CostSummary, Expense } from './gas-cost.ts'

/** `steps` are those of an operation that has begun. */
type Buyer = Payer & { readonly steps?: Steps }

/** A guess, because an endpoint estimates nothing for a wallet that has less ETH than the price. */
const purchaseGas = 70_000

/**
 * Buys the INXT that the wallet lacks for `expenses`, after one consent to both. Returns false without asking if
 * nothing is missing, the network has no shop, or the wallet only prints. Faults as `buyInxt`.
 */
export async function buyMissingInxt(
  payer: Buyer,
  wallet: Wallet,
  addresses: Addresses,
  expenses: readonly Expense[],
): Promise<boolean> {
  const needed = expenses.reduce((sum, { inxt }) => sum + inxt, 0n)
  if (needed === 0n || wallet.print !== undefined) return false
  const missing = needed - (await inxtOf(wallet, addresses.contracts.InxtToken.address, wallet.address))
  const shop = missing > 0n ? await readShop(wallet, addresses) : undefined
  if (shop === undefined) return false
  await buyInxt(payer, wallet, addresses, { shop, amount: missing, expenses })
  return true
}

interface Order {
  readonly shop: Shop
  /** In 1e-18 INXT. */
  readonly amount: bigint
  /** Transactions that follow the purchase, and share its consent. */
  readonly expenses?: readonly Expense[]
}

/** Faults: wallet/empty if the shop has too little INXT or the wallet too little ETH, wallet/refused, chain/*. */
export async function buyInxt(
  { confirm = noConsent, onProgress, steps = createSteps(onProgress) }: Buyer,
  wallet: Wallet,
  addresses: Addresses,
  { shop, amount, expenses = [] }: Order,
): Promise<Receipt> {
  if (shop.stock < amount) throw soldOut(wallet.address, amount, shop.stock)
  await requireOwnShop(wallet, addresses)
  const wei = costAt(shop.price, amount)
  const terms = `${amountText(amount)} INXT for ${amountText(wei)} ETH`
  const what = `buy ${terms}, at ${priceText(shop.price)} ETH each`
  const buying = { what, gas: purchaseGas, isGuess: true, inxt: 0n, purchase: { inxt: amount, wei } }
  const confirmPurchase = async (cost: CostSummary): Promise<void> => {
    if ((await confirm(cost)) === 'buy') return
    throw new Fault('wallet/empty', `${wallet.address} lacks ${amountText(amount)} INXT.`, {
      hint: `Send INXT to it, or let \`confirm\` return 'buy' to buy ${terms}.`,
    })
  }
  const balance = await inxtOf(wallet, addresses.contracts.InxtToken.address, wallet.address)
  await consentToExpenses({ confirm: confirmPurchase }, wallet, [buying, ...expenses], balance)
  const buy = () => wallet.send(buyCall(shop, amount))
  return steps.step({ title: `bought ${terms}`, activity: 'buying INXT' }, buy).catch(error => {
    const revert = revertOf(error)
    if (revert?.error === 'ShopSoldOut')
      throw soldOut(wallet.address, amount, BigInt(revert.values['available']!))
    if (revert?.error !== 'ShopPaymentMismatch') throw error
    throw new Fault('wallet/refused', 'The price of INXT has changed, so nothing was bought.', {
      meaning: `The ${amountText(amount)} INXT now cost ${amountText(BigInt(revert.values['cost']!))} ETH.`,
      hint: 'Run the same command again to see the current cost.',
    })
  })
}

function soldOut(buyer: string, amount: bigint, stock: bigint): Fault {
  const left = stock === 0n ? 'is sold out' : `has only ${amountText(stock, 'down')} INXT`
  return new Fault('wallet/empty', `${buyer} needs ${amountText(amount)} more INXT, and the shop ${left}.`, {
    hint: `Ask the operator of the network to refill the shop, or have INXT sent to ${buyer}.`,
  })
}
