// Who probes whom regularly.
//
// Each edge is observed by its three successors in the order of peer ids, so the work of an edge does not grow with
// the network. Observers only raise the alarm: a larger jury decides (overlay/health/verdicts.ts).

import type { PeerId } from '../peer-id.ts'

const observersMax = 3

/** Ports that clients need. */
export const checkedPorts = ['DNS', 'HTTP', 'HTTPS'] as const
export type CheckedPort = (typeof checkedPorts)[number]

export interface Ring {
  /** Returns the edges that `peer` observes. */
  observedBy(peer: PeerId): readonly PeerId[]
  observersOf(peer: PeerId): readonly PeerId[]
}

export function createRing(peers: readonly PeerId[]): Ring {
  const sorted = peers.toSorted()
  const positions = new Map(sorted.map((peer, i) => [peer, i]))
  const count = Math.min(observersMax, Math.max(0, sorted.length - 1))
  const beside = (peer: PeerId, direction: 1 | -1): PeerId[] => {
    const at = positions.get(peer)
    if (at === undefined) return []
    const steps = Array.from({ length: count }, (_, i) => at + direction * (i + 1))
    return steps.map(step => sorted[(step + sorted.length) % sorted.length]!)
  }
  return { observersOf: peer => beside(peer, 1), observedBy: peer => beside(peer, -1) }
}
