// The edges of each site in the order of their rank. Ranking takes a hash for each edge, so the result is kept.

import { boundedCache } from '../../../base/cache-bound.ts'
import { rendezvous } from '../../../base/rendezvous-hash.ts'
import type { Host } from '../../../services/host.ts'
import { isFormerSpace, labelOfSpace } from '../../../services/key-value/value-spaces.ts'
import type { SiteEdges } from './leader/store-context.ts'

/** A zone or a term can end without an event. */
const validMs = 1000
const sitesMax = 10_000

export function createSiteEdges({ sites, peers, tenures, clock }: Host): (space: string) => SiteEdges {
  const known = boundedCache<string, SiteEdges & { readonly ids: string; untilAt: number; version: number }>(
    sitesMax,
  )
  let version = 0
  peers.onChange(() => version++)
  sites.onZoneReplaced(() => version++)
  return space => {
    const before = known.get(space)
    if (before?.version === version && clock.now() < before.untilAt) return before
    const label = labelOfSpace(space)
    const all = isFormerSpace(tenures, space) ? [] : sites.registeredEdgesOf(label).map(({ peer }) => peer)
    const ids = `${all}`
    const admitted = before?.ids === ids ? before.admitted : rendezvous(label, all, all.length)
    const alive = new Set(peers.members().map(({ peer }) => peer))
    const edges = { ids, admitted, live: admitted.filter(peer => alive.has(peer)) }
    known.set(space, { ...edges, version, untilAt: clock.now() + validMs })
    return edges
  }
}
