// Turns what edges found in their probes into one verdict on each edge: would a visitor get the current page there?
//
// A fault counts if a majority of the edge's jury has seen it. The jury is all other live edges, or fifteen of them by
// the daily draw. A silent juror counts in favour of the edge (docs/design/reputation.md).

import * as v from 'valibot'
import type { Infer } from '../../base/schema.ts'
import { type Draw, drawOrder } from '../daily-draw.ts'
import type { PeerId } from '../peer-id.ts'
import { checkedPorts } from '../reputation/port-observers.ts'

const jurorsMax = 15
export const failingSitesMax = 256

const ports = v.pipe(v.array(v.picklist(checkedPorts)), v.maxLength(checkedPorts.length))

export const faultsSchema = v.object({
  /** Ports that accept no connection. */
  closed: ports,
  /** Ports that accept connections, and then answer with an error or not at all. */
  failing: ports,
  isSlow: v.boolean(),
  /** Labels of the sites that fail or are stale at this edge. */
  sites: v.pipe(v.array(v.pipe(v.string(), v.maxLength(63))), v.maxLength(failingSitesMax)),
})
export type Faults = Infer<typeof faultsSchema>

export const noFaults: Faults = { closed: [], failing: [], isSlow: false, sites: [] }

export const failsVisitors = ({ closed, failing }: Pick<Faults, 'closed' | 'failing'>): boolean =>
  closed.length + failing.length > 0

/** Whether the faults may only show that the process has stopped. A proxy in front of it still accepts connections. */
export const looksStopped = ({ closed, failing }: Pick<Faults, 'closed' | 'failing'>): boolean =>
  closed.includes('DNS') && [...closed, ...failing].includes('HTTP')

export const hasFaults = (faults: Faults): boolean =>
  failsVisitors(faults) || faults.isSlow || faults.sites.length > 0

/** The key of an edge that is newer than the draw has no effect on its jury. */
export function juryOf(peer: PeerId, edges: readonly PeerId[], draw: Draw): readonly PeerId[] {
  const others = edges.filter(edge => edge !== peer)
  if (others.length <= jurorsMax) return others
  const purpose = `jury/${draw.entrants.has(peer) ? peer : 'new'}`
  return drawOrder(draw, purpose, others, jurorsMax).slice(0, jurorsMax)
}

/** Returns the faults that most jurors report. `votes` has one entry for each juror. */
export function verdictOf(votes: readonly Faults[]): Faults {
  const agreed = <T>(listOf: (vote: Faults) => readonly T[]): T[] => {
    const all = votes.flatMap(vote => [...new Set(listOf(vote))])
    const groups = [...Map.groupBy(all, item => item)]
    return groups.flatMap(([item, { length }]) => (2 * length > votes.length ? [item] : [])).sort()
  }
  const closed = agreed(vote => vote.closed)
  return {
    closed,
    failing: agreed(vote => [...vote.closed, ...vote.failing]).filter(port => !closed.includes(port)),
    isSlow: 2 * votes.filter(({ isSlow }) => isSlow).length > votes.length,
    sites: agreed(vote => vote.sites),
  }
}
