// GET /inxt/load: what other edges need to share clients with this one. GET /inxt/why: the explanation of a DNS
// answer.

import { edgeApi } from '../../base/api/edge.ts'
import { peerApi } from '../../base/api/peers.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { EdgeContext } from '../edge-context.ts'
import { type LiveEdge, withPeer } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import { explainAnswer, type WhyOptions } from '../selection/explain-answer.ts'
import type { EdgeSelector } from '../selection/select-edges.ts'

export function selectionRoutes(
  { settings }: EdgeContext,
  { liveEdges: serving, members, follower, withdrawals }: Network,
  clients: EdgeSelector,
  answering: Pick<WhyOptions, 'respond' | 'admittedTo' | 'reputationOf'>,
): Routes {
  const registered = (): LiveEdge[] => follower.registry.edges().map(withPeer)
  const suffix = settings['edge.suffix']
  const sources = { ...answering, suffix, clients, serving, members, registered, withdrawals }
  return {
    ...serve(peerApi.load, () => clients.loads.answer()),
    ...serve(edgeApi.why, ({ query, client }) => explainAnswer(sources, query.name, query.client ?? client)),
  }
}
