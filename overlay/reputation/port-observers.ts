// Who probes whom regularly, and how the closed ports in `trust/` records count.
//
// Each edge is observed by its three successors in the order of peer ids, so the work of an edge does not grow with
// the network. Observers only raise the alarm: a larger jury decides (overlay/health/verdicts.ts).

import type { PeerId } from '../peer-id.ts'

const observersMax = 3

/** Ports that clients need. Each has a bit in a report. */
export const checkedPorts = ['DNS', 'HTTP', 'HTTPS'] as const
export type CheckedPort = (typeof checkedPorts)[number]

export function bitsOf(closed: readonly CheckedPort[]): number {
  return closed.reduce((sum, port) => sum + 2 ** checkedPorts.indexOf(port), 0)
}

export function closedPortsIn(bits: number): CheckedPort[] {
  return checkedPorts.filter((_, i) => (bits & (2 ** i)) !== 0)
}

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

export interface Report {
  readonly publisher: PeerId
  readonly closed: readonly CheckedPort[]
}

/** The ports that a majority of the observers of an edge cannot reach. */
export function closedPorts(observers: readonly PeerId[], reports: readonly Report[]): CheckedPort[] {
  const valid = reports.filter(({ publisher }) => observers.includes(publisher))
  const needed = Math.floor(observers.length / 2) + 1
  return checkedPorts.filter(port => valid.filter(({ closed }) => closed.includes(port)).length >= needed)
}
