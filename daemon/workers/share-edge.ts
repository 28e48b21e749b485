// Gives the workers of an edge its hosts and decisions, and takes their traffic.

import { edgeApi } from '../../base/api/edge.ts'
import { realClock } from '../../base/io/clock.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { memoize } from '../../base/memoize.ts'
import type { Route, Routes, Sites } from '../../edge/dependencies.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import type { RuleCache } from '../../edge/sites/rule-files.ts'
import { collectMeters, type ServiceContext } from '../../services/edge-context.ts'
import { isForVisitors } from '../../services/monitoring/failing-sites.ts'
import { MirrorTable } from '../../services/partners/mirror-table.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { TrafficDetails } from '../../services/usage/traffic-details.ts'
import { storeTraffic } from '../../services/usage/traffic-usage.ts'
import { countCountries } from '../../services/usage/visitor-countries.ts'
import type { HttpSources } from '../http/http-sources.ts'
import { receiveAnswers } from './real-answers.ts'
import { SharedHosts } from './share-hosts.ts'
import { shareTraffic } from './traffic.ts'
import { shareDecisions } from './version-decisions.ts'

/** Returns a function that makes routes answer only when every thread has the state that they report. */
export function shareSites(
  context: ServiceContext,
  sources: Pick<HttpSources, 'edge' | 'sites'>,
  sites: Required<Sites>,
): (routes: Routes) => Routes {
  const { network, content, privacy, services, tenures, certificates } = sources.edge
  const { domains, subdomains, mirrors, otherVersions, siteRules, payments } = sources.sites
  const { group } = sources.edge.workers
  const { registry } = network.follower
  const hosts = new SharedHosts(group, {
    sites,
    *labels() {
      for (const { label } of registry.names()) yield label
      yield* mirrors?.table.sites.keys() ?? []
    },
    termOf: label => ({
      tenure: tenures.keyOf(label),
      expiresAt: MirrorTable.isMirrored(label)
        ? Number.MAX_SAFE_INTEGER
        : (network.name(label)?.expiresAt ?? 0),
    }),
    domains() {
      const all = domains.sitesByDomain()
      for (const [domain, byHost] of mirrors?.table.domains ?? [])
        if (!all.has(domain)) all.set(domain, { label: undefined, byHost })
      return all
    },
    facts: () => ({
      isTeam: privacy.isTeam(),
      isStale: sites.isStale(),
      tunnelHosts: services.tunnels?.hosts() ?? [],
    }),
    edgeAddresses: memoize(network.liveEdges, edges =>
      edges.flatMap(({ address, ipv6 }) => (ipv6 ? [address, ipv6] : address)),
    ),
    clock: realClock,
  })
  context.stack.use(hosts)
  const revoke = shareDecisions(group, {
    ...sites,
    isServed: root => subdomains?.isServed(root) === true,
    accessTo: (hostLabel, tokens, request) => privacy.accessTo(hostLabel, tokens, request),
    hasTrustedCertificate: host => certificates?.isTrusted(host) ?? false,
    hasCertificate: async host => (await certificates?.find(host)) !== undefined,
    challenges: async (host, token) => certificates?.challengeText(host, token),
  })
  otherVersions.onNote(revoke)
  // All other subscribers of an event must have run before the sites are read.
  const afterEvent = (publish: () => void): void =>
    queueMicrotask(() => {
      revoke()
      publish()
    })
  network.onChain(({ labels }) => afterEvent(() => hosts.namesChanged(labels)))
  network.onChange(() => afterEvent(() => hosts.networkChanged()))
  content.onDenyListChange(() => afterEvent(() => hosts.refresh()))
  siteRules.onChange(labels => afterEvent(() => hosts.refresh(labels)))
  payments.onChange(() => afterEvent(() => hosts.refresh()))
  domains.onLabelsChange(() => afterEvent(() => hosts.domainsChanged()))
  mirrors?.table.onSites(labels =>
    afterEvent(() => {
      hosts.namesChanged(labels)
      hosts.domainsChanged()
    }),
  )
  const withCounts: readonly string[] = [edgeApi.status.path, publisherApi.logs.path]
  let confirmedHeight: number | undefined
  const confirmed = ({ definition, answer }: Route): Route => ({
    definition,
    async answer(request) {
      if (withCounts.includes(definition.path)) await collectMeters(context)
      const result = await answer(request)
      const { name } = request.params
      // Rights in a team change with a block, but their event comes only at the end of the follower's round.
      const height = registry.head()?.number
      if (height !== confirmedHeight) revoke()
      confirmedHeight = height
      hosts.refresh(name === undefined ? [] : [name])
      await group.settled()
      return result
    },
  })
  return routes => Object.fromEntries(Object.entries(routes).map(([key, route]) => [key, confirmed(route)]))
}

/** The returned function resolves when the stores of usage have all that the threads have counted. */
export function receiveTraffic(
  context: ServiceContext,
  sources: Pick<HttpSources, 'edge' | 'sites' | 'traffic'>,
  sites: Sites,
  ingress: Handler,
  rules: RuleCache,
): () => Promise<unknown> {
  const { settings, usage, trafficDetails } = context
  const { services, tenures, workers } = sources.edge
  const { countryOfClient, hashVisitor, siteOfHost, watch, reachability } = sources.traffic
  const { answers, quiet } = reachability.connect(ingress, rules)
  receiveAnswers(workers.group, answers)
  const isOwnHost = (site: string, host: string): boolean =>
    host.endsWith(`.${site}.${settings['edge.suffix']}`) || siteOfHost(host) === site
  const store = storeTraffic({
    usage,
    metrics: context.trafficMetrics,
    hashVisitor,
    tenureOf: site => tenures.keyOf(site),
    isServed: (site, host) => typeof sites.find(site) !== 'string' || services.tunnels?.siteOf(host) === site,
    countries: countCountries(usage, trafficDetails, countryOfClient, Date.now, realRandom),
    details: new TrafficDetails(trafficDetails, Date.now, isOwnHost),
    onDetails: watch.onDetails,
    onAnswers(site, requests, errors, host) {
      watch.onAnswers(site, requests, errors, host)
      if (isForVisitors(host, settings['edge.suffix'])) quiet.add(site, requests)
    },
  })
  const collect = shareTraffic(workers.group, report => {
    // The visitors of a partner count towards its quota, and towards no statistics of this team.
    if (MirrorTable.isMirrored(report.site))
      return sources.sites.mirrors?.countTraffic(report.site, report.sums.bytes)
    const { requests, hits, blocked, serverErrors } = report.sums
    if (requests > hits + blocked + serverErrors) answers.addSuccess(report.site)
    store(report)
  })
  return () => Promise.all([collect(), workers.meters.collect()])
}
