// The profile of the network, which `inxt network add SUFFIX` reads.

import { chainApi } from '../../base/api/chain.ts'
import type { Settings } from '../../config/all-settings.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'

/** A profile needs only a few edges, because they know the others. */
const edgesMax = 16

/** The edge's own endpoints stay out of it, because they may be private or contain a key. */
export function profileRoute(settings: Settings, { addresses, follower, builtIn }: ChainPart): Routes {
  return serve(chainApi.profile, () => ({
    version: 1,
    suffix: addresses.suffix,
    rpc: builtIn?.publicUrls ?? settings['chain.publicRpc'],
    addresses,
    edges: follower.registry
      .edges()
      .slice(0, edgesMax)
      .map(({ address, dnsPort, httpPort, httpsPort, overlayPort, peerKey }) => {
        return { address, dnsPort, httpPort, httpsPort, overlayPort, peerKey }
      }),
  }))
}
