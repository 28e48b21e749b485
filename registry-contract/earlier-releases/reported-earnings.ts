// What the contract of release 0.2.0 pays for a period, computed from the public reports of all edges. Approvers of
// both versions must arrive at the same amounts, so these rules cannot change.
//
// An edge gets the median of what its neighbours report, at its own price or theirs, whichever is lower. Stored bytes
// are compared with the other edges that store the site. Small amounts are paid on the edge's own word.

import { bonusesOn, type Charge, least, type PaidUse, total, upTo, weekPeriods } from '../payments/bills.ts'
import { prefixOf } from '../payments/choose-edges.ts'
import { costOf, priceOf, pricesFromJson } from '../payments/prices.ts'
import { type UsageReport, useKey } from '../payments/usage-report.ts'

export interface ReportedCharge extends Charge {
  readonly peerKey: string
  readonly address: string
}

export interface Reports {
  /** Start times of the periods that have reports. */
  readonly starts: readonly number[]
  /** Returns one report for each edge. */
  readonly of: (start: number) => readonly UsageReport[]
}

export interface VoucherRules {
  readonly periodS: number
  /** INXT wei per period that an account pays on an edge's unconfirmed report. */
  readonly unconfirmedMax: bigint
}

type ReportedUse = UsageReport['uses'][number]

/** Minimum number of IP prefixes that vote on an edge. */
const votesMin = 3
/** Minimum number of other IP prefixes that store a site. */
const holdersMin = 2
const servicesMax = 5

function reporterOf(report: UsageReport) {
  const amounts = new Map(report.uses.map(use => [useKey(use), BigInt(use.amount)]))
  return { report, prefix: prefixOf(report.address), prices: pricesFromJson(report.prices), amounts }
}

type Reporter = ReturnType<typeof reporterOf>

const prefixesOf = (edges: readonly Reporter[]): number => new Set(edges.map(({ prefix }) => prefix)).size

/** Returns the lower median. Each IP prefix has one vote, the mean of its edges. Missing votes are 0. */
function medianVote(edges: readonly Reporter[], read: (edge: Reporter) => bigint, countMin: number): bigint {
  const groups = [...Map.groupBy(edges, ({ prefix }) => prefix).values()]
  const votes = groups.map(group => total(group, read) / BigInt(group.length))
  while (votes.length < countMin) votes.push(0n)
  return votes.sort((a, b) => Number(a - b))[(votes.length - 1) >> 1]!
}

/** The release prices a use by its unit alone. */
const priceNameOf = ({ unit }: ReportedUse) => priceOf({ service: '', unit })

function ownWord({ prices }: Reporter, use: ReportedUse): PaidUse {
  const name = priceNameOf(use)
  return { ...use, cost: name === undefined ? 0n : costOf(name, BigInt(use.amount), prices[name] ?? 0n) }
}

function confirmed(edge: Reporter, use: ReportedUse, voters: Reporter[], others: Reporter[]): PaidUse {
  const name = priceNameOf(use)
  if (name === undefined) return { ...use, amount: 0, cost: 0n }
  const amountOf = ({ amounts }: Reporter): bigint => amounts.get(useKey(use)) ?? 0n
  const priceAt = ({ prices }: Reporter): bigint => prices[name] ?? 0n
  const amount =
    use.unit === 'byte-hours'
      ? medianVote(others.filter(amountOf), amountOf, holdersMin)
      : medianVote(voters, amountOf, votesMin)
  const price = least(priceAt(edge), medianVote(voters.filter(priceAt), priceAt, 1))
  return { ...use, amount: Number(amount), cost: costOf(name, amount, price) }
}

function chargesOf(
  edge: Reporter,
  all: readonly Reporter[],
  availablePeriods: number,
  unconfirmedMax: bigint,
): ReportedCharge[] {
  const { peerKey, owner, address, start, uses } = edge.report
  const others = all.filter(({ prefix }) => prefix !== edge.prefix)
  const near = others.filter(({ report }) => report.near.includes(peerKey))
  const voters = prefixesOf(near) < votesMin ? others : near
  const isVerified = voters.some(({ report }) => report.verified.includes(peerKey))
  const isSmall = (some: readonly PaidUse[]): boolean => total(some, ({ cost }) => cost) <= unconfirmedMax
  return [...Map.groupBy(uses, ({ payer }) => payer)].flatMap(([payer, own]) => {
    const supported = isVerified ? own.map(use => confirmed(edge, use, voters, others)) : []
    const reported = own.map(use => ownWord(edge, use))
    const isConfirmed = !isSmall(reported) && !isSmall(supported)
    const served = isConfirmed ? supported : reported
    const services = new Set(supported.flatMap(({ cost, service }) => (cost > 0n ? service : []))).size
    const earned = [...served, ...bonusesOn(served, availablePeriods, Math.min(services, servicesMax))]
    const paid = upTo(earned, isConfirmed ? total(earned, ({ cost }) => cost) : unconfirmedMax)
    const amount = total(paid, ({ cost }) => cost)
    if (amount === 0n || payer === owner) return []
    return { peerKey, address, payer, start, amount, uncovered: 0n, isConfirmed, uses: paid }
  })
}

/** Returns the keys of the edges that three other IP prefixes list in their reports of one period. */
export function availableEdges(reports: readonly UsageReport[]): Set<string> {
  const witnesses = new Map(reports.map(({ peerKey, address }) => [peerKey, new Set([prefixOf(address)])]))
  for (const { address, near, verified } of reports)
    for (const seen of [...near, ...verified]) witnesses.get(seen)?.add(prefixOf(address))
  return new Set([...witnesses].flatMap(([peerKey, { size }]) => (size > votesMin ? peerKey : [])))
}

/** Returns the charges from `from` on, of the edge `only` or of all. `reports` must begin a week earlier. */
export function reportedCharges(
  reports: Reports,
  { periodS, unconfirmedMax }: VoucherRules,
  from: number,
  only?: string,
): ReportedCharge[] {
  const available = new Map<number, ReadonlySet<string>>()
  const charges: ReportedCharge[] = []
  for (const start of reports.starts.toSorted((a, b) => a - b)) {
    const ofPeriod = reports.of(start)
    available.set(start, availableEdges(ofPeriod))
    if (start < from) continue
    const week = Array.from({ length: weekPeriods }, (_, i) => available.get(start - i * periodS))
    const all = ofPeriod.map(reporterOf)
    for (const edge of all) {
      const { peerKey } = edge.report
      if ((only ?? peerKey) === peerKey)
        charges.push(...chargesOf(edge, all, week.filter(keys => keys?.has(peerKey)).length, unconfirmedMax))
    }
  }
  return charges
}
