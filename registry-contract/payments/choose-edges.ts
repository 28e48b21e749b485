// The owner's side of payments: which edges may bill an account, and which of them stand out.

import { networkOf } from '../../base/ip-address.ts'
import { type Prices, priceNames } from './prices.ts'

export interface Candidate {
  /** Entries of the EdgeRegistry are numbered in the order of their registration. */
  readonly entry: number
  readonly owner: string
  readonly address: string
  /** A free edge has no prices, and neither has one that does not answer. */
  readonly prices: Prices
  /** Other edges give this score from 0 to 1. It is 0 for an edge that fails their audits. */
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

/**
 * Returns the oldest edges with prices that meet the policy, one for each owner and IP prefix. Age is the one property
 * that an attacker cannot buy at the last moment.
 */
export function chooseEdges<Edge extends Candidate>(
  candidates: readonly Edge[],
  { count, scoreMin, pricesMax }: EdgePolicy,
): Edge[] {
  const taken = new Set<string>()
  const chosen: Edge[] = []
  for (const edge of candidates.toSorted((a, b) => a.entry - b.entry)) {
    const { owner, address, prices, score } = edge
    // All edges of a devnet are on loopback addresses.
    const network = address.startsWith('127.') ? address : networkOf(address, 24)
    const isCheap = priceNames.every(name => (prices[name] ?? 0n) <= (pricesMax[name] ?? prices[name] ?? 0n))
    const isFit = Object.keys(prices).length > 0 && isCheap && score >= scoreMin
    if (!isFit || taken.has(owner) || taken.has(network) || chosen.length === count) continue
    taken.add(owner).add(network)
    chosen.push(edge)
  }
  return chosen
}

/** A production network has four periods a day. A devnet has more of them, and the same caps. */
export const periodsPerDay = 4n

/** The caps of all edges add up to the daily maximum, so no edge can take what another one has earned. */
export function defaultCap(dailyMax: bigint, edges: number): bigint {
  return dailyMax / periodsPerDay / BigInt(edges)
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
