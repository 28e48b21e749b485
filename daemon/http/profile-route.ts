// The profile of the network, which `inxt network add SUFFIX` reads.

import { chainApi } from '../../base/api/chain.ts'
import { memoize } from '../../base/memoize.ts'
import type { Settings } from '../../config/all-settings.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'
import type { Network } from '../../services/live-network.ts'

/** A profile needs only a few edges, because they know the others. */
const edgesMax = 16

/** The edge's own endpoints stay out of it, because they may be private or contain a key. */
export function profileRoute(
  settings: Settings,
  { addresses, builtIn, renewals }: ChainPart,
  network: Pick<Network, 'members' | 'registered'>,
): Routes {
  // Live edges come first, because a new edge copies the registry from the first few.
  const edges = memoize(network.registered, all => {
    if (renewals === undefined) return all
    const members = new Set(network.members().map(({ peer }) => peer))
    const others = all.filter(edge => !members.has(edge.peer) && !renewals.isLapsed(edge))
    return [...all.filter(({ peer }) => members.has(peer)), ...others]
  })
  return serve(chainApi.profile, () => ({
    version: 1,
    suffix: addresses.suffix,
    rpc: builtIn?.publicUrls ?? settings['chain.publicRpc'],
    addresses,
    edges: edges()
      .slice(0, edgesMax)
      .map(({ address, dnsPort, httpPort, httpsPort, overlayPort, peerKey }) => {
        return { address, dnsPort, httpPort, httpsPort, overlayPort, peerKey }
      }),
  }))
}
