// Compares what edges bill with their statements, and with each other. Nobody can prove the traffic of browsers, so
// this finds an edge that stands out, and not every edge that lies. Amounts are in INXT wei.

import { isFault } from '../../../base/fault.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { inBatches } from '../../../client/edges/in-batches.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import {
  type Charge,
  chargeOf,
  dueOf,
  least,
  periodStart,
  total,
  weekPeriods,
} from '../../../registry-contract/payments/bills.ts'
import { usualBeside } from '../../../registry-contract/payments/choose-edges.ts'
import { expectedUntil } from '../../../registry-contract/payments/funds.ts'
import type { OwnerAccount } from './owner-account.ts'
import { paidEdges, scoreOf } from './paid-edges.ts'
import { Statements } from './statements.ts'
import { recentBills, recompute } from './verify-bills.ts'

export interface EdgeReview {
  readonly entry: number
  /** Undefined if the edge is no longer registered. */
  readonly address: string | undefined
  /** 0 for a dropped edge. */
  readonly cap: bigint
  /** Charges, including the current period. */
  readonly charges: readonly Charge[]
  /** Total cost of the last week; `traffic` is the part for traffic. */
  readonly week: bigint
  readonly traffic: bigint
  /** Amount that the edge has not collected yet. */
  readonly due: bigint
  /** Why the figures are missing. Not a reason to drop the edge, which may be down only briefly. */
  readonly failure: string | undefined
  /** Reasons to drop the edge. */
  readonly problems: readonly string[]
}

export interface Review {
  readonly edges: readonly EdgeReview[]
  /** What edges have not collected, beyond the balance. */
  readonly debt: bigint
  /** When the balance runs out at last week's usage, in seconds. Undefined if there was no usage. */
  readonly expectedUntil: number | undefined
}

/** An edge is an outlier if its traffic costs `factor` times as much as that of the median. Faults of the chain. */
export async function reviewEdges(account: OwnerAccount, wallet: Wallet, factor: number): Promise<Review> {
  account.state.contracts.requireTerms()
  const { chain } = account
  const { payer, terms, funds } = account.state
  const statements = await Statements.open(chain, wallet)
  const { now, periodS } = statements.time
  const [all, bills] = await Promise.all([
    paidEdges(chain, statements.contracts),
    recentBills(chain, statements.contracts, payer),
  ])
  const weekEnd = periodStart(now, periodS)
  const ofWeek = (charges: readonly Charge[]): Charge[] =>
    charges.filter(
      ({ start, amount }) => amount > 0n && start >= weekEnd - weekPeriods * periodS && start < weekEnd,
    )
  const review = async (entry: number): Promise<EdgeReview> => {
    const edge = all.find(one => one.entry === entry)
    const known = { entry, address: edge?.address, cap: terms?.caps.get(entry) ?? 0n }
    const none = { ...known, charges: [], week: 0n, traffic: 0n, due: 0n, failure: undefined }
    if (edge === undefined)
      return { ...none, failure: 'it has no address', problems: ['has left the registry'] }
    const problems =
      (await scoreOf(edge, all, chain.addresses.suffix)) === 0 ? ['fails the audits of other edges'] : []
    const statement = await statements
      .own(edge)
      .catch(error => (isFault(error) ? error : Promise.reject(error)))
    if (isFault(statement)) return { ...none, problems, failure: statement.message }
    const excess = total(bills, bill =>
      bill.entry === entry ? bill.amount - least(bill.amount, recompute(bill, statement)) : 0n,
    )
    if (excess > 0n) problems.push(`billed ${amountText(excess)} INXT more than its statement shows`)
    const charges = statement.periods.map(period => chargeOf(period, statement.standing))
    const week = ofWeek(charges)
    return {
      ...none,
      charges,
      week: total(week, ({ amount }) => amount),
      traffic: total(week, ({ uses }) =>
        total(uses, ({ service, cost }) => (service === 'traffic' ? cost : 0n)),
      ),
      due: dueOf(payer, statement.periods, statement.standing, { now: now + periodS, periodS }).amount,
      problems,
    }
  }
  // An edge that was dropped can still bill the periods in which it was allowed.
  const former = await inBatches(all, async ({ entry }) => {
    const { offers } = await statements.contracts.standing(entry, payer, [])
    return offers.some(({ cap }) => cap > 0n) ? [entry] : []
  })
  const edges = await inBatches([...new Set([...(terms?.caps.keys() ?? []), ...former.flat()])], review)
  const traffic = edges.map(edge => edge.traffic)
  const week = edges.flatMap(({ charges }) => ofWeek(charges))
  const usedS = weekEnd - week.reduce((first, { start }) => Math.min(first, start), weekEnd - periodS)
  const due = total(edges, edge => edge.due)
  const daily = (total(week, ({ amount }) => amount) * 86_400n) / BigInt(usedS)
  return {
    debt: due - least(due, funds.balance),
    edges: edges.map((edge, i) => {
      const usual = usualBeside(traffic, i, factor)
      if (usual === undefined) return edge
      return {
        ...edge,
        problems: [...edge.problems, `counts ${edge.traffic / usual} times the usual traffic`],
      }
    }),
    expectedUntil: expectedUntil(funds, due, daily, now),
  }
}
