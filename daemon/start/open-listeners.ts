// The last step before an edge registers: opens its DNS and HTTP ports, and maps them on the router.

import { toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { memoize, memoizePair } from '../../base/memoize.ts'
import type { HttpWorkers } from '../../edge/io/workers/http-workers.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Overlay } from '../../overlay/overlay.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'
import type { EdgeContext, ServiceContext } from '../../services/edge-context.ts'
import { healthApi } from '../../services/health/api/health.ts'
import { openStatusSecret } from '../../services/monitoring/status-secret.ts'
import { createBlockSigner, type SignBlock } from '../../services/reputation/block-signer.ts'
import { openVisitorKey } from '../../services/usage/io/visitor-key.ts'
import type { Dashboard } from '../admin/admin.ts'
import { openReverseConnections } from '../content/open-reverse-connections.ts'
import { type Dns, openDns } from '../dns/dns.ts'
import type { EdgeGateway } from '../gateway/edge-gateway.ts'
import { checkOrigins } from '../health/check-origins.ts'
import { openHttp } from '../http/http.ts'
import type { HttpSources } from '../http/http-sources.ts'
import { openWelcome } from '../http/welcome.ts'
import { openPortMapping } from '../io/port-mapping.ts'
import type { EarlyServices } from './open-early-services.ts'
import type { NamingParts } from './open-naming.ts'
import type { Reports } from './open-reports.ts'
import type { SiteServices } from './open-site-services.ts'
import { partRoutes, type RouteNeeds } from './part-routes.ts'

interface Needs extends RouteNeeds {
  readonly early: Pick<
    EarlyServices,
    'admission' | 'discovery' | 'payments' | 'siteRules' | 'checks' | 'trust'
  >
  readonly naming: Omit<NamingParts, 'labelOf' | 'ownerZones'>
  readonly reports: Reports
  readonly sites: SiteServices
  readonly workers: HttpWorkers
  readonly dashboard: Dashboard | undefined
}

export async function openListeners(context: ServiceContext, parts: Needs): Promise<void> {
  const { core, early, naming, reports, sites } = parts
  const { chain, network, content, clients } = core
  const { domains, partners } = naming
  const { services } = sites
  const siteOf = (host: string) =>
    domains.labelOf(host) ?? services.tunnels?.siteOf(host) ?? partners?.hosting.table.labelOf(host)
  const gateway =
    context.settings['gateway.domain'] === ''
      ? undefined
      : await (await import('../gateway/edge-gateway.ts')).openEdgeGateway(context, content, siteOf)
  const ownZones = gateway ? memoize(naming.zones, others => withZones(others, gateway.zones)) : naming.zones
  const zones = partners ? withCopies(partners.hosting.table.zones, ownZones) : ownZones
  // DNS opens first, so that it answers until the last HTTP response has ended.
  const dns = await openDns(context, {
    network,
    clients,
    admission: early.admission,
    discovery: early.discovery.dns,
    names: naming.names,
    domains,
    domainZones: naming.domainZones,
    zones,
    content,
    stores: services.storeReplicas!,
    mayBeTestRestore: sites.host.mayBeTestRestore,
    isPrivateNetwork: Boolean(chain.builtIn),
  })
  await openHttp(context, await httpSources(context, parts, dns, gateway))
  await dns.listen()
  gateway?.start()
  const isMapped = await openPortMapping(context)
  openReverseConnections(
    context,
    network,
    content,
    () => isMapped && !reports.reachability.own().includes('HTTP'),
  )
}

async function httpSources(
  context: ServiceContext,
  parts: Needs,
  dns: Dns,
  gateway: EdgeGateway | undefined,
): Promise<HttpSources> {
  const { core, early, naming, reports, sites } = parts
  const { chain, network, content } = core
  const { domains } = naming
  const { host, services } = sites
  const hasLocalSecret = await openStatusSecret(context)
  const hashVisitor = await openVisitorKey(host)
  let origins: ReturnType<typeof checkOrigins>
  const originRoutes = serve(healthApi.tryOrigins, async request => {
    if (hasLocalSecret(request)) return { failing: await origins.tryAll() }
    throw new Fault('access/denied', 'only a command on the server of this edge may check its origins')
  })
  return {
    edge: {
      network,
      content,
      services,
      workers: parts.workers,
      health: core.health,
      privacy: naming.privacy,
      tenures: sites.tenures,
      certificates: naming.certificates,
      gateway,
    },
    sites: {
      domains,
      mirrors: naming.partners?.hosting,
      subdomains: naming.subdomains,
      otherVersions: naming.otherVersions,
      payments: early.payments,
      siteRules: early.siteRules,
      origins: sites.origins,
      checkOrigins(rules, state) {
        const originParts = {
          rules,
          state,
          services,
          domains,
          versions: content.versions,
          trust: early.trust,
        }
        origins = checkOrigins(host, early.checks, originParts)
        core.targets.updateWith(origins.update)
      },
    },
    api: {
      isPrivateNetwork: Boolean(chain.builtIn),
      access: core.access,
      status: reports.status,
      hasLocalSecret,
      changeBlocks: chain.changeBlocks,
      preview: naming.previews?.add,
      logs: host.sites.logs,
      geography: core.clients,
      allowance: core.allowance,
      routes: { ...partRoutes(context, parts, dns), origins: originRoutes },
      sign: signerFor(context, chain, network.overlay),
      dashboard: parts.dashboard?.forTeam,
      readWelcome: chain.builtIn ? undefined : openWelcome(context.settings, chain, host.clock),
    },
    traffic: {
      countryOfClient: sites.countryOfClient,
      hashVisitor,
      siteOfHost: host.sites.labelOf,
      watch: reports.watch,
      reachability: reports.reachability,
      onRoundTrip: core.clients.rttMeasured,
    },
  }
}

function signerFor(context: EdgeContext, chain: ChainPart, { publicKey }: Overlay): SignBlock {
  const { registry } = chain.follower
  const ownerOf = (key: string) => registry.edges().find(({ peerKey }) => peerKey === key)?.owner
  return createBlockSigner(context, chain, `0x${toHex(publicKey)}`, ownerOf)
}

/** A team may add a domain with the apex of one of the operator's `own` zones, which then takes precedence. */
function withZones(others: readonly Zone[], own: readonly Zone[]): Zone[] {
  return [...others.filter(({ apex }) => !own.some(zone => zone.apex === apex)), ...own]
}

/** Adds the copies of partners' zones. The result returns the same array until a zone changes. */
function withCopies(copies: () => readonly Zone[], own: () => readonly Zone[]): () => readonly Zone[] {
  return memoizePair(copies, own, (held, zones) => (held.length === 0 ? zones : withZones(held, zones)))
}
