// What edges earned in a period, computed from the reports of all edges. Approvers, `inxt earnings verify` and
// `npm run sim -- economy` use the same rules.
//
// Browsers sign nothing, so nobody can check how much an edge served. But DNS sends readers in turn to edges that are
// equally near, so these serve about the same. An edge is paid for the median of what its neighbours report, at its own
// price or theirs, whichever is lower: its own report cannot raise its pay. Stored bytes are compared with the other
// edges that store the same site. Only amounts too small to be worth a lie are paid as the edge reports them.
//
// Edges in one network (/24, /56) have one vote together, since one machine can run many of them. An edge whose data
// none of the others has verified is paid for small amounts only.
//
// Bonuses (bonus.ts) are uses of their own, so that everybody sees them among the causes of a payment.

import { networkOf } from '../../base/ip-address.ts'
import { availabilityPeriods, availableEdges, bonusesOn } from './bonus.ts'
import { costOf, type PriceName, type Prices, priceOf } from './prices.ts'
import { type SiteUse, type UsageReport, useKey } from './usage-report.ts'

export interface PaidUse extends SiteUse {
  /** This many INXT wei are paid. */
  readonly cost: bigint
}

export interface Earning {
  readonly peerKey: string
  readonly payer: string
  /** The period starts at this second. */
  readonly start: number
  /** This is the sum of `uses`, in INXT wei. */
  readonly amount: bigint
  /** The reports of other edges support the amount. Otherwise it is a small amount on the word of the edge. */
  readonly isConfirmed: boolean
  /** Each `amount` is what is paid for, which may differ from what the edge reported. */
  readonly uses: readonly PaidUse[]
}

/** `service` of the uses that are bonuses. */
export const bonusServices = { availability: 'availability bonus', services: 'services bonus' } as const

/** With fewer neighbours, all edges of other networks vote. */
const neighboursMin = 3
/** Number of other edges that must store a site. */
const holdersMin = 2

/** The lower one of two in the middle. Lists shorter than `countMin` are filled with zeros. */
export function lowerMedian(values: readonly bigint[], countMin = 1): bigint {
  const missing = Math.max(0, countMin - values.length)
  const sorted = [...values, ...Array<bigint>(missing).fill(0n)].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))
  return sorted[Math.floor((sorted.length - 1) / 2)] ?? 0n
}

/** Edges on loopback addresses are those of a devnet: each counts as a network. */
export function votingNetwork({ address }: UsageReport): string {
  return address.startsWith('127.') ? address : networkOf(address, 24)
}

interface Reporter {
  readonly report: UsageReport
  readonly network: string
  readonly prices: Prices
  readonly amounts: ReadonlyMap<string, bigint>
}

/** One value for each network: the mean of its edges. */
function votes(reporters: readonly Reporter[], read: (reporter: Reporter) => bigint): bigint[] {
  const byNetwork = Map.groupBy(reporters, ({ network }) => network)
  return [...byNetwork.values()].map(
    group => group.reduce((sum, reporter) => sum + read(reporter), 0n) / BigInt(group.length),
  )
}

function neighboursOf({ report, network }: Reporter, all: readonly Reporter[]): readonly Reporter[] {
  const others = all.filter(other => other.network !== network)
  const near = others.filter(other => other.report.near.includes(report.peerKey))
  return new Set(near.map(other => other.network)).size < neighboursMin ? others : near
}

const priceIn = ({ prices }: Reporter, name: PriceName): bigint => prices[name] ?? 0n

/** Returns how much of one use the neighbours support. */
function confirmed(
  edge: Reporter,
  use: SiteUse,
  neighbours: readonly Reporter[],
  all: readonly Reporter[],
): PaidUse {
  const name = priceOf(use.unit)
  const key = useKey(use)
  const amountOf = ({ amounts }: Reporter): bigint => amounts.get(key) ?? 0n
  const holders = all.filter(other => other.network !== edge.network && amountOf(other) > 0n)
  const amount =
    use.unit === 'byte-hours'
      ? lowerMedian(votes(holders, amountOf), holdersMin)
      : lowerMedian(votes(neighbours, amountOf), neighboursMin)
  if (name === undefined) return { ...use, amount: 0, cost: 0n }
  const paid = neighbours.filter(other => priceIn(other, name) > 0n)
  const usual = lowerMedian(votes(paid, other => priceIn(other, name)))
  return {
    ...use,
    amount: Number(amount),
    cost: costOf(name, amount, lowerMedian([priceIn(edge, name), usual])),
  }
}

/** Returns the uses with their costs by a price list. */
export function pricedUses(uses: readonly SiteUse[], prices: Prices): PaidUse[] {
  return uses.map(use => {
    const name = priceOf(use.unit)
    const price = name === undefined ? undefined : prices[name]
    const cost = name === undefined || price === undefined ? 0n : costOf(name, BigInt(use.amount), price)
    return { ...use, cost }
  })
}

/** The first uses that together cost `most` INXT wei; the last of them in part. */
function upTo(uses: readonly PaidUse[], most: bigint): PaidUse[] {
  let left = most
  return uses.map(use => {
    const cost = lowerMedian([use.cost, left])
    left -= cost
    return { ...use, cost }
  })
}

const sumOf = (uses: readonly PaidUse[]): bigint => uses.reduce((sum, { cost }) => sum + cost, 0n)

/** One use for each site and bonus. */
function bonusUses(uses: readonly PaidUse[], availablePeriods: number, services: number): PaidUse[] {
  const bySite = Map.groupBy(uses, ({ site }) => site)
  return [...bySite].flatMap(([site, own]) => {
    const bonuses = bonusesOn(sumOf(own), availablePeriods, services)
    return (['availability', 'services'] as const).map(name => ({
      site,
      payer: own[0]!.payer,
      service: bonusServices[name],
      unit: 'periods',
      amount: 1,
      cost: bonuses[name],
    }))
  })
}

/** Returns the earning as edges of earlier versions compute it. */
export function withoutBonus(earning: Earning): Earning {
  const names: readonly string[] = Object.values(bonusServices)
  const uses = earning.uses.filter(({ service }) => !names.includes(service))
  return { ...earning, uses, amount: sumOf(uses) }
}

export interface EarningTerms {
  readonly periodS: number
  /** EdgePayments.sol sets this limit, in INXT wei. */
  readonly unconfirmedMax: bigint
}

/**
 * The result computes the earnings of the period that begins at `start`; with `only`, those of the edge with this key.
 * `reportsOf` returns the reports of one period, one of each edge. The availability needs those of 27 periods before.
 */
export function createEarnings(
  { periodS, unconfirmedMax }: EarningTerms,
  reportsOf: (start: number) => readonly UsageReport[],
): (start: number, only?: string) => Earning[] {
  const available = new Map<number, ReadonlySet<string>>()
  const availableIn = (start: number): ReadonlySet<string> => {
    const known = available.get(start) ?? availableEdges(reportsOf(start), votingNetwork)
    available.set(start, known)
    return known
  }
  return (start, only) => {
    const periods = Array.from({ length: availabilityPeriods }, (_, i) => availableIn(start - i * periodS))
    const availablePeriods = (key: string): number => periods.filter(keys => keys.has(key)).length
    return earningsOf(reportsOf(start), unconfirmedMax, availablePeriods, only)
  }
}

/** The first second of the oldest period that earnings from `start` on depend on. */
export function historyStart(start: number, periodS: number): number {
  return start - (availabilityPeriods - 1) * periodS
}

/** `reports` are those of one period. Owners pay nothing to their own edges. */
export function earningsOf(
  reports: readonly UsageReport[],
  unconfirmedMax: bigint,
  availablePeriods: (peerKey: string) => number,
  only?: string,
): Earning[] {
  const all = reports.map(
    (report): Reporter => ({
      report,
      network: votingNetwork(report),
      prices: Object.fromEntries(Object.entries(report.prices).map(([name, wei]) => [name, BigInt(wei)])),
      amounts: new Map(report.uses.map(use => [useKey(use), BigInt(use.amount)])),
    }),
  )
  const paidEdges = only === undefined ? all : all.filter(({ report }) => report.peerKey === only)
  return paidEdges.flatMap(edge => {
    const { peerKey, owner, start, uses } = edge.report
    const neighbours = neighboursOf(edge, all)
    const isVerified = neighbours.some(({ report }) => report.verified.includes(peerKey))
    const paid = Map.groupBy(
      uses.filter(({ payer }) => payer !== owner),
      ({ payer }) => payer,
    )
    return [...paid].flatMap(([payer, own]): Earning[] => {
      const supported = isVerified ? own.map(use => confirmed(edge, use, neighbours, all)) : []
      const reported = pricedUses(own, edge.prices)
      const isConfirmed = sumOf(reported) > unconfirmedMax && sumOf(supported) > unconfirmedMax
      const services = new Set(supported.flatMap(({ cost, service }) => (cost > 0n ? service : [])))
      const served = isConfirmed ? supported : reported
      const earned = [...served, ...bonusUses(served, availablePeriods(peerKey), services.size)]
      const chosen = (isConfirmed ? earned : upTo(earned, unconfirmedMax)).filter(({ cost }) => cost > 0n)
      const amount = sumOf(chosen)
      return amount === 0n ? [] : [{ peerKey, payer, start, amount, isConfirmed, uses: chosen }]
    })
  })
}
