// The transactions that collect the earnings of an edge, for commands and the dashboard, under either payment contract.

import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import { claimsOf, type Due, total } from '../../registry-contract/payments/bills.ts'
import type {
  Approvers,
  EntryOnChain,
  PaymentContracts,
} from '../../registry-contract/payments/io/read-payments.ts'
import { reportsOfEdges, VoucherContract } from '../../services/payments/earlier-releases/voucher-contract.ts'
import { countedEdges } from '../edges/registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export type Owed = Omit<Due, 'standing'>

export interface Claim {
  readonly dues: readonly Owed[]
  /** Only a voucher has approvers. */
  readonly approvers?: Approvers
  /** Returns the transaction. Fault `payment/refused` if too few approvers sign. */
  prepare(): Promise<Call>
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

export function unpaidOnTerms(contracts: PaymentContracts, edge: EntryOnChain, all: readonly Due[]): Unpaid {
  return {
    dues: all.filter(({ amount }) => amount > 0n),
    claims: claimsOf(all).map(dues => {
      const bills = dues.flatMap(due => due.bills)
      return { dues, prepare: async () => contracts.claimCall(edge, bills) }
    }),
    uncovered: total(all, ({ charges }) => total(charges, charge => charge.uncovered)),
  }
}

/** Requires a network that `takesVouchers`. Faults of the chain, and `net/unreachable` if no edge answers. */
export async function unpaidByReports(
  chain: OpenChain,
  contracts: PaymentContracts,
  edge: EntryOnChain,
  { now, hasBonus = true }: { now: number; hasBonus?: boolean | undefined },
) {
  const edges = await countedEdges(chain)
  const contract = new VoucherContract(contracts, reportsOfEdges(edges))
  const { claims, lost, charges, reports } = await contract.unpaid(edge, now, { hasBonus })
  return {
    dues: claims.flatMap(({ dues }) => dues),
    claims: claims.map(claim => ({
      ...claim,
      prepare: () => contract.approve(edge.peerKey, claim, edges, reports),
    })),
    uncovered: lost,
    charges,
  }
}
