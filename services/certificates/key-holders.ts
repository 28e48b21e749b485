// The edges that may have TLS keys: those that DNS names, and those that have visitors just before or after that.

import type { PeerId } from '../../overlay/peer-id.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'

/** The maximum of `edge.shutdownDelayMs`. */
const stoppingMs = 600_000

/** Only an edge that served until it announced its stop counts, so an excluded one gains nothing by announcing it. */
export function watchKeyHolders(network: Network, isPrivate: boolean, now: () => number) {
  const { overlay, withdrawals } = network
  const stoppingUntil = new Map<PeerId, number>()
  let live = network.liveEdges()
  network.onChange(() => {
    const before = live
    live = network.liveEdges()
    const departed = new Set([
      ...overlay.departed(),
      ...(overlay.self().status === 'left' ? [overlay.peer] : []),
    ])
    for (const peer of stoppingUntil.keys()) if (!departed.has(peer)) stoppingUntil.delete(peer)
    for (const { peer } of before) if (departed.has(peer)) stoppingUntil.set(peer, now() + stoppingMs)
  })
  return (peer: PeerId): LiveEdge | undefined => {
    const isStarting = isPrivate && withdrawals.of(peer)?.lacksZones
    const isStopping = now() < (stoppingUntil.get(peer) ?? 0)
    const edges = isStopping ? network.registered() : isStarting ? network.members() : network.liveEdges()
    return edges.find(edge => edge.peer === peer)
  }
}
