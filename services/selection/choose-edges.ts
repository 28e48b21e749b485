// Chooses the edges of one answer from what is in memory. select-edges.ts keeps that up to date.

import type { Counter, Meter } from '../../base/meter.ts'
import type { Settings } from '../../config/all-settings.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { ClientLocationCache } from '../../resolver/selection/client-location-cache.ts'
import type { ClientPrefix } from '../../resolver/selection/client-subnet.ts'
import { LoadPlan } from '../../resolver/selection/load-plan.ts'
import type { LiveEdge } from '../live-edges.ts'
import { type ClientLocation, type Distances, expectedMs } from './client-locations.ts'
import type { ClientMap } from './io/open-client-map.ts'
import { createAdmittedRanker } from './rank-admitted-edges.ts'
import { type ClientKey, EdgeRanker, type EdgeRanking, fallbackCount, unplaced } from './rank-edges.ts'

export interface EdgeChooser {
  /** Returns the best `countMax` edges. With `hasIpv6`, only edges with an IPv6 address count. */
  nearestEdges(client: ClientPrefix, countMax: number, hasIpv6?: boolean): LiveEdge[]
  /**
   * As `nearestEdges`, among some edges only, whose array is the same until one changes. The operator's map and the
   * plan for loads apply as far as they name these edges.
   */
  nearestOf(edges: readonly LiveEdge[], client: ClientPrefix, countMax: number, hasIpv6: boolean): LiveEdge[]
  scopeBits(client: ClientPrefix): number
  /** Returns what `nearestEdges` knows about a client. */
  describe(client: ClientPrefix): ClientDescription
  /** Returns the edges that are nearest to this one. */
  nearHere(countMax: number): LiveEdge[]
  distanceMs(client: ClientKey, peer: PeerId): number | undefined
  /** Queues the look-up of an unknown client. */
  keyOf(client: ClientPrefix): ClientKey
  readonly locations: ClientLocationCache<ClientLocation>
  readonly plan: LoadPlan<PeerId, ClientKey>
}

export interface ClientDescription {
  readonly choice: EdgeRanking
  /** Whether edges measured the client. */
  readonly isPlaced: boolean
  readonly distanceTo: (peer: PeerId) => { readonly rttMs: number | undefined; readonly isMeasured: boolean }
}

interface ChooserOptions extends Distances {
  readonly settings: Settings
  readonly meter: Meter
  readonly map: () => ClientMap
  readonly now: () => number
}

export function createEdgeChooser(options: ChooserOptions): EdgeChooser {
  const { settings, meter, map, now, rttMs, coordinateOf } = options
  const locations = new ClientLocationCache<ClientLocation>({
    prefixesMax: settings['clients.prefixesMax'],
    waitingMax: 1024,
    cacheTtlMs: settings['clients.cacheTtlMs'],
  })
  const plan = new LoadPlan<PeerId, ClientKey>(unplaced)
  const ranker = new EdgeRanker(options, plan, now)
  const looksUp = settings['clients.lookupsPerS'] > 0
  const keyOf = (client: ClientPrefix): ClientKey =>
    (looksUp ? locations.find(client, now()).location : undefined) ?? unplaced
  const distanceMs = (client: ClientKey, peer: PeerId): number | undefined =>
    client === unplaced ? rttMs(peer) : expectedMs(client, peer, coordinateOf(peer))
  const admitted = createAdmittedRanker(distanceMs, now)
  const counted = (key: ClientKey, edges: LiveEdge[]): LiveEdge[] => {
    const peers = edges.map(({ peer }) => peer)
    plan.count(key, peers)
    return edges
  }
  const [ipv4Counters, ipv6Counters] = [sourceCounters(meter, 'ipv4'), sourceCounters(meter, 'ipv6')]
  let answerCount = 0
  return {
    locations,
    plan,
    keyOf,
    distanceMs,
    nearHere: countMax => ranker.here().flat().slice(0, countMax),
    nearestEdges(client, countMax, hasIpv6 = false) {
      const line = map().find(client.octets).value
      // The location of a mapped client is not looked up.
      const key = ranker.isServed(line) ? unplaced : keyOf(client)
      const { source, pick } = ranker.choose(line, key, hasIpv6)
      const edges = pick(answerCount++, countMax)
      if (edges.length === 0) return edges
      const counters = client.octets.length === 4 ? ipv4Counters : ipv6Counters
      counters[source].value++
      return counted(key, edges)
    },
    nearestOf(edges, client, countMax, hasIpv6) {
      const line = map().find(client.octets).value
      const isMapped = ranker.isServed(line)
      const key = isMapped ? unplaced : keyOf(client)
      const turn = answerCount++
      if (isMapped || plan.sharesOf(key) !== undefined) {
        const { source, pick } = ranker.choose(line, key, hasIpv6)
        const assigned = pick(turn, countMax).filter(edge => edges.includes(edge))
        // The plan knows no verdicts on sites, so it may lose one of its two edges here.
        const neededCount = source === 'map' ? 1 : Math.min(countMax, fallbackCount)
        if ((source === 'map' || source === 'plan') && assigned.length >= neededCount)
          return counted(key, assigned)
      }
      return counted(key, admitted(edges, key, hasIpv6).pick(turn, countMax))
    },
    scopeBits(client) {
      const { value, scopeBits } = map().find(client.octets)
      return ranker.isServed(value) ? scopeBits : Math.max(scopeBits, locations.scopeBits(client))
    },
    describe(client) {
      const key = keyOf(client)
      return {
        choice: ranker.choose(map().find(client.octets).value, key, false),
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
