// The responder of an edge. The DNS thread runs it on its replica, and the main thread on the original data.

import { oncePerTurn, realClock } from '../../base/io/clock.ts'
import { memoize } from '../../base/memoize.ts'
import { serverName } from '../../base/text/server-host.ts'
import type { Settings } from '../../config/all-settings.ts'
import {
  createResponder,
  type Respond,
  type ResponderOptions,
} from '../../resolver/authoritative/responder.ts'
import type { EdgeSelection } from '../../resolver/authoritative/site-addresses.ts'
import { httpsData } from '../../resolver/selection/https-record.ts'
import { type Name, parseName } from '../../resolver/wire/name.ts'
import type { RecordData } from '../../resolver/wire/rdata.ts'
import type { EdgeAddress, Servers } from '../../resolver/zone/edge-name-servers.ts'
import { siteAlpn, tlsPortOf } from '../../resolver/zone/edge-tls.ts'
import { createSuffixZone, defaultTtls, hostOf, type Ttls } from '../../resolver/zone/suffix-zone.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { LiveEdge } from '../../services/live-edges.ts'
import type { Network } from '../../services/live-network.ts'
import type { EdgeChooser } from '../../services/selection/choose-edges.ts'
import type { NamedEdges } from '../../services/selection/named-edges.ts'
import { createNextEdges } from '../../services/selection/next-edge.ts'
import { answeringFrom, ratesOf, type SharedProtection } from './responder-options.ts'
import { openOnlineSuffix } from './suffix-signing.ts'

export interface AnswerSources extends Pick<ResponderOptions, 'names' | 'onNoZone' | 'zoneCounter'> {
  readonly network: Pick<Network, 'liveEdges' | 'readyEdges' | 'withdrawals'>
  readonly clients: EdgeChooser
  readonly named: NamedEdges
  /** Called while the edges of a site are chosen for an answer. */
  readonly onSite?: (label: string) => void
  readonly zones: () => readonly Zone[]
}

interface EdgeResponder {
  readonly respond: Respond
  /** Creates a responder for other zones, with the same limits. No owner sees its queries. */
  readonly respondWith: (zones: () => readonly Zone[]) => Respond
}

export function ttlsOf(settings: Settings): Ttls {
  return { ...defaultTtls, addressS: settings['dns.addressTtlS'] }
}

/** Throws the Faults of `openOnlineSuffix`. */
export async function createEdgeResponder(
  context: Omit<EdgeContext, 'folder'>,
  sources: AnswerSources,
  protection: SharedProtection,
): Promise<EdgeResponder> {
  const { settings, meter, log } = context
  const { names, zones, onNoZone, zoneCounter } = sources
  const suffix = settings['edge.suffix']
  const edges = edgesOf(sources, parseName(suffix))
  const ttls = ttlsOf(settings)
  const online = await openOnlineSuffix(context)
  const signed = online?.sign(createSuffixZone({ suffix, names, servers: edges, ttls }), edges, zones)
  const common = {
    ...answeringFrom(settings, log, protection),
    names,
    edges,
    alpn: siteAlpn,
    meter,
    ttls,
    ...(onNoZone && { onNoZone }),
    onBug: (error: unknown) => log.error({ err: error }, 'a DNS query failed because of a bug'),
  }
  context.onReload(() => Object.assign(common.limit, ratesOf(settings)))
  const respond = createResponder({
    ...common,
    zoneCounter,
    suffixes: signed === undefined ? [suffix] : [],
    zones: joined(zones, signed),
  })
  return { respond, respondWith: others => createResponder({ ...common, suffixes: [], zones: others }) }
}

function edgesOf({ network, clients, named, onSite }: AnswerSources, apex: Name): EdgeSelection & Servers {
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
  const nextEdges = createNextEdges(network, clients, oncePerTurn(realClock.now))
  const nextRecords = new WeakMap<EdgeAddress, readonly RecordData[]>()
  return {
    near(site, client, countMax, hasIpv6, only) {
      onSite?.(site)
      if (hasIpv6 && isIpv4Only()) return []
      const among = named.forAnswer(site, only, hasIpv6)
      // Verdicts have left one edge and a spare, which fails them too. Neither must be named alone for being nearer.
      if (among.length === 2 && named.of(site, only).length === 1)
        return among.filter(({ ipv6 }) => !hasIpv6 || ipv6 !== '').map(addresses())
      const near =
        among === network.readyEdges()
          ? clients.nearestEdges(client, countMax, hasIpv6)
          : clients.nearestOf(among, client, countMax, hasIpv6)
      return near.map(addresses())
    },
    next(site, client, inAnswer, only) {
      const edge = nextEdges(named.of(site, only), clients.areaOf(client)).find(
        edge => !inAnswer.includes(addresses()(edge)) && !network.withdrawals.hasLeft(edge.peer, site),
      )
      if (edge === undefined) return []
      const address = addresses()(edge)
      if (!nextRecords.has(address))
        nextRecords.set(address, httpsData([address], siteAlpn, hostOf(serverName(edge.peerKey), apex)))
      return nextRecords.get(address)!
    },
    scopeBits: clients.scopeBits,
    servers: memoize(network.readyEdges, ready =>
      ready.map(edge => ({
        name: serverName(edge.peerKey),
        address: addresses()(edge),
        dnsPort: edge.dnsPort,
        peerKey: edge.peerKey,
      })),
    ),
  }
}

/** Adds the permanent zone to `others`. */
function joined(others: () => readonly Zone[], own: Zone | undefined): () => readonly Zone[] {
  return own === undefined ? others : memoize(others, zones => [own, ...zones])
}
