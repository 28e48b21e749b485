// The owner's side of payments: which edges may bill an account, and which of them stand out.

import { networkOf } from '../../base/ip-address.ts'
import { least, total } from './bills.ts'
import { type Prices, priceNames } from './prices.ts'

export interface Candidate {
  /** Entries of the EdgeRegistry are numbered in the order of their registration. */
  readonly entry: number
  readonly owner: string
  readonly address: string
  /** Empty for an edge that is free or does not answer. */
  readonly prices: Prices
  /** Score from other edges, 0 to 1; 0 for an edge that fails their audits. */
  readonly score: number
}

export interface EdgePolicy {
  readonly count: number
  readonly scoreMin: number
  /** Prices that are left out have no limit. */
  readonly pricesMax: Prices
}

/** An edge that nobody knows has a score of 0.6. */
export const defaultPolicy: EdgePolicy = { count: 20, scoreMin: 0.5, pricesMax: {} }

/** One machine can run many edges in one IP prefix. All edges of a devnet are on loopback addresses. */
const prefixOf = (address: string): string => (address.startsWith('127.') ? address : networkOf(address, 24))

/**
 * Returns the oldest edges, one for each owner and IP prefix. Age is the one property that an attacker cannot buy at
 * the last moment. The `kept` edges count towards `count`, and are not returned.
 */
export function oldestDistinct<Edge extends Pick<Candidate, 'entry' | 'owner' | 'address'>>(
  edges: readonly Edge[],
  count: number,
  kept: readonly Pick<Candidate, 'owner' | 'address'>[] = [],
): Edge[] {
  const taken = new Set(kept.flatMap(({ owner, address }) => [owner, prefixOf(address)]))
  const chosen: Edge[] = []
  for (const edge of edges.toSorted((a, b) => a.entry - b.entry)) {
    const prefix = prefixOf(edge.address)
    if (taken.has(edge.owner) || taken.has(prefix) || kept.length + chosen.length >= count) continue
    taken.add(edge.owner).add(prefix)
    chosen.push(edge)
  }
  return chosen
}

/** Applies `oldestDistinct` to the edges with prices that meet the policy. */
export function chooseEdges<Edge extends Candidate>(
  candidates: readonly Edge[],
  { count, scoreMin, pricesMax }: EdgePolicy,
  kept: readonly Pick<Candidate, 'owner' | 'address'>[] = [],
): Edge[] {
  const isFit = ({ prices, score }: Edge): boolean => {
    const isCheap = priceNames.every(name => (prices[name] ?? 0n) <= (pricesMax[name] ?? prices[name] ?? 0n))
    return Object.keys(prices).length > 0 && isCheap && score >= scoreMin
  }
  return oldestDistinct(candidates.filter(isFit), count, kept)
}

/** As in production. A devnet has more periods, but the same caps. */
export const periodsPerDay = 4n

/** The caps of all edges add up to the daily maximum, so no edge can take what another one has earned. */
export function defaultCap(dailyMax: bigint, edges: number): bigint {
  return dailyMax / periodsPerDay / BigInt(edges)
}

/**
 * Adds edges to the caps. They join the edges with the most common cap, and all of these share what the other caps
 * leave of the daily maximum. No cap rises, and nothing changes without a new edge.
 */
export function withEdges(
  caps: ReadonlyMap<number, bigint>,
  entries: readonly number[],
  dailyMax: bigint,
): Map<number, bigint> {
  const added = entries.filter(entry => !caps.has(entry))
  if (added.length === 0) return new Map(caps)
  const [common = []] = [...Map.groupBy(caps, ([, cap]) => cap).values()].sort((a, b) => b.length - a.length)
  const others = total([...caps], ([, cap]) => cap) - total(common, ([, cap]) => cap)
  const sharing = [...common.map(([entry]) => entry), ...added]
  const share = defaultCap(dailyMax - periodsPerDay * others, sharing.length)
  const usual = common[0]?.[1] ?? share
  const cap = share > 0n ? least(share, usual) : usual
  return new Map([...caps, ...sharing.map(entry => [entry, cap] as const)])
}

export const outlierFactor = 5
/** With fewer other edges, there is nothing to compare. */
const comparedMin = 2

/** Returns the median of the other edges with traffic, if `amounts[index]` is more than `factor` times as large. */
export function usualBeside(amounts: readonly bigint[], index: number, factor: number): bigint | undefined {
  const others = amounts.filter((amount, i) => i !== index && amount > 0n).sort((a, b) => Number(a - b))
  const median = others[(others.length - 1) >> 1]
  return others.length >= comparedMin && amounts[index]! > median! * BigInt(factor) ? median : undefined
}
