// What follows from the funds of an account: how long they last, when an edge collects, and how much credit it gives.
// Amounts are in INXT wei, and times in seconds since the epoch.

import type { UnpaidCause } from '../../base/text/unpaid-text.ts'
import {
  type Bill,
  type BillingTime,
  chargeOf,
  chargeUnder,
  costOfUse,
  type Due,
  isAcceptedAt,
  least,
  type PeriodUse,
  periodsMax,
  type Standing,
  total,
  weekPeriods,
} from './bills.ts'

export interface Funds extends Pick<Standing, 'balance' | 'available' | 'leaving' | 'withdrawableAt'> {
  /** Total for all edges. */
  readonly dailyMax: bigint
}

const dayS = 86_400
const beyond = (amount: bigint, limit: bigint): bigint => amount - least(amount, limit)

/** Returns the time until which the balance lasts even if edges take all they may, or undefined if that is nothing. */
export function fundedUntil(
  { balance, leaving, available, dailyMax }: Funds,
  now: number,
): number | undefined {
  return lastsUntil(beyond(balance, leaving + available), dailyMax, now)
}

/** Returns until when the balance lasts beyond `due`, at a use of `daily`. Edges cannot bill more than the maximum. */
export function expectedUntil(funds: Funds, due: bigint, daily: bigint, now: number): number | undefined {
  const until = lastsUntil(beyond(funds.balance, funds.leaving + due), daily, now)
  return until && Math.max(until, fundedUntil(funds, now) ?? 0)
}

/** Dates end in the year 275,760, so a forecast is cut off after a century. */
const forecastSMax = 100n * 365n * BigInt(dayS)

function lastsUntil(amount: bigint, daily: bigint, now: number): number | undefined {
  return daily === 0n ? undefined : now + Number(least((amount * BigInt(dayS)) / daily, forecastSMax))
}

/** An account is low if it holds less than the maximum of a week, which is the withdrawal term of most networks. */
export function isLow({ balance, leaving, dailyMax }: Funds): boolean {
  return beyond(balance, leaving) < 7n * dailyMax
}

/**
 * Returns for how many days the balance lasts at the rate of last week's bills, or else of all `bills`, or else at
 * the daily maximum. Bills are no late sign, because an edge collects once it is owed a twentieth of the balance.
 */
export function daysLeft(funds: Funds, bills: readonly Omit<Bill, 'payer'>[], now: number): number {
  const ofWeek = bills.filter(({ end }) => end > now - 7 * dayS)
  const recent = ofWeek.length > 0 ? ofWeek : bills
  const days = (now - recent.reduce((first, { start }) => Math.min(first, start), now - dayS)) / dayS
  const billed = Number(total(recent, ({ amount }) => amount)) / days
  return Number(beyond(funds.balance, funds.leaving)) / Math.min(billed || Infinity, Number(funds.dailyMax))
}

/** Returns the balance that cannot be withdrawn before `time`. */
function stayingUntil({ balance, leaving, withdrawableAt }: Standing, time: number): bigint {
  return withdrawableAt <= time ? beyond(balance, leaving) : balance
}

/** Gas per transaction and per bill: upper bounds of the figures in docs/reference/contracts.md. */
export const claimGas = 70_000n
export const billGas = 80_000n
/** Minimum ratio of a payment to its gas cost, unless collection is urgent. */
const gasPart = 100n
/** Accounts keep the allowance of 30 days, so an edge waits no longer than 28. */
const waitedPeriods = 4 * weekPeriods
/** Long enough that an edge that is down for a day still collects before a withdrawal. */
const noticePeriods = 8
/** Assumed number of edges with similar claims to the same balance. */
const rivals = 20n

export interface Collection extends BillingTime {
  /** In INXT wei. */
  readonly gasPrice: bigint
  /** Whether the edge has left the registry. */
  readonly hasLeft: boolean
}

/** Returns the accounts that an edge should bill now. It never pays more for gas than it collects. */
export function worthCollecting(
  dues: readonly Due[],
  { now, periodS, gasPrice, hasLeft }: Collection,
): Due[] {
  const gasOf = ({ bills }: Due): bigint => billGas * BigInt(bills.length) * gasPrice
  const isUrgent = ({ bills: [oldest], standing, amount }: Due): boolean =>
    hasLeft ||
    standing.owed > 0n ||
    oldest!.start <= now - waitedPeriods * periodS ||
    stayingUntil(standing, now + noticePeriods * periodS) < rivals * amount
  const budgetOf = (due: Due): bigint => (isUrgent(due) ? due.payable : due.payable / gasPart)
  const chosen = dues.filter(due => due.payable > 0n && budgetOf(due) > gasOf(due))
  return total(chosen, budgetOf) > total(chosen, gasOf) + claimGas * gasPrice ? chosen : []
}

/**
 * Returns the sites that have used more than `credit` without payment, each with the main cause. `periods` are those
 * of one payer, and include the running one. The newest terms decide, so an owner who allows the edge is served
 * again at once.
 *
 * Each name that the owner has not accepted has a credit of its own. Otherwise anybody could transfer a name to
 * the owner, and have all sites of that owner refused.
 */
export function sitesBeyondCredit(
  periods: readonly PeriodUse[],
  standing: Standing,
  credit: bigint,
  { now, periodS }: BillingTime,
): Map<string, UnpaidCause> {
  const [offer] = standing.offers
  let isCapped = false
  const unaccepted = new Map<string, bigint>()
  const accepted = new Set<string>()
  let uncovered = 0n
  let due = standing.owed
  for (const period of periods) {
    const { start, prices } = period
    const uses = period.uses.filter(use => isAcceptedAt(Number.MAX_VALUE, use, standing))
    for (const { site } of uses) accepted.add(site)
    if (start >= Math.max(standing.paidUntil, now - periodsMax * periodS))
      due += chargeOf(period, standing).amount
    if (start < now - weekPeriods * periodS) continue
    const charge = chargeUnder(offer, { ...period, uses })
    uncovered += charge.uncovered
    isCapped ||= charge.amount === offer?.cap
    for (const use of period.uses)
      if (!isAcceptedAt(Number.MAX_VALUE, use, standing))
        unaccepted.set(use.site, (unaccepted.get(use.site) ?? 0n) + costOfUse(use, prices))
  }
  const refused = new Map<string, UnpaidCause>()
  for (const [site, cost] of unaccepted) if (cost > credit) refused.set(site, 'name')
  const staying = stayingUntil(standing, now + periodS)
  const missing = beyond(due, least(standing.available, staying))
  const mainCause = (): UnpaidCause => {
    if (missing > uncovered) return due > staying ? 'balance' : 'daily-max'
    if (!offer?.cap) return 'edge'
    return isCapped ? 'cap' : 'prices'
  }
  if (uncovered + missing > credit) for (const site of accepted) refused.set(site, mainCause())
  // Other changes are of no use without funds, and the first deposit makes them all.
  if (staying === 0n) for (const site of refused.keys()) refused.set(site, 'balance')
  return refused
}
