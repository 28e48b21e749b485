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
  const lastLive = new Map<PeerId, { readonly edge: LiveEdge; readonly until: number }>()
  let live = network.liveEdges()
  network.onChange(() => {
    for (const edge of live) lastLive.set(edge.peer, { edge, until: now() + lastVisitorsMs })
    live = network.liveEdges()
  })
  return (peer: PeerId): LiveEdge | undefined => {
    const listed = (isPrivate ? network.registered() : live).find(edge => edge.peer === peer)
    const { edge, until = 0 } = lastLive.get(peer) ?? {}
    if (listed !== undefined || now() >= until || isExcluded(peer)) return listed
    // Owners admit edges by address, and anybody can register any address. Only the former one was proved.
    return network.registered().some(one => one.peer === peer && one.address === edge!.address)
      ? edge
      : undefined
  }
}
