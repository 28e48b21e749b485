// Chooses the edges of an open network that the parent zone should name (docs/open-networks/founding.md).

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { serverName } from '../../base/text/server-host.ts'
import { oldestDistinct } from '../../registry-contract/payments/choose-edges.ts'
import { serversMax } from '../checks/delegation.ts'

export interface Candidate extends Omit<RegisteredEdge, 'operatorKey' | 'httpsPort'> {
  /** IPv4 address. */
  readonly address: string
  /** Rises with the time of registration. */
  readonly entry: number
  /** Whether the entry is at least `longServingMs` old. */
  readonly isLongServing: boolean
}

export const longServingMs = 14 * 86_400_000
/** The two that RFC 1034 §4.1 requires, and a spare. */
export const serversWanted = 3

/**
 * Returns edges of `working`, oldest first. Anybody can register many edges at once, so a new entry gets a place only
 * if fewer than `serversWanted` others are left.
 */
export function chooseNameServers(
  working: readonly Candidate[],
  isDelegated: (edge: Candidate) => boolean,
): Candidate[] {
  // A host name has 32 bits of the key, so a later entry can copy it.
  const byHost = Map.groupBy(working.toSorted(byAge), ({ peerKey }) => serverName(peerKey))
  const all = [...byHost.values()].map(([oldest]) => oldest!)
  const longServing = all.filter(({ isLongServing }) => isLongServing)
  const chosen = oldestDistinct(longServing, serversMax)
  const fill = (edges: readonly Candidate[], count: number): void => {
    for (const edge of edges)
      if (chosen.length < count && !chosen.some(({ address }) => address === edge.address)) chosen.push(edge)
  }
  fill(longServing, serversWanted)
  fill(all.filter(isDelegated), serversMax)
  fill(oldestDistinct(all, serversWanted, chosen), serversWanted)
  fill(all, serversWanted)
  return chosen.sort(byAge)
}

export const byAge = (a: Candidate, b: Candidate): number => a.entry - b.entry
