// The edges that may have TLS keys. An edge needs them before DNS names it, and for its last visitors afterwards.

import type { PeerId } from '../../overlay/peer-id.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'

interface Options {
  readonly isPrivate: boolean
  /** Whether an edge has sent wrong data. */
  readonly isExcluded: (peer: PeerId) => boolean
  readonly now: () => number
}

/** The maximum of `edge.shutdownDelayMs`. */
const lastVisitorsMs = 600_000

/** A team trusts all its edges. Another operator's must be in DNS, or have left it lately. */
export function watchKeyHolders(network: Network, { isPrivate, isExcluded, now }: Options) {
  const visitedUntil = new Map<PeerId, number>()
  let live = network.liveEdges()
  network.onChange(() => {
    for (const { peer } of live) visitedUntil.set(peer, now() + lastVisitorsMs)
    live = network.liveEdges()
  })
  return (peer: PeerId): LiveEdge | undefined => {
    const mayBeUnlisted = isPrivate || (now() < (visitedUntil.get(peer) ?? 0) && !isExcluded(peer))
    return (mayBeUnlisted ? network.registered() : live).find(edge => edge.peer === peer)
  }
}
