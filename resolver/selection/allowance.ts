// Spreads a monthly allowance of traffic over the month. An edge that is ahead of its pace counts as farther away.
//
// The penalty is bounded. So a full link outweighs it, and if all edges are ahead, visitors get the nearest again.

import type { EdgeLoad } from './edge-capacity.ts'

/** Shares of the allowance: what may be used on the first day, and what the rest of the month adds. */
const pace = { first: 0.2, later: 0.7 }
/** The lead at which the penalty exceeds every distance. */
export const leadMax = 0.05
const penaltyMsMax = 400
/** A limit and a slope that leave only the constant part of a price, which edges of any release understand. */
export const flat = { min: 0, max: 1e-6, penaltyMs: 1e-6 }

/** Returns the share of the allowance that is used too early. Months are those of the calendar, in UTC. */
export function leadOf(usedShare: number, date: Date): number {
  const [start, end] = [0, 1].map(i => Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + i))
  return usedShare - pace.first - (pace.later * (date.getTime() - start!)) / (end! - start!)
}

/** Adds the price for a lead, unless the edge needs its price against overload. */
export function withLead(state: EdgeLoad, lead: number, all: readonly EdgeLoad[]): EdgeLoad {
  const multiplierMs = penaltyMsMax * Math.min(1, lead / leadMax)
  const { price, traffic } = state
  // A bounded price moves nobody to an edge that has one too.
  if (price !== undefined && (traffic > price.max || all.every(one => one.price !== undefined))) return state
  return multiplierMs > (price?.multiplierMs ?? 0) ? { ...state, price: { ...flat, multiplierMs } } : state
}
