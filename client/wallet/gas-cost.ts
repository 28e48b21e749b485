// What transactions cost, for the consent of the payer.

import type { GasPrice, Wallet } from '../../registry-contract/io/wallet/wallet.ts'

export interface Expense {
  readonly what: string
  readonly gas: number
  /** True if the call cannot be estimated before consent, so `gas` may be too low. */
  readonly isGuess?: boolean
  /** Calldata length. Needed only for long calls. */
  readonly bytes?: number
  /** In 1e-18 INXT. */
  readonly inxt: bigint
  /** INXT that the transaction buys from the network's shop, and its exact cost beside the gas. */
  readonly purchase?: { readonly inxt: bigint; readonly wei: bigint }
}

export interface CostSummary {
  readonly expenses: readonly Expense[]
  readonly gasPrice: GasPrice
  /** Payer's balance, in wei. */
  readonly eth: bigint
  /** Payer's balance, in 1e-18 INXT. Undefined if the transactions cost no INXT. */
  readonly inxt?: bigint
  readonly payer: string
}

/**
 * Shows the cost to the payer, and throws without consent. INXT is bought only if it resolves with 'buy', so that a
 * callback that accepts every cost does not accept any price.
 */
export type ConfirmCost = (cost: CostSummary) => Promise<unknown>

export function purchaseIn({ expenses }: CostSummary): Expense['purchase'] {
  return expenses.find(({ purchase }) => purchase)?.purchase
}

type Gas = Pick<CostSummary, 'expenses' | 'gasPrice'>

/** The wallet sets the gas limit to 120 % of the estimate, and the price may rise by a quarter before it sends. */
const marginPercent = 150n

/** The most that the gas of these transactions can cost, in wei. */
export function gasCostMax({ expenses, gasPrice }: Gas): bigint {
  const gas = expenses.reduce((sum, expense) => sum + BigInt(expense.gas), 0n)
  return (gas * gasPrice.max * marginPercent) / 100n
}

/** If some gas is a guess, returns the price that the transactions may offer whatever gas they take. */
export function guessedPriceMax({ expenses, gasPrice }: Gas): bigint | undefined {
  return expenses.some(({ isGuess }) => isGuess) ? (gasPrice.max * 5n) / 4n : undefined
}

/** Caps the wallet's gas spending at the amount shown to the payer. */
export function limitToShown(wallet: Pick<Wallet, 'limitGasCost'>, cost: Gas): void {
  wallet.limitGasCost(gasCostMax(cost), guessedPriceMax(cost))
}

/** A call with a permit is shorter than this. */
const usualBytes = 1000

/** The fee in wei that an OP chain charges beside the gas, for publishing the transactions on Ethereum. */
export function layer1Fee({ expenses, gasPrice }: Gas): bigint {
  const sent = expenses.filter(({ gas }) => gas > 0)
  const bytes = sent.reduce((sum, { bytes = 0 }) => sum + Math.max(bytes, usualBytes), 0)
  return BigInt(bytes) * (gasPrice.layer1PerByte ?? 0n)
}
