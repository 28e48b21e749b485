// Chooses the edges of one answer from what is in memory. select-edges.ts keeps that up to date.
//
// The first source with a result decides: the operator's map, the plan for overloaded edges, the area of the client,
// the distance from this edge.

import { memoize } from '../../base/memoize.ts'
import type { Counter, Meter } from '../../base/meter.ts'
import type { Settings } from '../../config/all-settings.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { type Area, noArea } from '../../resolver/selection/areas.ts'
import { isPublic, networkBitsOf } from '../../resolver/selection/client-network.ts'
import type { ClientPrefix } from '../../resolver/selection/client-subnet.ts'
import { LoadPlan } from '../../resolver/selection/load-plan.ts'
import type { LiveEdge } from '../live-edges.ts'
import { AreaDatabase, type Located } from './io/area-database.ts'
import type { ClientMap } from './io/open-client-map.ts'
import { AreaRanker } from './rank-areas.ts'
import { type Distances, EdgeRanker, type EdgeRanking, fallbackCount } from './rank-edges.ts'
import type { Survey } from './survey.ts'

export interface EdgeChooser {
  /** Returns at most `countMax` edges, best first. With `hasIpv6`, only edges with an IPv6 address count. */
  nearestEdges(client: ClientPrefix, countMax: number, hasIpv6?: boolean): LiveEdge[]
  /**
   * As `nearestEdges`, among some edges only, whose array is the same until one changes. The operator's map and the
   * plan for loads apply as far as they name these edges.
   */
  nearestOf(edges: readonly LiveEdge[], client: ClientPrefix, countMax: number, hasIpv6: boolean): LiveEdge[]
  scopeBits(client: ClientPrefix): number
  /** Calls `ask`, whose answers are the usual ones for the client or country, and describes how they were chosen. */
  explain<T>(asker: ClientPrefix | Area, ask: () => T): ClientDescription & { readonly answer: T }
  /** Returns the edges that are nearest to this one. */
  nearHere(countMax: number): LiveEdge[]
  areaOf(client: ClientPrefix): Area
  distanceMs(area: Area, peer: PeerId): number | undefined
  betweenMs(a: PeerId, b: PeerId): number | undefined
  /** Returns undefined until the database is read. */
  locate(octets: Uint8Array): Located | undefined
  readonly plan: LoadPlan<PeerId, Area>
}

export interface ClientDescription {
  readonly choice: EdgeRanking
  /** `noArea` if the distances are those from this edge. */
  readonly area: Area
  readonly distanceTo: (peer: PeerId) => { readonly rttMs: number | undefined; readonly isMeasured: boolean }
}

interface ChooserOptions extends Distances {
  readonly settings: Settings
  readonly meter: Meter
  readonly map: () => ClientMap
  readonly survey: () => Survey
  readonly database: () => SharedArrayBuffer | undefined
  readonly now: () => number
}

export function createEdgeChooser(options: ChooserOptions): EdgeChooser {
  const { settings, meter, map, survey, serving, now, rttMs } = options
  const plan = new LoadPlan<PeerId, Area>(noArea, settings['clients.spareMs'])
  const ranker = new EdgeRanker(options, plan, now)
  const areas = new AreaRanker(options, survey, settings['clients.spareMs'])
  const database = memoize(
    options.database,
    memory => memory && new AreaDatabase(memory, settings['clients.prefixesMax']),
  )
  const [ipv4Counters, ipv6Counters] = [sourceCounters(meter, 'ipv4'), sourceCounters(meter, 'ipv6')]
  let answerCount = 0
  /** Set while an answer is explained. */
  let explained: { readonly country: Area | undefined; choice?: EdgeRanking } | undefined

  const locate = (octets: Uint8Array): Located | undefined => database()?.find(octets)
  const locateClient = ({ octets }: ClientPrefix): Located | undefined =>
    survey().size > 0 && isPublic(octets) ? locate(octets) : undefined
  const areaOf = (client: ClientPrefix): Area => explained?.country ?? locateClient(client)?.area ?? noArea
  const assignedTo = (client: ClientPrefix, area: Area, hasIpv6: boolean): EdgeRanking | undefined => {
    const line = explained?.country === undefined ? map().find(client.octets).value : undefined
    return ranker.mapped(line, hasIpv6) ?? ranker.planned(area, hasIpv6)
  }
  const nearTo = (area: Area, edges: readonly LiveEdge[], hasIpv6: boolean): EdgeRanking =>
    (area === noArea ? undefined : areas.rank(edges, area, hasIpv6)) ?? ranker.here(edges, hasIpv6)
  const pick = (choice: EdgeRanking, countMax: number): LiveEdge[] => {
    if (explained === undefined) return choice.pick(answerCount++, countMax)
    explained.choice = choice
    return choice.pick(0, countMax)
  }
  const counted = (area: Area, { source }: EdgeRanking, edges: LiveEdge[]): LiveEdge[] => {
    const peers = edges.map(({ peer }) => peer)
    plan.count(source === 'map' ? noArea : area, peers)
    return edges
  }
  const distanceMs = (area: Area, peer: PeerId): number | undefined =>
    area === noArea ? rttMs(peer) : areas.expectations(area).get(peer)?.rttMs
  return {
    plan,
    locate,
    areaOf,
    distanceMs,
    betweenMs: areas.betweenMs,
    nearHere: countMax => ranker.nearHere().slice(0, countMax),
    nearestEdges(client, countMax, hasIpv6 = false) {
      const area = areaOf(client)
      const choice = assignedTo(client, area, hasIpv6) ?? nearTo(area, serving(), hasIpv6)
      const edges = pick(choice, countMax)
      if (edges.length === 0) return edges
      const counters = client.octets.length === 4 ? ipv4Counters : ipv6Counters
      counters[choice.source].value++
      return counted(area, choice, edges)
    },
    nearestOf(edges, client, countMax, hasIpv6) {
      const area = areaOf(client)
      const assigned = assignedTo(client, area, hasIpv6)
      if (assigned !== undefined) {
        const usable = pick(assigned, countMax).filter(edge => edges.includes(edge))
        // The plan knows no verdicts on sites, so it may lose one of the two edges for clients without an area.
        const neededCount =
          assigned.source === 'plan' && area === noArea ? Math.min(countMax, fallbackCount) : 1
        if (usable.length >= neededCount) return counted(area, assigned, usable)
      }
      const choice = nearTo(area, edges, hasIpv6)
      return counted(area, choice, pick(choice, countMax))
    },
    scopeBits(client) {
      const { value, scopeBits } = map().find(client.octets)
      const isMapped = ranker.mapped(value, false) !== undefined
      if (isMapped || survey().size === 0) return scopeBits
      return Math.max(scopeBits, locateClient(client)?.scopeBits ?? networkBitsOf(client.octets))
    },
    explain(asker, ask) {
      const area = typeof asker === 'string' ? asker : areaOf(asker)
      explained = { country: typeof asker === 'string' ? asker : undefined }
      try {
        const answer = ask()
        const choice = explained.choice ?? nearTo(area, serving(), false)
        const from = choice.source === 'here' || survey().size === 0 ? noArea : area
        const isMeasured = (peer: PeerId): boolean => areas.expectations(from).get(peer)?.isMeasured === true
        const distanceTo = (peer: PeerId) => ({ rttMs: distanceMs(from, peer), isMeasured: isMeasured(peer) })
        return { answer, choice, area: from, distanceTo }
      } finally {
        explained = undefined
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
