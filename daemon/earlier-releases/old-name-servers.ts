// Finds out whether edges of release 0.5.0 or earlier remain. They deny the name servers below the suffix, so commands
// print hosts below the domain instead, and the zone of a claim must name the same.

import { edgeApi } from '../../base/api/edge.ts'
import { hasFeature } from '../../base/api/features.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { BaseHost } from '../../services/host.ts'

const askedMax = 16
const timeoutMs = 3000
const keptMs = 60_000

export function createOldEdgeCheck({ peers, clock }: BaseHost): () => Promise<boolean> {
  let last: { readonly at: number; readonly result: Promise<boolean> } | undefined
  const ask = async (): Promise<boolean> => {
    const others = peers.live().filter(({ peer }) => peer !== peers.self)
    const statuses = await Promise.all(
      others
        .slice(0, askedMax)
        .map(edge => callEdge(edge, edgeApi.status, { timeoutMs }).catch(withoutFault)),
    )
    return statuses.some(status => status !== undefined && !hasFeature(status, 'shared-name-servers'))
  }
  return () => {
    if (last === undefined || clock.now() - last.at > keptMs) last = { at: clock.now(), result: ask() }
    return last.result
  }
}
