// Selects the edges for a client: by the operator's map, otherwise by the client's location, otherwise by distance
// from this edge. While an edge has too much traffic, a plan splits the clients.
//
//   handshakes ─► samples ─► client/ records ─► P-Grid      measurements of this edge, published once an hour
//   query ─► map? ─► plan? ─► location? ─► nearest bands, in proportion ─► answer
//                       └─ queued ─► P-Grid ─► estimate ─► location   used by later queries
//
// An answer never waits for the P-Grid. Only records of registered edges count. They affect which edges a client gets,
// never the content of a name (docs/internals/clients.md, docs/internals/selection.md).

import { realClock } from '../../base/io/clock.ts'
import type { Counter, Meter } from '../../base/meter.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { ClientLocationCache } from '../../resolver/selection/client-location-cache.ts'
import type { ClientPrefix } from '../../resolver/selection/client-subnet.ts'
import type { EdgeLoad } from '../../resolver/selection/edge-capacity.ts'
import { LoadPlan } from '../../resolver/selection/load-plan.ts'
import { RttSamples } from '../../resolver/selection/rtt-samples.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import { type ClientLocation, type ClientSources, expectedMs, startLookups } from './client-locations.ts'
import { type LoadExchange, type OpenLoadRequests, startLoadExchange } from './load-exchange.ts'
import { openClientMap } from './open-client-map.ts'
import { startPublishing } from './publish-client-locations.ts'
import { createAdmittedRanker } from './rank-admitted-edges.ts'
import { type ClientKey, EdgeRanker, type EdgeRanking, unplaced } from './rank-edges.ts'

export interface EdgeSelectorOptions extends ClientSources {
  readonly openRequests: OpenLoadRequests
  /** The selector fills this map with the load of edges. */
  readonly loads: Map<PeerId, EdgeLoad>
  /** Returns the load of this edge since the last call. 1 is the most that it can handle. */
  readonly ownLoad: () => number
}

export interface EdgeSelector {
  /** Returns the best `countMax` edges. With `hasIpv6`, only edges with an IPv6 address count. */
  nearestEdges(client: ClientPrefix, countMax: number, hasIpv6?: boolean): LiveEdge[]
  /**
   * As `nearestEdges`, among some edges only, whose array is the same until one changes. The operator's map and the
   * plan for loads apply as far as they name these edges.
   */
  nearestOf(edges: readonly LiveEdge[], client: ClientPrefix, countMax: number, hasIpv6: boolean): LiveEdge[]
  scopeBits(client: ClientPrefix): number
  /** Records the round trip of a handshake with a client at `address`, in the notation of sockets. */
  rttMeasured(address: string, rttMs: number): void
  stats(): { known: number; waiting: number }
  /** Returns what `nearestEdges` knows about a client. */
  describe(client: ClientPrefix): ClientDescription
  readonly loads: LoadExchange
}

export interface ClientDescription {
  readonly choice: EdgeRanking
  /** Whether edges measured the client. */
  readonly isPlaced: boolean
  readonly distanceTo: (peer: PeerId) => { readonly rttMs: number | undefined; readonly isMeasured: boolean }
}

/** Faults of the client map: config/unreadable, config/invalid. */
export async function openEdgeSelector(
  context: EdgeContext,
  options: EdgeSelectorOptions,
): Promise<EdgeSelector> {
  const { settings, meter } = context
  const { clock = realClock, rttMs, coordinateOf } = options
  const prefixesMax = settings['clients.prefixesMax']
  const locations = new ClientLocationCache<ClientLocation>({
    prefixesMax,
    waitingMax: 1024,
    cacheTtlMs: settings['clients.cacheTtlMs'],
  })
  const samples = new RttSamples(prefixesMax)
  const map = await openClientMap(context)
  startLookups(context, options, locations)
  startPublishing(context, options, samples)

  const plan = new LoadPlan<PeerId, ClientKey>(unplaced)
  const chooser = new EdgeRanker(options, plan, clock.now)
  const looksUp = settings['clients.lookupsPerS'] > 0
  const keyOf = (client: ClientPrefix): ClientKey =>
    (looksUp ? locations.find(client, clock.now()).location : undefined) ?? unplaced
  const distanceMs = (client: ClientKey, peer: PeerId): number | undefined =>
    client === unplaced ? rttMs(peer) : expectedMs(client, peer, coordinateOf(peer))
  const admitted = createAdmittedRanker(distanceMs, clock.now)
  const loads = startLoadExchange(context, {
    ...options,
    plan,
    nearest: countMax => chooser.here().flat().slice(0, countMax),
    costMs: distanceMs,
  })
  const counted = (key: ClientKey, edges: LiveEdge[]): LiveEdge[] => {
    const peers = edges.map(({ peer }) => peer)
    plan.count(key, peers)
    return edges
  }
  const [ipv4Counters, ipv6Counters] = [sourceCounters(meter, 'ipv4'), sourceCounters(meter, 'ipv6')]
  let answerCount = 0
  return {
    loads,
    nearestEdges(client, countMax, hasIpv6 = false) {
      const line = map().find(client.octets).value
      // The location of a mapped client is not looked up.
      const key = chooser.isServed(line) ? unplaced : keyOf(client)
      const { source, pick } = chooser.choose(line, key, hasIpv6)
      const edges = pick(answerCount++, countMax)
      if (edges.length === 0) return edges
      const counters = client.octets.length === 4 ? ipv4Counters : ipv6Counters
      counters[source].value++
      return counted(key, edges)
    },
    nearestOf(edges, client, countMax, hasIpv6) {
      const line = map().find(client.octets).value
      const isMapped = chooser.isServed(line)
      const key = isMapped ? unplaced : keyOf(client)
      const turn = answerCount++
      if (isMapped || plan.sharesOf(key) !== undefined) {
        const { source, pick } = chooser.choose(line, key, hasIpv6)
        const assigned = pick(turn, countMax).filter(edge => edges.includes(edge))
        if ((source === 'map' || source === 'plan') && assigned.length > 0) return counted(key, assigned)
      }
      return counted(key, admitted(edges, key, hasIpv6).pick(turn, countMax))
    },
    scopeBits(client) {
      const { value, scopeBits } = map().find(client.octets)
      return chooser.isServed(value) ? scopeBits : Math.max(scopeBits, locations.scopeBits(client))
    },
    rttMeasured(address, rttMs) {
      if (settings['clients.publishMax'] > 0) samples.add(address, rttMs)
    },
    stats: () => locations.stats(),
    describe(client) {
      const key = keyOf(client)
      return {
        choice: chooser.choose(map().find(client.octets).value, key, false),
        isPlaced: key !== unplaced,
        distanceTo: peer => ({
          rttMs: distanceMs(key, peer),
          isMeasured: key !== unplaced && key.seenMs.has(peer),
        }),
      }
    },
  }
}

/** Only the address family of the client is counted. */
function sourceCounters({ counter }: Meter, family: string): Record<EdgeRanking['source'], Counter> {
  return {
    map: counter(`clients.${family}.mapped`),
    plan: counter(`clients.${family}.planned`),
    location: counter(`clients.${family}.placed`),
    here: counter(`clients.${family}.here`),
  }
}
