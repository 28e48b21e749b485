// The HTTP side of an edge: sites for browsers, blocks for other edges, uploads for publishers.
//
// Reader threads have the connections and serve the sites (daemon/readers/). The pipeline of this thread answers what
// they pass on, the encrypted channel, and the edge's own checks.

import { join } from 'node:path'
import type { HoldersResponse, RecordsResponse } from '../../base/api/edge.ts'
import { publisherApi } from '../../base/api/publisher.ts'
import { toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { expandWildcards, listenOnAll } from '../../base/io/wildcard-listeners.ts'
import { serverHost } from '../../base/text/server-host.ts'
import { addressesOf, listenAddresses } from '../../config/listen-addresses.ts'
import { publicPorts } from '../../config/public-ports.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import { inviteEdges } from '../../content/replication/replicate-upload.ts'
import type { Sites } from '../../edge/dependencies.ts'
import { createIngress } from '../../edge/ingress.ts'
import type { Answer } from '../../edge/semantics/message.ts'
import { SiteVersions } from '../../edge/sites/site-versions.ts'
import { combineRoutes } from '../../services/combine-services.ts'
import { contentFor } from '../content/content.ts'
import type { EdgeContext, ServiceContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import { createPortCheck } from '../reachability/io/port-check-route.ts'
import { shareAccessRates } from '../readers/access-rates.ts'
import { shareOrigins } from '../readers/origins.ts'
import { edgeSetup } from '../readers/reader-setup.ts'
import { shareContent } from '../readers/share-content.ts'
import { receiveTraffic, shareSites } from '../readers/share-edge.ts'
import { countStorage } from '../usage/storage-usage.ts'
import { httpAddresses, webServerLimits } from './behind-web-server.ts'
import { serveApiOverChannel } from './channel-api.ts'
import { createRoutes } from './edge-api.ts'
import { dagsOver, limitedBlocks } from './gateway-dags.ts'
import { HttpListeners } from './http-listeners.ts'
import type { HttpSources } from './http-sources.ts'
import { variantsFrom } from './open-compressed-variants.ts'
import { openOrigins } from './origins.ts'
import { pinnedRoute } from './pinned-route.ts'
import { probeRoute } from './probe-route.ts'
import { createRegistryRoutes } from './registry-routes.ts'
import { openSavedCache } from './saved-cache.ts'
import { openTeamDashboard } from './team-dashboard.ts'
import type { UploadsOptions } from './upload-routes.ts'

/** Throws Fault `net/port-taken`. */
export async function openHttp(context: ServiceContext, sources: HttpSources): Promise<void> {
  const { network, content, certificates, subdomains, services, privacy, readers } = sources
  const { settings, meter, log } = context
  const sites = sitesOf(network, sources)
  const { group } = readers
  const cache = await openSavedCache(context, sources.tenures, sites)
  const originState = shareOrigins(group, context, services, cache)
  const pull = openOrigins(context, sources.origins, {
    openApplication: services.application,
    connectTunnel: services.connectTunnel,
    secretsOf: services.functions?.secretsOf,
    tenureOf: label => sources.tenures.keyOf(label),
    otherEdges: services.proxy,
    shared: originState,
  })
  services.proxy?.resume(cache.saved)
  const stored = contentFor(context, content)
  const isStored = (root: string): boolean => content.pinnedSites.isComplete(parseCid(root))
  const ownRoutes = createRoutes({
    visits: {
      suffix: settings['edge.suffix'],
      hasLocalSecret: sources.hasLocalSecret,
      sites,
      storedSites: () =>
        [...network.follower.registry.names()].flatMap(name => {
          const root = network.rootOf(name)
          return root !== undefined && isStored(root) ? name.label : []
        }),
      isStored,
      files: stored,
    },
    pull,
    status: sources.status,
    seesDetails: request => !sources.isPrivateNetwork || sources.hasLocalSecret(request),
    isStranger: caller => privacy.keys.isStranger(caller),
    viewOf: caller => privacy.keys.viewOf(caller),
    isInView: (view, root) => privacy.isInView(view, root),
    onStoreFull() {
      if (content.store.usage().bytesMax >= settings['store.bytesMax']) meter.count('store.full')
    },
    usage: context.usage,
    collectUsage: (): Promise<unknown> => collectUsage(),
    trafficDetails: context.trafficDetails,
    functionLog: (site, after) => sources.logs.read(sources.tenures.keyOf(site), after),
    holders: cid => holdersAnswer(network, cid),
    isPublic: root => privacy.isPublic(root),
    records: key => recordsAnswer(network, key),
    access: sources.access,
    rights: privacy.content,
    preview: sources.preview,
    isDenied: (name, root) => content.denied.hasName(name) || content.denied.has(root),
    ...content,
    certificate: async (host, question) => {
      if (certificates !== undefined) return certificates.sealedFor(host, question)
      throw new Fault('certificate/refused', 'this edge does not order certificates')
    },
    invite: inviterOf(context, network),
    siteBytesMax: settings['content.siteBytesMax'],
    uploadTtlMs: settings['content.uploadTtlMs'],
    now: Date.now,
    steadyNow: realClock.now,
  })
  const registryRoutes = createRegistryRoutes({
    registry: network.follower.registry,
    changeBlocks: sources.changeBlocks,
    now: realClock.now,
    file: join(context.folder, 'registry.bin'),
  })
  // Load balancers and health checks may use the address where the edge listens.
  const ownHosts = [
    ...addressesOf(settings),
    ...expandWildcards(listenAddresses(settings)),
    serverHost(`0x${toHex(network.overlay.publicKey)}`, settings['edge.suffix']),
  ]
  const routes = combineRoutes({
    'pinned TLS': pinnedRoute(
      network.overlay.key,
      [...ownHosts, settings['edge.suffix']],
      (request): Answer => ingress(request),
      log,
    ),
    'the edge': ownRoutes,
    'the registry': registryRoutes,
    'the port check': createPortCheck(),
    probes: probeRoute(sites, stored, content),
    ...sources.routes,
    'a service': services.routes,
  })
  const served = services.functions?.withGuardedFiles?.(stored) ?? stored
  const versions = new SiteVersions(served)
  content.onDenyListChange(() => versions.clear())
  const confirmed = shareSites(context, sources, sites)
  const variants = variantsFrom(context)
  sources.checkOrigins(stored, originState)
  const ingress = createIngress({
    accessRates: shareAccessRates(group, sources.siteRules.limits.memory),
    suffixes: [settings['edge.suffix']],
    ownHosts,
    sites,
    pull,
    countryOf: sources.countryOfClient.awaited,
    httpsPort: publicPorts(settings).httpsPort,
    hasCertificate: async host => (await certificates?.find(host)) !== undefined,
    hasPlainDomains: settings['certificates.authority'] === 'local',
    functions: services.functions,
    findTunnelled(host, client) {
      const answer = services.tunnels?.find(host, client)
      const site = answer && services.tunnels?.siteOf(host)
      if (site === undefined || !content.denied.hasName(site)) return answer
      return () => Promise.reject(deniedFault(host))
    },
    content: served,
    versions,
    privacy,
    routes: privacy.guard(sources.health.guard(confirmed(routes))),
    findDashboard:
      sources.dashboard &&
      openTeamDashboard({
        peer: network.overlay.peer,
        channel: network.overlay.channel,
        isOn: () => certificates !== undefined && privacy.keys.isOn(),
        answer: sources.dashboard,
        onBug: err => log.error({ err }, 'a request to the dashboard failed because of a bug'),
      }),
    gateway: {
      dags: dagsOver(content.blocks.local),
      denied: (cid, path) => (content.denied.has(cid, path) ? 'legal' : undefined),
      limitedFor: request =>
        privacy.isUnlimited(request)
          ? undefined
          : limitedBlocks(content.blocks.local, cid => privacy.requireBlock(cid, request)),
      sign: sources.sign,
      ...(subdomains && { isServed: subdomains.isServed }),
    },
    meter,
    ...(certificates && { challenges: certificates.challengeText }),
    variants,
    hstsS: settings['site.hstsS'],
    edgeName: settings['edge.address'],
  })
  services.proxy?.connect(ingress)
  serveApiOverChannel(
    network.overlay.channel,
    settings['edge.address'],
    ingress,
    log,
    peer => privacy.isTeam() && privacy.isUnlimited({ peer }),
  )
  countStorage(context, network, content.pinnedSites)
  const collectUsage = receiveTraffic(context, sources, sites, ingress)
  shareContent(group, content, served, variants)
  for (const part of [services.functions, services.application, services.requestLog, sources.countryOfClient])
    part?.share(group)
  readers.answerWith(sources.gateway?.before(ingress) ?? ingress)
  group.handle(edgeSetup, () => ({
    ownHosts,
    hasFunctions: services.functions !== undefined,
    hasApplications: services.application !== undefined,
  }))
  await listen(context, sources)
}

async function listen(context: EdgeContext, sources: HttpSources): Promise<void> {
  const { certificates, gateway, onRoundTrip, health, readers, services } = sources
  const { settings, stack } = context
  // The threads end after the listeners and the background work of functions, and before the parts that they use.
  stack.use(readers)
  stack.defer(() => services.functions?.drain())
  const listeners = new HttpListeners(context, options =>
    readers.serve({
      ...options,
      limits: { ...options.limits, cookielessHost: settings['edge.suffix'] },
      identity: sources.network.overlay.key,
    }),
  )
  context.onReload(() => listeners.applySettings())
  const secure = certificates && {
    certificates: gateway?.beside(certificates) ?? certificates,
    onHandshake: onRoundTrip,
  }
  const openPort = async (port: number, tls?: typeof secure): Promise<void> => {
    const limits = webServerLimits(settings, tls !== undefined)
    const open = async (address: string) => void (await listeners.open({ address, port }, tls, limits))
    stack.use(await listenOnAll(httpAddresses(settings), open, context.log, { bindsWildcards: true }))
  }
  await openPort(settings['http.port'])
  if (secure !== undefined && settings['http.tlsPort'] !== 0) await openPort(settings['http.tlsPort'], secure)
  if (secure !== undefined && settings['http.behind'] === 'caddy') {
    const { serveCertificatesToCaddy } = await import('./caddy-certificates.ts')
    await serveCertificatesToCaddy(context, secure.certificates)
  }
  await listeners.openHttp3(isRunning => health.setHttp3(isRunning))
}

function sitesOf(
  network: Network,
  { domains, payments, content, otherVersions, siteRules, mirrors }: HttpSources,
): Required<Sites> {
  return {
    labelOfDomain: host => domains.labelOf(host) ?? mirrors?.table.labelOf(host),
    isStale: () => !network.standing.isCurrent,
    pending: label => siteRules.pending() ?? content.versions.pending(label),
    rulesOf: label => siteRules.of(label),
    earlierRoots: (label, root) => otherVersions.kept.earlierRoots(label, root),
    isIsolated: (label, root) => otherVersions.kept.isIsolated(label, root),
    keepsFiles: otherVersions.keepsFiles,
    mayRun: (label, root) => otherVersions.kept.mayRun(label, root),
    async findVersion(hostLabel) {
      const site = await otherVersions.find(hostLabel)
      const name = site && network.name(site.label)
      return name === undefined || payments.refusesReaders(name) ? undefined : site
    },
    refusesPath: (label, root, segments) => content.denied.refusesRequest(label, root, segments),
    find(label) {
      const copy = mirrors?.table.sites.get(label)
      if (copy !== undefined)
        return content.denied.sites().has(label) ? 'denied' : { root: copy.root, sequence: 0 }
      const name = network.name(label)
      if (name === undefined) return 'unknown'
      if (content.denied.sites().has(label)) return 'denied'
      const site = content.versions.find(label)
      if (site === undefined) return 'empty'
      return payments.refusesReaders(name) ? 'unpaid' : site
    },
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
