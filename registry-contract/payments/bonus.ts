// What edges earn beside the price of their service: for constant availability, and for several services at once.
//
// Owners pay it as a share of what they pay the edge anyway, so nobody gains by paying their own edges. Others decide
// both shares: an edge is available in a period if edges on three other networks list it in their reports, and a
// service counts only with a use that its neighbours support, and only for the owner whose sites have this use.

import type { UsageReport } from './usage-report.ts'

/** Periods that count for the availability: a week with periods of 6 hours. */
export const availabilityPeriods = 28
/** Number of other networks that must have seen the edge. */
const witnessesMin = 3

/** Ten thousandths of what an owner pays the edge. */
const availabilityBips = 1000n
/** Each service after the first adds this bonus. */
const serviceBips = 250n
const servicesMax = 5

export interface Bonuses {
  readonly availability: bigint
  readonly services: bigint
}

/** Keys of edges that enough others saw throughout a period. `networkOf` groups edges that have one vote. */
export function availableEdges(
  reports: readonly UsageReport[],
  networkOf: (report: UsageReport) => string,
): ReadonlySet<string> {
  const networks = new Map(reports.map(report => [report.peerKey, networkOf(report)]))
  const witnesses = new Map<string, Set<string>>()
  for (const { peerKey, near, verified } of reports) {
    const network = networks.get(peerKey)!
    for (const seen of [...near, ...verified]) {
      // An edge that has not reported itself earns nothing in this period.
      if (!networks.has(seen) || networks.get(seen) === network) continue
      const known = witnesses.get(seen)
      if (known === undefined) witnesses.set(seen, new Set([network]))
      else known.add(network)
    }
  }
  return new Set([...witnesses].flatMap(([key, { size }]) => (size < witnessesMin ? [] : [key])))
}

/**
 * Returns what is added to a payment of `paid` INXT wei. `availablePeriods` counts within the last
 * `availabilityPeriods`.
 */
export function bonusesOn(paid: bigint, availablePeriods: number, services: number): Bonuses {
  const further = BigInt(Math.max(0, Math.min(servicesMax, services) - 1))
  return {
    availability:
      (paid * availabilityBips * BigInt(availablePeriods)) / (10_000n * BigInt(availabilityPeriods)),
    services: (paid * serviceBips * further) / 10_000n,
  }
}
