// What transactions cost, for the consent of the payer.

import type { GasPrice } from '../../registry-contract/io/wallet/wallet.ts'

export interface Expense {
  readonly what: string
  readonly gas: number
  /** The unit is 1e-18 INXT. */
  readonly inxt: bigint
}

export interface CostSummary {
  readonly expenses: readonly Expense[]
  readonly gasPrice: GasPrice
  /** This is the balance of the payer, in wei. */
  readonly eth: bigint
  /** This is the balance of the payer, in 1e-18 INXT. It is undefined if the transactions cost no INXT. */
  readonly inxt?: bigint
  readonly payer: string
}

/** The wallet sets the gas limit to 120 % of the estimate, and the price may rise by a quarter before it sends. */
const marginPercent = 150n

/** The most that the gas of these transactions can cost, in wei. */
export function gasCostMax({ expenses, gasPrice }: Pick<CostSummary, 'expenses' | 'gasPrice'>): bigint {
  const gas = expenses.reduce((sum, expense) => sum + BigInt(expense.gas), 0n)
  return (gas * gasPrice.max * marginPercent) / 100n
}
