// Finds the sites whose data this edge cannot reach although gossip works, as behind a firewall that passes only UDP.
// The other edges see nothing wrong, so this edge must withdraw from these sites itself.

import { mapConcurrently } from '../../../base/concurrency/map-concurrently.ts'
import { withoutFault } from '../../../base/fault.ts'
import type { Clock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Overlay } from '../../../overlay/overlay.ts'
import type { EdgeContext } from '../../edge-context.ts'
import { heardPeers, isMostlyAt, type StoreReplicas } from '../isolation.ts'

const roundMs = 5000
const parallelMax = 16

/** Returns a function that returns their labels. A replica that gossip has lost does not count. */
export function watchUnreachedStores(
  { log, stack }: Pick<EdgeContext, 'log' | 'stack'>,
  overlay: Overlay,
  stores: () => readonly StoreReplicas[],
  clock?: Pick<Clock, 'after'>,
): () => string[] {
  let unreached: readonly { readonly peer: string }[] = []
  const round = async (): Promise<void> => {
    const heard = heardPeers(overlay)
    const replicas = heard.intersection(new Set(heard.size > 0 ? stores().flatMap(one => one.members) : []))
    // An open connection proves the route, also a relayed one, so a healthy network sends nothing.
    const results = await mapConcurrently(replicas, parallelMax, peer =>
      overlay.channel.verify(peer).then(() => true, withoutFault),
    )
    unreached = [...replicas].flatMap((peer, i) => (results[i] ? [] : { peer }))
  }
  stack.defer(
    startInterval(roundMs, round, err => log.error({ err }, 'checking the routes to replicas failed'), clock),
  )
  return () => {
    if (unreached.length === 0) return []
    const heard = heardPeers(overlay)
    const edges = unreached.filter(({ peer }) => heard.has(peer))
    return [...new Set(stores().flatMap(store => (isMostlyAt(store, edges) ? store.label : [])))]
  }
}
