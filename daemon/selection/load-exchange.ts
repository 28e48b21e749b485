// Exchanges load and traffic with the edges that this one names in answers, and plans the next round.
//
// A round lasts as long as resolvers may keep an answer: before that, a change of answers has no full effect. In a
// round this edge sends one small request to each of at most 32 edges. An edge that does not respond has no known
// load and gets no planned traffic; membership decides whether it is alive.

import type { LoadResponse } from '../../base/api/peers.ts'
import { peerApi } from '../../base/api/peers.ts'
import { isFault } from '../../base/fault.ts'
import { type Clock, dateOf, realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { createVerify, type Sign } from '../../overlay/signature.ts'
import { Capacity, type EdgeLoad } from '../../resolver/selection/edge-capacity.ts'
import type { LoadPlan } from '../../resolver/selection/load-plan.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import { readReport, writeReport } from './load-report.ts'

/** Faults of `callEdge`. `report` is a query (load-report.ts). */
export type RequestLoad = (edge: LiveEdge, report: string) => Promise<LoadResponse>

export interface LoadExchange {
  /** What this edge tells others. `query` may have a report (load-report.ts). */
  answer(query: URLSearchParams): LoadResponse
  /** As of the last round; undefined if unknown. */
  loadOf(peer: PeerId): EdgeLoad | undefined
}

interface ExchangeOptions<Client> {
  readonly self: PeerId
  readonly serving: () => readonly LiveEdge[]
  /** The nearest edges, which could take over clients. */
  readonly nearest: (countMax: number) => readonly LiveEdge[]
  readonly plan: LoadPlan<PeerId, Client>
  readonly costMs: (client: Client, peer: PeerId) => number | undefined
  readonly clock?: Clock
  readonly requestLoad: RequestLoad
  readonly loads: Map<PeerId, EdgeLoad>
  readonly sign: Sign
  readonly ownLoad: () => number
}

const edgesMax = 32
const nearMax = 8
const roundMinS = 5
/** Reports of a round count until the next but one has ended. */
const reportRounds = 2.5

export function startLoadExchange<Client>(
  context: EdgeContext,
  options: ExchangeOptions<Client>,
): LoadExchange {
  const { settings, log, stack } = context
  const {
    self,
    serving,
    nearest,
    plan,
    costMs,
    clock = realClock,
    requestLoad,
    loads,
    sign,
    ownLoad,
  } = options
  const roundS = Math.max(roundMinS, settings['dns.addressTtlS'])
  const reportLifeMs = reportRounds * 1000 * roundS
  const capacity = new Capacity(reportLifeMs)
  let penaltyMs = 0
  const verify = createVerify()
  const lastReports = new Map<PeerId, { readonly at: number; readonly untilAt: number }>()

  const ask = async (edge: LiveEdge): Promise<readonly [PeerId, EdgeLoad] | undefined> => {
    const { peer } = edge
    const traffic = plan.trafficTo(peer)
    if (peer === self) {
      capacity.report(self, traffic, penaltyMs, clock.now())
      capacity.update(ownLoad(), clock.now())
      return [peer, capacity.state(clock.now())]
    }
    const report = writeReport(peer, { from: self, traffic, penaltyMs, at: dateOf(clock.now()) }, sign)
    try {
      return [peer, readLoad(await requestLoad(edge, report))]
    } catch (error) {
      if (isFault(error)) return undefined
      throw error
    }
  }
  const endRound = async (): Promise<void> => {
    const edges = new Map(serving().map(edge => [edge.peer, edge]))
    const wanted = new Set([self, ...plan.named(), ...nearest(nearMax).map(({ peer }) => peer)])
    const asked = [...wanted].flatMap(peer => edges.get(peer) ?? []).slice(0, edgesMax)
    // The own load belongs to the traffic that others report now.
    const others = await Promise.all(asked.filter(({ peer }) => peer !== self).map(ask))
    const own = edges.get(self)
    const answers = [own && (await ask(own)), ...others]
    loads.clear()
    for (const answer of answers) if (answer !== undefined) loads.set(...answer)
    penaltyMs = Math.max(0, ...[...loads.values()].map(({ price }) => price?.penaltyMs ?? 0))
    plan.update(loads, costMs, roundS)
  }
  const onError = (error: unknown): void => log.error({ err: error }, 'the exchange of load failed')
  stack.defer(startInterval(1000 * roundS, endRound, onError, clock))
  return {
    answer(query) {
      const report = readReport(self, query, serving(), verify)
      const now = clock.now()
      const last = report && lastReports.get(report.from)
      // A clock that was set back delays the reports of an edge until the last one has expired.
      if (report !== undefined && (last === undefined || report.at > last.at || now > last.untilAt)) {
        lastReports.set(report.from, { at: report.at, untilAt: now + reportLifeMs })
        capacity.report(report.from, report.traffic, report.penaltyMs, now)
      }
      return writeLoad(capacity.state(clock.now()))
    },
    loadOf: peer => loads.get(peer),
  }
}

/** Asks over HTTP. */
export const requestLoadOf: RequestLoad = (edge, report) =>
  callEdge(edge, peerApi.load, { query: Object.fromEntries(new URLSearchParams(report)), timeoutMs: 1000 })

function writeLoad({ load, traffic, price }: EdgeLoad): LoadResponse {
  const { max = null, multiplierMs = 0, penaltyMs = 0 } = price ?? {}
  return { load, traffic, trafficMax: max, priceMs: multiplierMs, penaltyMs }
}

function readLoad({ load, traffic, trafficMax, priceMs, penaltyMs }: LoadResponse): EdgeLoad {
  const isLimited = trafficMax !== null && trafficMax > 0 && penaltyMs > 0
  const price = isLimited ? { min: 0, max: trafficMax, multiplierMs: priceMs, penaltyMs } : undefined
  return { load, traffic, price }
}
