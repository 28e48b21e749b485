// Connects the edge's own API (edge-api.ts) to the running parts, and combines it with the routes of all others.

import { join } from 'node:path'
import type { HoldersResponse, RecordsResponse } from '../../base/api/edge.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { inviteEdges } from '../../content/replication/replicate-upload.ts'
import type { Content, Routes, Sites } from '../../edge/dependencies.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import type { RuleCache } from '../../edge/sites/rule-files.ts'
import { viewOfKeys } from '../../services/access/caller-view.ts'
import { combineRoutes } from '../../services/combine-services.ts'
import type { EdgeContext, ServiceContext } from '../../services/edge-context.ts'
import type { LiveEdge } from '../../services/live-edges.ts'
import type { Network } from '../../services/live-network.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import type { UploadsOptions } from '../../services/publish/upload-routes.ts'
import { createPortCheck } from '../../services/reachability/io/port-check-route.ts'
import { createRoutes, type RoutesOptions } from './edge-api.ts'
import type { HttpSources } from './http-sources.ts'
import { pinnedRoute } from './pinned-route.ts'
import { probeRoute } from './probe-route.ts'
import { createRegistryRoutes } from './registry-routes.ts'

interface Pipeline extends Pick<RoutesOptions, 'pull'> {
  readonly collectUsage: () => Promise<unknown>
  readonly sites: Required<Sites>
  /** The files of sites, without the guards of functions. */
  readonly stored: Content
  /** Also has the protected files, under the `filesRoot` of `rules`. */
  readonly served: Content
  readonly rules: RuleCache
  readonly ownHosts: readonly string[]
  /** Answers the requests that arrive over pinned TLS. */
  readonly answer: Handler
}

/** Throws if two parts add the same route. */
export function apiRoutes(
  context: ServiceContext,
  sources: Pick<HttpSources, 'edge' | 'api'>,
  pipeline: Pipeline,
): Routes {
  const { settings, folder, log } = context
  const { network, content, services } = sources.edge
  const ownRoutes = createRoutes(routesOptions(context, sources, pipeline))
  const registryRoutes = createRegistryRoutes({
    registry: network.follower.registry,
    lapsed: network.renewals?.lapsed,
    changeBlocks: sources.api.changeBlocks,
    team: network.team,
    now: realClock.now,
    file: join(folder, 'registry.bin'),
  })
  const pinnedHosts = [...pipeline.ownHosts, settings['edge.suffix']]
  return combineRoutes({
    'pinned TLS': pinnedRoute(network.overlay.key, pinnedHosts, pipeline.answer, log),
    'the edge': ownRoutes,
    'the registry': registryRoutes,
    'the port check': createPortCheck(),
    probes: probeRoute(pipeline.sites, pipeline.stored, content),
    ...sources.api.routes,
    'a service': services.routes,
  })
}

function routesOptions(
  context: ServiceContext,
  { edge, api }: Pick<HttpSources, 'edge' | 'api'>,
  { sites, served, rules, pull, collectUsage }: Pipeline,
): RoutesOptions {
  const { settings, meter } = context
  const { network, content, privacy } = edge
  const isStored = (root: string): boolean => content.pinnedSites.isComplete(parseCid(root))
  return {
    visits: {
      suffix: settings['edge.suffix'],
      hasLocalSecret: api.hasLocalSecret,
      sites,
      storedSites: () =>
        [...network.follower.registry.names()].flatMap(name => {
          const root = network.rootOf(name)
          return root !== undefined && isStored(root) ? name.label : []
        }),
      isStored,
      files: served,
      rules,
    },
    pull,
    status: api.status,
    seesDetails: request => !api.isPrivateNetwork || api.hasLocalSecret(request),
    isUnauthenticated: caller => privacy.keys.isUnauthenticated(caller),
    viewOf: caller => privacy.keys.viewOf(caller),
    isInView: (view, root) => privacy.isInView(view, root),
    onStoreFull() {
      if (content.store.usage().bytesMax >= settings['store.bytesMax']) meter.count('store.full')
    },
    usage: context.usage,
    collectUsage,
    trafficDetails: context.trafficDetails,
    geography: api.geography,
    linkFor(account, days) {
      const seesAll = api.isPrivateNetwork && viewOfKeys(network.team(), [account], () => []) === undefined
      return seesAll ? api.allowance.sent(days, Date.now()) : undefined
    },
    functionLog: (site, after) => api.logs.read(edge.tenures.keyOf(site), after),
    holders: cid => holdersAnswer(network, cid),
    isPublic: root => privacy.isPublic(root),
    records: key => recordsAnswer(network, key),
    access: api.access,
    rights: privacy.content,
    preview: api.preview,
    isDenied: (name, root) => content.denied.hasName(name) || content.denied.has(root),
    ...content,
    invite: inviterOf(context, network),
    siteBytesMax: settings['content.siteBytesMax'],
    storeBytesMax: settings['store.bytesMax'],
    uploadTtlMs: settings['content.uploadTtlMs'],
    now: Date.now,
    steadyNow: realClock.now,
  }
}

async function holdersAnswer(network: Network, cid: string): Promise<HoldersResponse['holders']> {
  return (await network.providers(cid)).map(({ peer, address }) => ({ peer, address }))
}

async function recordsAnswer({ overlay }: Network, key: string): Promise<RecordsResponse['records']> {
  return (await overlay.records.get(key)).map(({ publisher, sequence, expiresAt, value }) => ({
    publisher,
    sequence,
    expiresAt,
    value: Buffer.from(value).toString('base64url'),
  }))
}

const invitationTimeoutMs = 2000

/** Asks other edges to store an uploaded root too. The owner's grant authorizes that. */
function inviterOf({ settings, log }: EdgeContext, network: Network): UploadsOptions['invite'] {
  const options = {
    self: network.overlay.peer,
    replicas: settings['content.replicas'],
    live: network.liveEdges,
    responsible: network.responsibleEdges,
    providers: network.providers,
    rootOfName(label: string) {
      const name = network.name(label)
      return name && network.rootOf(name)
    },
    async ask(edge: LiveEdge, authorization: string) {
      await callEdge(edge, publisherApi.hold, { authorization, timeoutMs: invitationTimeoutMs })
    },
    pause: (ms: number) => new Promise<void>(resolve => realClock.after(ms, resolve)),
    onRefused: ({ address }: LiveEdge, error: unknown) =>
      log.warn({ edge: address, what: String(error) }, 'an edge refused to store content'),
  }
  return (upload, authorization) => void inviteEdges(options, upload, authorization)
}
