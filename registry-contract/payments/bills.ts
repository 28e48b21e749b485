// Turns what an edge counted into bills, by the terms of the owner who pays (EdgePayments.sol). Edges, commands, the
// dashboard and the simulator all use these rules. Amounts are in INXT wei, and times in seconds since the epoch.
//
// A period costs its use at the edge's prices or the owner's highest prices, whichever are lower, plus two bonuses, and
// at most the cap. Owners pay the bonuses, so nobody gains by paying their own edges.

import { costOf, type Prices, priceOf } from './prices.ts'

/** Periods for which EdgePayments.sol accepts bills: 90 days at 6 hours each. */
export const periodsMax = 360
/** Window for judging availability, credit and outliers: a week at 6 hours per period. */
export const weekPeriods = 28

/** Bonuses in basis points of the price. */
const availabilityBips = 1000n
const furtherServiceBips = 250n

export interface Use {
  readonly site: string
  readonly service: string
  /** As defined in services/usage/api/usage.ts. */
  readonly unit: string
  readonly amount: number
  /** Whether the edge has seen the owner accept the name. Stays true after a later transfer. */
  readonly isAccepted: boolean
}

/** What the sites of one owner used of one edge in one period. */
export interface PeriodUse {
  readonly payer: string
  readonly start: number
  readonly prices: Prices
  /** Number of the last `weekPeriods` in which the edge served. */
  readonly availablePeriods: number
  readonly uses: readonly Use[]
}

/** The terms of an owner for one edge. */
export interface Offer {
  readonly from: number
  readonly cap: bigint
  readonly pricesMax: Prices
}

/** What the chain says about one edge and one account. */
export interface Standing {
  readonly paidUntil: number
  /** Unpaid part of earlier bills. */
  readonly owed: bigint
  /** Amount that edges could collect now. */
  readonly available: bigint
  readonly balance: bigint
  /** Amount announced for withdrawal at `withdrawableAt`. */
  readonly leaving: bigint
  readonly withdrawableAt: number
  /** Newest first. */
  readonly offers: readonly Offer[]
  /** Time from which the owner pays, by site. */
  readonly acceptedFrom: ReadonlyMap<string, number>
}

export interface PaidUse extends Omit<Use, 'isAccepted'> {
  readonly cost: bigint
}

/** What one period costs an owner. */
export interface Charge {
  readonly payer: string
  readonly start: number
  readonly amount: bigint
  /** Amount at the edge's own prices that the terms do not cover. */
  readonly uncovered: bigint
  /** Bonuses are uses of their own, and all costs add up to `amount`. */
  readonly uses: readonly PaidUse[]
}

export interface Bill {
  readonly payer: string
  readonly start: number
  readonly end: number
  readonly amount: bigint
}

export const least = (a: bigint, b: bigint): bigint => (a < b ? a : b)
export const greatest = (a: bigint, b: bigint): bigint => (a > b ? a : b)
export const total = <T>(items: readonly T[], read: (item: T) => bigint): bigint =>
  items.reduce((sum, item) => sum + read(item), 0n)

export function periodStart(at: number, periodS: number): number {
  return Math.floor(at / periodS) * periodS
}

/** Returns the span of the periods that can be billed now. An edge needs a moment to count the end of a period. */
export function billableSpan(now: number, periodS: number): { from: number; until: number } {
  const until = periodStart(now - periodS / 6, periodS)
  return { from: until - (periodsMax - 2) * periodS, until }
}

/** Returns the cost of a use at these prices, or at `pricesMax` where those are lower. */
export function costOfUse(use: Use, prices: Prices, pricesMax = prices): bigint {
  const name = priceOf(use)
  if (name === undefined) return 0n
  return costOf(name, BigInt(use.amount), least(prices[name] ?? 0n, pricesMax[name] ?? 0n))
}

function bonusesOn(served: readonly PaidUse[], availablePeriods: number, services: number): PaidUse[] {
  const further = BigInt(Math.max(0, services - 1))
  return [...Map.groupBy(served, ({ site }) => site)].flatMap(([site, uses]) => {
    const price = total(uses, ({ cost }) => cost)
    const costs = {
      'availability bonus':
        (price * availabilityBips * BigInt(availablePeriods)) / BigInt(10_000 * weekPeriods),
      'services bonus': (price * furtherServiceBips * further) / 10_000n,
    }
    return Object.entries(costs).map(([service, cost]) => ({
      site,
      service,
      unit: 'periods',
      amount: 1,
      cost,
    }))
  })
}

export function withoutBonus<T extends Charge>(charge: T): T {
  const uses = charge.uses.filter(({ service }) => !service.endsWith(' bonus'))
  return { ...charge, uses, amount: total(uses, ({ cost }) => cost) }
}

/** Returns the first uses that cost `cap` together, the last of them in part. */
function upTo(uses: readonly PaidUse[], cap: bigint): PaidUse[] {
  let left = cap
  return uses.flatMap(use => {
    const cost = least(use.cost, left)
    left -= cost
    return cost > 0n ? { ...use, cost } : []
  })
}

/** Charges all uses of the period, whether their names are accepted or not. */
export function chargeUnder(offer: Offer | undefined, period: PeriodUse, hasBonus = true): Charge {
  const { payer, start, prices, availablePeriods } = period
  const served = period.uses
    .map(use => {
      const { site, service, unit, amount } = use
      return { site, service, unit, amount, cost: costOfUse(use, prices, offer?.pricesMax ?? {}) }
    })
    .filter(({ cost }) => cost > 0n)
  const services = new Set(served.map(({ service }) => service)).size
  const bonuses = hasBonus ? bonusesOn(served, availablePeriods, services) : []
  const uses = upTo([...served, ...bonuses], offer?.cap ?? 0n)
  const amount = total(uses, ({ cost }) => cost)
  const listed = total(period.uses, use => costOfUse(use, prices))
  return { payer, start, amount, uncovered: listed - least(listed, amount), uses }
}

export function isAcceptedAt(start: number, use: Use, { acceptedFrom }: Standing): boolean {
  return use.isAccepted || start >= (acceptedFrom.get(use.site) ?? Number.POSITIVE_INFINITY)
}

const offerAt = (start: number, { offers }: Standing): Offer | undefined =>
  offers.find(({ from }) => from <= start)

/** Charges the accepted names, by the terms of that period. */
export function chargeOf(period: PeriodUse, standing: Standing, hasBonus = true): Charge {
  const { start, prices } = period
  const { accepted = [], other = [] } = Object.groupBy(period.uses, use =>
    isAcceptedAt(start, use, standing) ? 'accepted' : 'other',
  )
  const charge = chargeUnder(offerAt(start, standing), { ...period, uses: accepted }, hasBonus)
  return { ...charge, uncovered: charge.uncovered + total(other, use => costOfUse(use, prices)) }
}

/** What one account has not paid one edge yet. */
export interface Due {
  readonly payer: string
  readonly standing: Standing
  readonly charges: readonly Charge[]
  readonly bills: readonly Bill[]
  /** Sum of the bills and of the unpaid part of former ones. */
  readonly amount: bigint
  /** Part that the account can pay now. */
  readonly payable: bigint
}

export interface BillingTime {
  readonly now: number
  readonly periodS: number
}

/** `periods` are those of one payer, oldest first. The chain alone knows which of them are paid. */
export function dueOf(
  payer: string,
  periods: readonly PeriodUse[],
  standing: Standing,
  { now, periodS }: BillingTime,
  hasBonus = true,
): Due {
  const { paidUntil, owed, available } = standing
  const { from, until } = billableSpan(now, periodS)
  const charges = periods
    .filter(({ start }) => start >= Math.max(from, paidUntil) && start < until)
    .map(period => chargeOf(period, standing, hasBonus))
  const byOffer = Map.groupBy(
    charges.filter(({ amount }) => amount > 0n),
    ({ start }) => offerAt(start, standing),
  )
  const bills = [...byOffer.values()].map(own => ({
    payer,
    start: own[0]!.start,
    end: own.at(-1)!.start + periodS,
    amount: total(own, ({ amount }) => amount),
  }))
  if (bills.length === 0 && owed > 0n) bills.push({ payer, start: paidUntil, end: paidUntil, amount: 0n })
  const amount = owed + total(bills, bill => bill.amount)
  return { payer, standing, charges, bills, amount, payable: least(amount, available) }
}

/** Approximate limit per transaction, which keeps it below half of a block's gas. */
const billsMax = 100

/** Groups what accounts can pay now into transactions. */
export function claimsOf(dues: readonly Due[]): Due[][] {
  const claims: Due[][] = []
  let count = billsMax
  for (const due of dues.filter(({ payable }) => payable > 0n)) {
    if (count + due.bills.length > billsMax) {
      claims.push([])
      count = 0
    }
    claims.at(-1)!.push(due)
    count += due.bills.length
  }
  return claims
}
