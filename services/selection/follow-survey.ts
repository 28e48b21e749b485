// Measures the visitors of this edge, shares the results, and keeps the survey of all edges up to date.

import type { Place } from '../../base/geography/globe.ts'
import { type Clock, realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { memoize, memoizePair } from '../../base/memoize.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { publicNetwork } from '../../resolver/selection/client-network.ts'
import { VisitorRate } from '../../resolver/selection/visitor-rate.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import { createReport, hasNews, rttMsMax } from './edge-report.ts'
import { openHandshakeFile } from './io/handshake-file.ts'
import { type OpenReportRequests, ReportExchange } from './report-exchange.ts'
import { claimOf, type Locate, type Survey, surveyOf } from './survey.ts'

export interface SurveySources {
  readonly self: PeerId
  readonly serving: () => readonly LiveEdge[]
  /** Returns the round trip from this edge, if it was measured recently. */
  readonly measuredMs: (peer: PeerId) => number | undefined
  readonly openReportRequests: OpenReportRequests
  /** Returns the country database if it is in memory. With `isNeeded`, it is otherwise read for later calls. */
  readonly countryDatabase: (isNeeded: boolean) => SharedArrayBuffer | undefined
  readonly clock?: Clock
}

export interface Surveyor {
  /** Returns the same map until something changes. */
  readonly survey: () => Survey
  /** Returns the place of this edge, unless it is unknown or contradicted. */
  place(): Place | undefined
  /** Records the round trip of a handshake with a client at `address`, in the notation of sockets. */
  rttMeasured(address: string, rttMs: number): void
  /** Whether handshakes of visitors with IPv4 arrive about as often as usual. */
  hasVisitors(): boolean
  /** Returns the median round trip between this edge and the visitors of a country. */
  roundTripTo(country: string): number | undefined
}

const roundMs = 2000
/** A new survey invalidates the ranking of every area, whose cost grows with the number of edges. */
const roundMsPerEdge = 20

export async function followSurvey(
  context: EdgeContext,
  sources: SurveySources,
  locate: Locate,
): Promise<Surveyor> {
  const { settings, meter, log, stack } = context
  const { self, serving, measuredMs, countryDatabase, clock = realClock } = sources
  const { times, write } = await openHandshakeFile(context)
  /** The lowest round trips of this interval, so that a busy moment contradicts no place. */
  const peersMs = new Map<PeerId, number>()
  let own = createReport(settings, times, peersMs)
  let publishedAt = clock.now()
  const ageMsMax = settings['clients.cacheTtlMs']
  const exchange = new ReportExchange({ ...sources, own: () => own, now: clock.now, ageMsMax })
  const updateReport = (): void => {
    for (const { peer } of serving()) {
      const rttMs = measuredMs(peer)
      if (rttMs !== undefined) peersMs.set(peer, Math.min(rttMs, peersMs.get(peer) ?? rttMsMax))
    }
    const elapsedMs = clock.now() - publishedAt
    const isDue = elapsedMs >= settings['clients.publishMs']
    const next = createReport(settings, times, peersMs)
    if (isDue || hasNews(own, next)) {
      if (isDue || own.areas?.length !== next.areas?.length) write()
      own = next
      meter.count('clients.published')
    }
    if (!isDue) return
    times.age(elapsedMs)
    publishedAt = clock.now()
    peersMs.clear()
  }
  const round = async (): Promise<void> => {
    updateReport()
    await exchange.round()
  }
  const pauseMs = (): number => Math.max(roundMs, roundMsPerEdge * serving().length)
  const onError = (err: unknown): void => log.error({ err }, 'exchanging round trips failed because of a bug')
  stack.defer(startInterval(pauseMs, round, onError, clock))
  const reportOf = memoizePair(
    () => own,
    () => exchange.reports,
    (own, others) => (peer: PeerId) => (peer === self ? own : others.get(peer)),
  )
  // The places of the edges also depend on the database.
  const edges = memoizePair(
    serving,
    () => countryDatabase(false),
    edges => ({ edges }),
  )
  const survey = memoizePair(edges, reportOf, ({ edges }, reportOf) => surveyOf(edges, reportOf, locate))
  const place = (): Place | undefined =>
    (survey().get(self) ?? claimOf(settings['edge.address'], own, locate))?.place
  const ownAddresses = memoize(serving, all => new Set(all.flatMap(({ address, ipv6 }) => [address, ipv6])))
  const rate = new VisitorRate()
  return {
    survey,
    place,
    rttMeasured(address, rttMs) {
      // Commands on the servers are no visitors.
      if (ownAddresses().has(address.replace(/^::ffff:/, ''))) return
      const client = publicNetwork(address)?.octets
      if (client?.length === 4) rate.add(realClock.now())
      const area = client && locate(client)?.area
      if (client && area && rttMs > 0 && rttMs < rttMsMax) times.add(area, client, rttMs)
    },
    hasVisitors: () => rate.isUsual(realClock.now()),
    roundTripTo: country => times.countryMs(country),
  }
}
