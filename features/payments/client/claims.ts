// The transactions that collect the earnings of an edge, for commands and the dashboard.

import type { Call } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { claimsOf, type Due, total } from '../../../registry-contract/payments/bills.ts'
import type { EntryOnChain, PaymentContracts } from '../../../registry-contract/payments/io/read-payments.ts'

export type Owed = Omit<Due, 'standing'>

export interface Claim {
  readonly dues: readonly Owed[]
  readonly call: Call
}

export interface Unpaid {
  readonly dues: readonly Owed[]
  readonly claims: readonly Claim[]
  /** Usage that no owner pays for, in INXT wei. */
  readonly uncovered: bigint
}

/** A millionth of an INXT, the smallest amount that is shown. */
export const collectedMin = 10n ** 12n

export function collectsSomething({ dues }: Claim): boolean {
  return total(dues, ({ payable }) => payable) >= collectedMin
}

export function unpaidOf(contracts: PaymentContracts, edge: EntryOnChain, all: readonly Due[]): Unpaid {
  return {
    dues: all.filter(({ amount }) => amount > 0n),
    claims: claimsOf(all).map(dues => {
      const bills = dues.flatMap(due => due.bills)
      return { dues, call: contracts.claimCall(edge, bills) }
    }),
    uncovered: total(all, ({ charges }) => total(charges, charge => charge.uncovered)),
  }
}
