// The HTTP side of an edge: sites for browsers, blocks for other edges, uploads for publishers.

import { join } from 'node:path'
import type { EdgeStatus, HoldersResponse, RecordsResponse } from '../../base/api/edge.ts'
import { publisherApi } from '../../base/api/publisher.ts'
import { toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import { inviteEdges } from '../../content/replication/replicate-upload.ts'
import type { Routes, Sites } from '../../edge/dependencies.ts'
import type { GatewayOptions } from '../../edge/gateway/dags.ts'
import { createIngress } from '../../edge/ingress.ts'
import type { OriginRules } from '../../edge/io/origin/origin-rules.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { SiteVersions } from '../../edge/sites/site-versions.ts'
import type { ChangeBlocks } from '../../registry-contract/io/change-blocks.ts'
import { serverHost } from '../../resolver/zone/edge-name-servers.ts'
import { combineRoutes } from '../../services/combine-services.ts'
import type { Service } from '../../services/host.ts'
import type { PaymentPart } from '../../services/payments/payments.ts'
import type { SiteLogs } from '../../services/site-logs.ts'
import type { Tenures } from '../../services/tenures.ts'
import type { CertificatePart } from '../certificates/certificates.ts'
import type { SiteAccess } from '../chain/site-access.ts'
import { type ContentPart, contentFor } from '../content/content.ts'
import type { VersionsPart } from '../content/open-kept-versions.ts'
import { addressesOf, type EdgeContext, listenAddresses, type ServiceContext } from '../edge-context.ts'
import type { EdgeGateway } from '../gateway/edge-gateway.ts'
import { isForReaders } from '../health/failing-sites.ts'
import type { Health } from '../health/health.ts'
import type { Watch } from '../health/watch.ts'
import { httpThreads } from '../io/http-threads.ts'
import { expandWildcards } from '../io/wildcard-listeners.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import type { TeamPrivacy } from '../privacy/team-privacy.ts'
import type { Reachability } from '../reachability/io/check-other-edges.ts'
import { createPortCheck } from '../reachability/io/port-check-route.ts'
import type { CountryOf } from '../usage/io/country-database.ts'
import { countStorage } from '../usage/storage-usage.ts'
import { TrafficDetails } from '../usage/traffic-details.ts'
import { countTraffic, siteOfHost } from '../usage/traffic-usage.ts'
import { countCountries } from '../usage/visitor-countries.ts'
import { serveApiOverChannel } from './channel-api.ts'
import { createRoutes } from './edge-api.ts'
import { dagsOver, limitedBlocks } from './gateway-dags.ts'
import { HttpListeners } from './http-listeners.ts'
import { variantsFrom } from './open-compressed-variants.ts'
import { openOrigins } from './origins.ts'
import { probeRoute } from './probe-route.ts'
import { withLimitLog } from './refused-requests-log.ts'
import { createRegistryRoutes } from './registry-routes.ts'
import type { CidSubdomains } from './roots-with-subdomain.ts'
import { createSiteTable } from './served-sites.ts'
import type { UploadsOptions } from './upload-routes.ts'

export interface HttpSources {
  readonly network: Network
  readonly access: SiteAccess
  readonly content: ContentPart
  readonly privacy: TeamPrivacy
  readonly health: Pick<Health, 'guard' | 'setHttp3'>
  readonly watch: Pick<Watch, 'onAnswers'>
  readonly reachability: Pick<Reachability, 'connect'>
  readonly changeBlocks: ChangeBlocks
  readonly status: () => EdgeStatus
  readonly seesDetails: (client: string) => boolean
  /** The site that a domain is bound to. */
  readonly labelOf: (host: string) => string | undefined
  /** Calls `action` when a domain is bound to another site. */
  readonly onDomainsChange: (action: () => void) => void
  /** Content that is served under a host for each CID. Undefined turns that off. */
  readonly subdomains: CidSubdomains | undefined
  readonly preview: UploadsOptions['preview']
  readonly otherVersions: VersionsPart
  readonly countryOfClient: CountryOf
  /** Undefined turns HTTPS off. */
  readonly certificates: CertificatePart | undefined
  /** It serves the sites of ENS and IPFS at the hosts that are not those of the network. */
  readonly gateway: EdgeGateway | undefined
  /** Signs blocks for other edges. */
  readonly sign: GatewayOptions['sign'] & {}
  readonly services: Service
  readonly logs: SiteLogs
  readonly tenures: Tenures
  readonly origins: OriginRules
  /** Further routes of the edge's own interface, by the name of their part. */
  readonly routes: Readonly<Record<string, Routes | undefined>>
  readonly payments: PaymentPart
  /** Called with each measured round trip to a client. */
  readonly onRoundTrip: (client: string, rttMs: number) => void
}

/** Throws Fault `net/port-taken`. */
export async function openHttp(context: ServiceContext, sources: HttpSources): Promise<void> {
  const { network, content, certificates, subdomains, services, privacy } = sources
  const { settings, meter, log } = context
  const sites = sitesOf(network, sources)
  const ownRoutes = createRoutes({
    status: sources.status,
    seesDetails: sources.seesDetails,
    onStoreFull() {
      if (content.store.usage().bytesMax >= settings['store.bytesMax']) meter.count('store.full')
    },
    usage: context.usage,
    trafficDetails: context.trafficDetails,
    functionLog: (site, after) => sources.logs.read(sources.tenures.keyOf(site), after),
    holders: cid => holdersAnswer(network, cid),
    isPublic: root => privacy.isPublic(root),
    records: key => recordsAnswer(network, key),
    access: sources.access,
    preview: sources.preview,
    isDenied: (name, root) => content.denied.hasName(name) || content.denied.has(root),
    ...content,
    certificate: async (host, question) => {
      if (certificates !== undefined) return certificates.sealedFor(host, question)
      throw new Fault('certificate/refused', 'this edge orders no certificates')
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
  const stored = contentFor(context, content)
  const routes = combineRoutes({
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
  const ingress = createIngress({
    suffixes: [settings['edge.suffix']],
    // Load balancers and health checks may use the address where the edge listens.
    ownHosts: [
      ...addressesOf(settings),
      ...expandWildcards(listenAddresses(settings)),
      serverHost(`0x${toHex(network.overlay.publicKey)}`, settings['edge.suffix']),
    ],
    sites,
    pull: openOrigins(context, sources.origins, {
      openApplication: services.application,
      secretsOf: services.functions?.secretsOf,
      tenureOf: label => sources.tenures.keyOf(label),
      otherEdges: services.proxy,
    }),
    requestLog: services.proxy?.requestLog,
    countryOf: sources.countryOfClient.awaited,
    httpsPort: settings['http.tlsPort'],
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
    routes: privacy.guard(sources.health.guard(routes)),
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
    variants: variantsFrom(context),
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
  const onResponse = trafficCount(context, sites, sources, ingress)
  const common = {
    ingress: sources.gateway?.before(ingress) ?? ingress,
    log,
    meter: withLimitLog(meter, log),
    onResponse,
    edgeName: settings['edge.address'],
  }
  const { serve, changed } = httpThreads(settings, common)
  network.onChange(changed)
  content.onDenyListChange(changed)
  sources.onDomainsChange(changed)
  sources.payments.onChange(changed)
  await listen(context, sources, serve)
}

async function listen(
  context: EdgeContext,
  { certificates, gateway, onRoundTrip, health }: HttpSources,
  serve: ReturnType<typeof httpThreads>['serve'],
): Promise<void> {
  const { settings } = context
  const listeners = new HttpListeners(context, serve)
  context.onReload(() => listeners.applySettings())
  const secure = certificates && {
    certificates: gateway?.beside(certificates) ?? certificates,
    onHandshake: onRoundTrip,
  }
  for (const address of listenAddresses(settings)) {
    await listeners.open({ address, port: settings['http.port'] })
    if (secure === undefined || settings['http.tlsPort'] === 0) continue
    await listeners.open({ address, port: settings['http.tlsPort'] }, secure)
  }
  await listeners.openHttp3(isRunning => health.setHttp3(isRunning))
}

function sitesOf(network: Network, { labelOf: bound, payments, content, otherVersions }: HttpSources): Sites {
  return {
    ...(bound && { labelOfDomain: bound }),
    isStale: () => !network.standing.isCurrent,
    pending: label => content.versions.pending(label),
    earlierRoots: (label, root) => otherVersions.kept.earlierRoots(label, root),
    keepsFiles: otherVersions.keepsFiles,
    mayRun: (label, root) => otherVersions.kept.mayRun(label, root),
    async findVersion(hostLabel) {
      const site = await otherVersions.find(hostLabel)
      const name = site && network.name(site.label)
      return name === undefined || payments.refusesReaders(name) ? undefined : site
    },
    refusesPath: (label, root, segments) => content.denied.refusesRequest(label, root, segments),
    find: createSiteTable({
      name: label => network.name(label),
      versions: content.versions,
      isDenied: label => content.denied.sites().has(label),
      isUnpaid: payments.refusesReaders,
      onChange(action) {
        network.onChange(action)
        content.onDenyListChange(action)
        payments.onChange(action)
      },
      now: Date.now,
    }),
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

function trafficCount(
  { settings, usage, trafficDetails }: ServiceContext,
  sites: Sites,
  { countryOfClient: countryOf, watch, reachability, services }: HttpSources,
  ingress: Handler,
): ReturnType<typeof countTraffic> {
  const siteOfService = (host: string) => services.tunnels?.siteOf(host)
  const siteOf = (host: string) => siteOfHost(host, settings['edge.suffix'], sites, siteOfService)
  const countries = countCountries(usage, countryOf, Date.now, realRandom)
  const startPages = reachability.connect(ingress)
  const onAnswers: Watch['onAnswers'] = (site, requests, errors, host) => {
    watch.onAnswers(site, requests, errors, host)
    if (isForReaders(host, settings['edge.suffix'])) startPages.add(site, requests, errors)
  }
  return countTraffic(usage, siteOf, countries, new TrafficDetails(trafficDetails, Date.now), onAnswers)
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
