// The round trip that the clients of an area can expect to each edge: measured if possible, and otherwise estimated
// from the distance on the globe and the round trips between edges (docs/design/steering.md).

import { type Place, shortestMs, usualMs } from '../../base/geography/globe.ts'
import type { Area } from './areas.ts'
import type { Measurement } from './handshake-times.ts'

export interface SurveyedEdge {
  /** Undefined if the place is unknown or contradicted. */
  readonly place: Place | undefined
  /** Undefined if the edge shares no measurements. */
  readonly areas: ReadonlyMap<Area, Measurement> | undefined
}

export interface Expectation {
  /** Undefined if nothing is known about the edge. */
  readonly rttMs: number | undefined
  readonly isMeasured: boolean
  /** A lower bound of the round trip. */
  readonly soonestMs: number
  /** What further visitors could show. Undefined if the measurement is recent, or the edge shares none. */
  readonly open: { readonly measuredMs: number | undefined } | undefined
}

/** Returns the round trip between two edges, or undefined if it is unknown. */
export type BetweenMs<Peer> = (a: Peer, b: Peer) => number | undefined

/** Delay of a visitor's access link. */
const accessMs = 10
/** Number of near edges from which the others are predicted. */
const anchorsMax = 8
/** A lone visitor can delay its handshakes, so they count as at most this multiple of the estimate. */
const loneRatioMax = 2
/** Share of a difference that bounds a third round trip. Routes do not keep the triangle inequality. */
const triangleShare = 0.5

/** `here` is the place of the area. */
export function expectRoundTrips<Peer>(
  area: Area,
  here: Place,
  edges: ReadonlyMap<Peer, SurveyedEdge>,
  betweenMs: BetweenMs<Peer>,
): Map<Peer, Expectation> {
  const estimates = estimateFromGlobe(here, edges, betweenMs)
  const claims = new Map<Peer, Measurement>()
  for (const [peer, { areas, place = here }] of edges) {
    const claim = areas?.get(area)
    if (claim && claim.rttMs >= shortestMs(here, place)) claims.set(peer, claim)
  }
  const measured = decidingClaims(claims, estimates)
  const anchors = lowest(measured)
  // An edge gets the detours of those that are nearer on the globe, so that only a measurement changes their order.
  const detourMs = (ownMs: number): number => {
    const detours = anchors.map(([anchor, rttMs]) => {
      const estimateMs = estimates.get(anchor) ?? rttMs
      return estimateMs <= ownMs ? rttMs - estimateMs : 0
    })
    return Math.max(0, ...detours)
  }
  const expect = (peer: Peer, { place, areas }: SurveyedEdge): Expectation => {
    const claim = claims.get(peer)
    const estimateMs = estimates.get(peer)
    const bounds = anchors.map(([anchor, rttMs]) =>
      anchor === peer ? 0 : triangleShare * Math.abs(rttMs - (betweenMs(peer, anchor) ?? rttMs)),
    )
    const lightBoundMs = place === undefined ? 0 : shortestMs({ ...here, radiusKm: 0 }, place)
    const isOpen = areas !== undefined && areas.get(area)?.isRecent !== true
    return {
      rttMs: measured.get(peer) ?? (estimateMs && estimateMs + detourMs(estimateMs)),
      isMeasured: measured.has(peer),
      soonestMs: Math.max(lightBoundMs, ...bounds),
      open: isOpen ? { measuredMs: claim?.rttMs } : undefined,
    }
  }
  return new Map(Array.from(edges, ([peer, edge]) => [peer, expect(peer, edge)]))
}

/** An edge without a place is at most as far as the way through an edge that has one. */
function estimateFromGlobe<Peer>(
  here: Place,
  edges: ReadonlyMap<Peer, SurveyedEdge>,
  betweenMs: BetweenMs<Peer>,
): Map<Peer, number> {
  const estimates = new Map<Peer, number>()
  for (const [peer, { place }] of edges) if (place) estimates.set(peer, accessMs + usualMs(here, place))
  const anchors = lowest(estimates)
  for (const [peer, { place }] of edges) {
    if (place !== undefined) continue
    const ways = anchors.map(([anchor, rttMs]) => rttMs + (betweenMs(anchor, peer) ?? Infinity))
    if (Math.min(...ways) < Infinity) estimates.set(peer, Math.min(...ways))
  }
  return estimates
}

/** Unconfirmed measurements decide only as long as the area has no confirmed one. */
function decidingClaims<Peer>(
  claims: ReadonlyMap<Peer, Measurement>,
  estimates: ReadonlyMap<Peer, number>,
): Map<Peer, number> {
  const confirmed = [...claims].filter(([, { isConfirmed }]) => isConfirmed)
  if (confirmed.length > 0) return new Map(confirmed.map(([peer, { rttMs }]) => [peer, rttMs]))
  const limitMs = (peer: Peer): number => loneRatioMax * (estimates.get(peer) ?? Infinity)
  return new Map(Array.from(claims, ([peer, { rttMs }]) => [peer, Math.min(rttMs, limitMs(peer))]))
}

function lowest<Peer>(timesMs: ReadonlyMap<Peer, number>): [Peer, number][] {
  return [...timesMs].sort(([, a], [, b]) => a - b).slice(0, anchorsMax)
}
