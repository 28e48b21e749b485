// The HTTP side of an edge: sites for browsers, blocks for other edges, uploads for publishers.
//
// Workers have the connections and serve the sites (daemon/workers/). The pipeline of this thread answers what they
// pass on, the encrypted channel, and the edge's own checks.

import { toHex } from '../../base/bytes.ts'
import { expandWildcards } from '../../base/io/wildcard-listeners.ts'
import { serverHost } from '../../base/text/server-host.ts'
import { addressesOf, listenAddresses } from '../../config/listen-addresses.ts'
import { publicPorts } from '../../config/public-ports.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import { createIngress } from '../../edge/ingress.ts'
import type { Answer } from '../../edge/semantics/message.ts'
import { createRuleCache, type ProtectedRootOf } from '../../edge/sites/rule-files.ts'
import { SiteVersions } from '../../edge/sites/site-versions.ts'
import { contentFor } from '../../services/content/content-for.ts'
import { dagsOver, limitedBlocks } from '../../services/content/gateway-dags.ts'
import { variantsFrom } from '../../services/content/open-compressed-variants.ts'
import type { ServiceContext } from '../../services/edge-context.ts'
import { protectedRootOf } from '../../services/secrets/guarded-files.ts'
import { countStorage } from '../../services/usage/storage-usage.ts'
import { shareAccessRates } from '../workers/access-rates.ts'
import { shareOrigins } from '../workers/origins.ts'
import { shareContent } from '../workers/share-content.ts'
import { receiveTraffic, shareSites } from '../workers/share-edge.ts'
import { edgeSetup } from '../workers/worker-setup.ts'
import { apiRoutes } from './api-routes.ts'
import { serveApiOverChannel } from './channel-api.ts'
import type { HttpSources } from './http-sources.ts'
import { httpsRedirectOf } from './https-redirect.ts'
import { openPorts } from './open-ports.ts'
import { openOrigins } from './origins.ts'
import { openSavedCache } from './saved-cache.ts'
import { servedSites } from './served-sites.ts'
import { openTeamDashboard } from './team-dashboard.ts'

/** Throws Fault `net/port-taken`. */
export async function openHttp(context: ServiceContext, sources: HttpSources): Promise<void> {
  const { network, content, certificates, services, privacy, workers } = sources.edge
  const { subdomains } = sources.sites
  const { settings, meter, log } = context
  const sites = servedSites(sources)
  const { group } = workers
  const cache = await openSavedCache(context, sources.edge.tenures, sites)
  const originState = shareOrigins(group, context, services, cache)
  const pull = openOrigins(context, sources.sites.origins, {
    openApplication: services.application,
    connectTunnel: services.connectTunnel,
    secretsOf: services.siteSecrets?.of,
    tenureOf: label => sources.edge.tenures.keyOf(label),
    otherEdges: services.proxy,
    shared: originState,
  })
  services.proxy?.resume(cache.saved)
  const stored = contentFor(context, content)
  const served = services.siteSecrets?.withGuardedFiles(stored) ?? stored
  const protectedRoot: ProtectedRootOf = (label, root) =>
    protectedRootOf(sources.edge.tenures.keyOf(label), root)
  const rules = createRuleCache(served, undefined, protectedRoot)
  // Load balancers and health checks may use the address where the edge listens.
  const ownHosts = [
    ...addressesOf(settings),
    ...expandWildcards(listenAddresses(settings)),
    serverHost(`0x${toHex(network.overlay.publicKey)}`, settings['edge.suffix']),
  ]
  const routes = apiRoutes(context, sources, {
    sites,
    stored,
    served,
    rules,
    pull,
    ownHosts,
    // Both are created below, and need these routes.
    answer: (request): Answer => ingress(request),
    collectUsage: (): Promise<unknown> => collectUsage(),
  })
  const versions = new SiteVersions(served)
  content.onDenyListChange(() => versions.clear())
  const confirmed = shareSites(context, sources, sites)
  const variants = variantsFrom(context)
  sources.sites.checkOrigins(rules, originState)
  const ingress = createIngress({
    accessRates: shareAccessRates(group, sources.sites.siteRules.limits.memory),
    suffixes: [settings['edge.suffix']],
    ownHosts,
    sites,
    pull,
    countryOf: sources.traffic.countryOfClient.awaited,
    httpsPort: publicPorts(settings).httpsPort,
    hasCertificate: async host => (await certificates?.find(host)) !== undefined,
    httpsRedirect: httpsRedirectOf(settings, host => certificates?.isTrusted(host) ?? false),
    hasPlainDomains: settings['certificates.authority'] === 'local',
    functions: services.functions,
    secretsOf: services.siteSecrets?.of,
    findTunnelled(host, client) {
      const answer = services.tunnels?.find(host, client)
      const site = answer && services.tunnels?.siteOf(host)
      if (site === undefined || !content.denied.hasName(site)) return answer
      return () => Promise.reject(deniedFault(host))
    },
    content: served,
    protectedRootOf: protectedRoot,
    versions,
    privacy,
    routes: privacy.guard(sources.edge.health.guard(confirmed(routes))),
    readWelcome: sources.api.readWelcome,
    findDashboard:
      sources.api.dashboard &&
      openTeamDashboard({
        peer: network.overlay.peer,
        channel: network.overlay.channel,
        isOn: () => certificates !== undefined && privacy.keys.isOn(),
        answer: sources.api.dashboard,
        onBug: err => log.error({ err }, 'a request to the dashboard failed because of a bug'),
      }),
    gateway: {
      dags: dagsOver(content.blocks.local),
      denied: (cid, path) => (content.denied.has(cid, path) ? 'legal' : undefined),
      limitedFor: request =>
        privacy.isUnlimited(request)
          ? undefined
          : limitedBlocks(content.blocks.local, cid => privacy.requireBlock(cid, request)),
      sign: sources.api.sign,
      ...(subdomains && { isServed: subdomains.isServed }),
    },
    meter,
    ...(certificates && { challenges: certificates.challengeText }),
    variants,
    hstsS: settings['site.hstsS'],
    edgeName: settings['edge.address'],
  })
  for (const part of [services.proxy, services.smokeTest]) part?.connect(ingress)
  serveApiOverChannel(
    network.overlay.channel,
    settings['edge.address'],
    ingress,
    log,
    peer => privacy.isTeam() && privacy.isUnlimited({ peer }),
  )
  countStorage(context, network, content.pinnedSites)
  const collectUsage = receiveTraffic(context, sources, sites, ingress, rules)
  shareContent(group, content, served, variants)
  for (const part of [
    services.siteSecrets,
    services.functions,
    services.application,
    services.requestLog,
    sources.traffic.countryOfClient,
  ])
    part?.share(group)
  workers.answerWith(sources.edge.gateway?.before(ingress) ?? ingress)
  group.handle(edgeSetup, () => ({
    ownHosts,
    hasApplications: services.application !== undefined,
  }))
  await openPorts(context, sources)
}
