// Consent to the cost of transactions, before anything is spent.

import { Fault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import type { Receipt, Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { createSteps, type OnProgress } from '../operations/progress.ts'
import type { Ask, CostQuestion } from '../operations/question.ts'
import {
  type ConfirmCost,
  type CostSummary,
  type Expense,
  gasCostMax,
  guessedPriceMax,
  layer1Fee,
  limitToShown,
  purchaseIn,
} from './gas-cost.ts'

export interface Payer {
  readonly confirm?: ConfirmCost
  readonly onProgress?: OnProgress
}

function totalOf(cost: CostSummary) {
  const gas = cost.expenses.reduce((sum, expense) => sum + BigInt(expense.gas), 0n)
  const inxt = cost.expenses.reduce((sum, expense) => sum + expense.inxt, 0n)
  return { gas, inxt, wei: gas * cost.gasPrice.now + layer1Fee(cost) + (purchaseIn(cost)?.wei ?? 0n) }
}

/** Nothing costs anything on a private network. */
const isFree = (cost: CostSummary): boolean =>
  cost.gasPrice.max === 0n && totalOf(cost).inxt === 0n && !purchaseIn(cost)

/** Returns undefined if there is nothing to pay. */
export function costQuestion(cost: CostSummary): CostQuestion | undefined {
  if (isFree(cost)) return undefined
  const { expenses, gasPrice, payer } = cost
  const { gas, inxt, wei } = totalOf(cost)
  const fee = layer1Fee(cost)
  const row = (what: string, units: bigint | undefined, eth: bigint, amount = 0n) => ({
    what,
    gas: units?.toLocaleString('en') ?? '',
    eth: amountText(eth),
    inxt: amount === 0n ? '' : amountText(amount),
  })
  const rows = expenses.map(one =>
    row(one.what, BigInt(one.gas), BigInt(one.gas) * gasPrice.now + (one.purchase?.wei ?? 0n), one.inxt),
  )
  if (fee > 0n) rows.push(row('fee for layer 1', undefined, fee))
  if (rows.length > 1) rows.push(row('total', gas, wei, inxt))
  const priceMax = guessedPriceMax(cost)
  return {
    kind: 'cost',
    expenses: rows,
    ethMax: amountText(gasCostMax(cost)),
    gweiMax: priceMax === undefined ? undefined : amountText(priceMax * 10n ** 9n),
    payer,
    balance: {
      eth: amountText(cost.eth, 'down'),
      inxt: cost.inxt === undefined ? undefined : amountText(cost.inxt, 'down'),
    },
  }
}

/** Fault wallet/empty. */
export function requireBalance(cost: CostSummary): void {
  const { wei, inxt } = totalOf(cost)
  const short = [
    { currency: 'ETH', balance: cost.eth, needed: wei },
    { currency: 'INXT', balance: cost.inxt ?? inxt, needed: inxt - (purchaseIn(cost)?.inxt ?? 0n) },
  ].filter(({ balance, needed }) => balance < needed)
  if (short.length === 0) return
  const has = short.map(one => `${amountText(one.balance, 'down')} ${one.currency}`).join(' and ')
  const costs = short.map(one => `${amountText(one.needed)} ${one.currency}`).join(' and ')
  throw new Fault('wallet/empty', `${cost.payer} has ${has}; this costs ${costs}.`, {
    hint: `Send ${short.map(one => one.currency).join(' and ')} to ${cost.payer} and try again.`,
  })
}

/** A `confirm` for a caller that answers questions. Faults: wallet/empty, wallet/refused. */
export async function askForCost(cost: CostSummary, ask: Ask): Promise<'buy' | undefined> {
  const question = costQuestion(cost)
  if (question === undefined) return undefined
  requireBalance(cost)
  if (!(await ask(question)))
    throw new Fault('wallet/refused', 'Nothing was sent.', { hint: 'Try again, and accept the cost.' })
  return 'buy'
}

/** The gas of a plan is an estimate, and its price changes with each block. */
const gasTolerancePercent = 125n

/** Asks only for a purchase, or for more than the payer has accepted with a plan. Faults as `askForCost`. */
export async function askIfAboveShown(
  cost: CostSummary,
  shown: { readonly rentWei: bigint; readonly gasWei: bigint },
  { ask, onWarning }: { readonly ask: Ask; readonly onWarning: (text: string) => void },
): Promise<'buy' | undefined> {
  if (purchaseIn(cost)) return askForCost(cost, ask)
  const { inxt, wei } = totalOf(cost)
  if (inxt <= shown.rentWei && 100n * wei <= gasTolerancePercent * shown.gasWei) return undefined
  onWarning(
    `The cost has risen from ${amountText(shown.rentWei)} INXT and about ${amountText(shown.gasWei)} ETH.`,
  )
  return askForCost(cost, ask)
}

export async function noConsent(): Promise<void> {
  throw new Fault('wallet/refused', 'Nothing was sent: there is no `confirm` function to accept the cost.')
}

/** Asks for consent, and caps gas spending at the amount shown. Faults: wallet/refused, and those of `confirm`. */
export async function consentToCost(
  { confirm = noConsent }: Payer,
  wallet: Pick<Wallet, 'limitGasCost' | 'print'>,
  cost: CostSummary,
): Promise<void> {
  // Whoever sends a printed transaction pays its gas, and sees the cost then.
  if (wallet.print !== undefined) return
  if (!isFree(cost)) await confirm(cost)
  limitToShown(wallet, cost)
}

/** `inxt` is the balance of the wallet, for expenses in INXT. Faults as `consentToCost`. */
export async function consentToExpenses(
  payer: Payer,
  wallet: Wallet,
  expenses: readonly Expense[],
  inxt?: bigint,
): Promise<void> {
  const [gasPrice, eth] = await Promise.all([wallet.gasPrice(), wallet.balance()])
  const cost = { expenses, gasPrice, eth, ...(inxt !== undefined && { inxt }), payer: wallet.address }
  await consentToCost(payer, wallet, cost)
}

/** Sends one call. `what` is its title in the cost and in the progress. Faults as `consentToCost`, and chain/*. */
export async function sendWithConsent(
  payer: Payer,
  wallet: Wallet,
  what: string,
  call: Call,
): Promise<Receipt> {
  const expense = { what, gas: await wallet.estimate(call), bytes: call.data.length / 2, inxt: 0n }
  await consentToExpenses(payer, wallet, [expense])
  return createSteps(payer.onProgress).step(what, () => wallet.send(call))
}
