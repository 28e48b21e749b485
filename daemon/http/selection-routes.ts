// GET /inxt/load: what other edges need to share clients with this one. GET /inxt/why: the explanation of a DNS
// answer. GET /inxt/dns: the answer itself.

import { edgeApi } from '../../base/api/edge.ts'
import { peerApi } from '../../base/api/peers.ts'
import { transportApi } from '../../base/api/transport.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Respond } from '../../resolver/authoritative/responder.ts'
import { queryFor } from '../../resolver/io/dns-client.ts'
import { encodeMessage } from '../../resolver/wire/message.ts'
import type { KeyCheck } from '../../services/access/key-check.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { Network } from '../../services/live-network.ts'
import { namesFrom } from '../../services/names/standing-text.ts'
import type { Reputation } from '../../services/reputation/reputation.ts'
import type { Admission } from '../../services/selection/admitted-edges.ts'
import { explainAnswer } from '../../services/selection/explain-answer.ts'
import type { EdgeSelector } from '../../services/selection/select-edges.ts'
import type { Reachability } from '../reachability/io/check-other-edges.ts'

interface Parts {
  readonly network: Network
  readonly clients: EdgeSelector
  readonly reputation: Reputation
  readonly reachability: Pick<Reachability, 'failingPath'>
  readonly keys: Pick<KeyCheck, 'isUnauthenticated' | 'viewOf'>
}

export function selectionRoutes(
  { settings }: EdgeContext,
  { network, clients, reputation, reachability, keys }: Parts,
  { named, awaitPolicy }: Admission,
  respond: Respond,
): Routes {
  const sources = {
    ...network,
    suffix: settings['edge.suffix'],
    respond,
    clients,
    serving: network.readyEdges,
    namedFor: (label: string) => named.of(label),
    reputationOf: reputation.of,
    faultsOf: reputation.faultsOf,
  }
  return {
    ...serve(peerApi.load, () => clients.loads.answer()),
    ...serve(transportApi.dns, ({ query, client }) => {
      const packet = respond(encodeMessage(queryFor(query)), { address: client, port: 53 }, 'tcp')
      return { message: Buffer.from(packet ?? []).toString('base64url') }
    }),
    ...serve(edgeApi.why, async request => {
      const { query, client } = request
      const label = query.name.split('.')[0]!
      await awaitPolicy(label)
      const answer = explainAnswer(sources, query.name, query.client ?? client, query.country)
      // The path may be behind a password.
      const path = reachability.failingPath(label)
      const maySee = async (): Promise<boolean> =>
        !(await keys.isUnauthenticated(request)) && ((await keys.viewOf(request))?.sites.has(label) ?? true)
      return {
        ...answer,
        namesFrom: namesFrom(settings, network.standing),
        failingPath: path !== undefined && (await maySee()) ? path : undefined,
      }
    }),
  }
}
