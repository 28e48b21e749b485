// The DNS side of an edge: the names of the registry and the edges that serve them.

import { memoize } from '../../base/memoize.ts'
import { createResponder, type Respond } from '../../resolver/authoritative/responder.ts'
import type { EdgeSelection } from '../../resolver/authoritative/site-addresses.ts'
import { withQueryLog } from '../../resolver/io/query-log.ts'
import { type EdgeAddress, type Servers, serverName } from '../../resolver/zone/edge-name-servers.ts'
import { siteAlpn, tlsPortOf } from '../../resolver/zone/edge-tls.ts'
import type { Names } from '../../resolver/zone/registered-names.ts'
import { createSuffixZone, defaultTtls } from '../../resolver/zone/suffix-zone.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import { type ClaimedDomainsOptions, withClaimedDomains } from '../../services/domains/claimed-domains.ts'
import type { ZoneProtocols } from '../../services/domains/zone-protocols.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { CidSubdomains } from '../http/roots-with-subdomain.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import type { NamedEdges } from '../selection/named-edges.ts'
import type { EdgeSelector } from '../selection/select-edges.ts'
import { hasDnslink, withLinksForOldCommands } from './dnslink.ts'
import { answeringFrom, ratesOf } from './responder-options.ts'
import { openOnlineSuffix } from './suffix-signing.ts'
import { openTransports } from './transports.ts'

export interface DnsSources extends Pick<ClaimedDomainsOptions, 'logOf' | 'keysOf' | 'isElsewhere'> {
  readonly network: Network
  readonly clients: EdgeSelector
  readonly names: Names
  /** Returns the zones of owners and of domains, as the same array until one changes. */
  readonly zones: () => readonly Zone[]
  readonly named: NamedEdges
  /** Wraps `respond` so that it also reports refused queries. */
  readonly withRefusalHook: (respond: Respond) => Respond
}

/** Answers for all names that this edge serves. Opens no port. */
export async function createDnsResponder(edgeContext: EdgeContext, sources: DnsSources): Promise<Respond> {
  const { network, clients, names, zones, withRefusalHook, named, logOf, keysOf, isElsewhere } = sources
  const { settings, meter, log } = edgeContext
  // An edge has one address object until the edges change, so that the responder finds its encoded records.
  const addresses = memoize(network.liveEdges, live => {
    const httpsPort = tlsPortOf(live)
    const known = new Map<LiveEdge, EdgeAddress>()
    return (edge: LiveEdge): EdgeAddress => {
      let address = known.get(edge)
      if (address === undefined) {
        const hasHttp3 = network.withdrawals.of(edge.peer)?.hasHttp3
        known.set(edge, (address = { ipv4: edge.address, ipv6: edge.ipv6 || undefined, httpsPort, hasHttp3 }))
      }
      return address
    }
  })
  const isIpv4Only = memoize(network.liveEdges, live => live.every(({ ipv6 }) => !ipv6))
  const suffix = settings['edge.suffix']
  const edges: EdgeSelection & Servers = {
    near(site, client, countMax, hasIpv6, only) {
      if (hasIpv6 && isIpv4Only()) return []
      const among = named.forAnswer(site, only, hasIpv6)
      const near =
        among === network.readyEdges()
          ? clients.nearestEdges(client, countMax, hasIpv6)
          : clients.nearestOf(among, client, countMax, hasIpv6)
      return near.map(addresses())
    },
    scopeBits: clients.scopeBits,
    servers: memoize(network.liveEdges, live =>
      live.map(edge => ({ name: serverName(edge.peerKey), address: addresses()(edge) })),
    ),
  }
  const ttls = { ...defaultTtls, addressS: settings['dns.addressTtlS'] }
  const online = await openOnlineSuffix(edgeContext)
  const signed = online?.sign(createSuffixZone({ suffix, names, servers: edges, ttls }), edges, zones)
  const common = {
    ...answeringFrom(settings, log),
    names,
    edges,
    alpn: siteAlpn,
    meter,
    ttls,
    onBug: (error: unknown) => log.error({ err: error }, 'a DNS query failed because of a bug'),
  }
  edgeContext.onReload(() => Object.assign(common.limit, ratesOf(settings)))
  const usual = createResponder({
    ...common,
    suffixes: signed === undefined ? [suffix] : [],
    zones: joined(zones, signed),
  })
  const respond = withLinksForOldCommands(usual, names, linked =>
    createResponder({ ...common, names: linked, suffixes: [suffix], zones }),
  )
  return withClaimedDomains(withRefusalHook(respond), {
    registry: network.follower.registry,
    ttls,
    date: Date.now,
    logOf,
    keysOf,
    isElsewhere,
    respondWith: claimed => createResponder({ ...common, suffixes: [], zones: claimed }),
  })
}

/** Throws the Faults of `openTransports`. */
export async function openDns(
  context: EdgeContext,
  respond: Respond,
  { rttMeasured }: Pick<EdgeSelector, 'rttMeasured'>,
  protocols: Pick<ZoneProtocols, 'wrap'>,
): Promise<void> {
  const { settings, log } = context
  const logged = withQueryLog(respond, () => settings['dns.logPer1000'], log)
  await openTransports(context, logged, rttMeasured, protocols.wrap(logged))
}

/** `others` and the zone that is always there. */
function joined(others: () => readonly Zone[], own: Zone | undefined): () => readonly Zone[] {
  return own === undefined ? others : memoize(others, zones => [own, ...zones])
}

export function createNames(
  { settings }: EdgeContext,
  network: Network,
  pages: CidSubdomains | undefined,
  { service, challenges, hasStartPage }: Required<Pick<Names, 'service' | 'challenges' | 'hasStartPage'>>,
): Names {
  return {
    service,
    challenges,
    hasStartPage,
    ...(pages && { isRoot: pages.isRoot }),
    site(label) {
      const name = network.name(label)
      return (
        name && {
          contentCid: network.rootOf(name),
          hasDnslink: hasDnslink(settings, name),
          sequence: name.sequence,
        }
      )
    },
    isStale: () => !network.standing.isCurrent,
    serial: () => network.follower.registry.head()?.number ?? 0,
  }
}
