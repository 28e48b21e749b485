// Tells `inxt edge leave` and `inxt network remove` which zones would lose records or keys with this edge.

import { listedMax, peerApi } from '../../base/api/peers.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { BaseHost } from '../host.ts'
import type { LogExchange } from './log-exchange.ts'

export function unsharedZonesRoute({ peers, isPrivateNetwork }: BaseHost, exchange: LogExchange): Routes {
  return serve(peerApi.unsharedZones, async () => {
    // On an open network, any owner could keep an edge from leaving. A removed edge can no longer ask the others.
    const isToCheck = isPrivateNetwork && peers.registered().some(({ peer }) => peer === peers.self)
    const domains = isToCheck ? await exchange.unshared() : []
    return { count: domains.length, domains: domains.slice(0, listedMax) }
  })
}
