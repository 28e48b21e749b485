// What an edge tells the others, so that all of them give an area the same answer: its stated place, and its round
// trips to areas and to other edges.

import * as v from 'valibot'
import type { Infer } from '../../base/schema.ts'
import type { Settings } from '../../config/all-settings.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { type Area, areaPattern } from '../../resolver/selection/areas.ts'
import type { HandshakeTimes, Measurement } from '../../resolver/selection/handshake-times.ts'

/** An edge reports its round trips to this many of the nearest edges. Coordinates predict the others. */
const peersMax = 16
const areasMax = 4096
export const rttMsMax = 10_000

const between = (min: number, max: number) => v.pipe(v.number(), v.minValue(min), v.maxValue(max))
const rttMs = between(0, rttMsMax)
const area = v.pipe(v.string(), v.regex(areaPattern))

export const reportSchema = v.object({
  location: v.optional(v.tuple([between(-90, 90), between(-180, 180)])),
  country: v.optional(v.pipe(v.string(), v.length(2))),
  /** Rows of an area and the fields of its measurement. Absent if the edge shares no measurements. */
  areas: v.optional(v.pipe(v.array(v.tuple([area, rttMs, v.boolean(), v.boolean()])), v.maxLength(areasMax))),
  peers: v.pipe(v.array(v.tuple([v.pipe(v.string(), v.maxLength(64)), rttMs])), v.maxLength(peersMax)),
})

export type EdgeReport = Infer<typeof reportSchema>

export function createReport(
  settings: Settings,
  times: HandshakeTimes,
  peersMs: ReadonlyMap<PeerId, number>,
): EdgeReport {
  const [latitude = 0, longitude] = settings['edge.location'].split(',').map(Number)
  const countMax = settings['clients.publishMax']
  const isBehindTls = settings['http.trustedProxies'] !== '' && settings['http.proxyProtocol'] === 'off'
  // An edge that makes no handshakes with visitors would be tried forever.
  const isSharing =
    countMax > 0 && settings['http.tlsPort'] !== 0 && settings['http.behind'] === '' && !isBehindTls
  const areas = [...times.measurements(countMax)]
  return {
    ...(longitude !== undefined && { location: [latitude, longitude] }),
    ...(settings['edge.country'] !== '' && { country: settings['edge.country'] }),
    ...(isSharing && { areas: areas.map(([area, one]) => [area, one.rttMs, one.isConfirmed, one.isRecent]) }),
    peers: [...peersMs]
      .sort(([, a], [, b]) => a - b)
      .slice(0, peersMax)
      .map(([peer, rttMs]) => [peer, Math.round(rttMs)]),
  }
}

export function measurementsOf({ areas }: EdgeReport): Map<Area, Measurement> | undefined {
  return (
    areas &&
    new Map(areas.map(([area, rttMs, isConfirmed, isRecent]) => [area, { rttMs, isConfirmed, isRecent }]))
  )
}

/** Whether the others should get `next` at once. Changes of recent measurements wait for the next interval. */
export function hasNews(sent: EdgeReport, next: EdgeReport): boolean {
  const peers = new Map(sent.peers)
  const areas = measurementsOf(sent)
  const isNewArea = ([area, { rttMs, isConfirmed, isRecent }]: [Area, Measurement]): boolean => {
    const before = areas?.get(area)
    return (
      !before?.isRecent && (isRecent || isConfirmed !== before?.isConfirmed || differs(before.rttMs, rttMs))
    )
  }
  return (
    `${sent.location}` !== `${next.location}` ||
    next.peers.some(([peer, rttMs]) => differs(peers.get(peer), rttMs)) ||
    [...(measurementsOf(next) ?? [])].some(isNewArea)
  )
}

/** A change of less than 10 ms or a fifth is noise. */
function differs(beforeMs: number | undefined, nowMs: number): boolean {
  return beforeMs === undefined || Math.abs(nowMs - beforeMs) > Math.max(10, beforeMs / 5)
}
