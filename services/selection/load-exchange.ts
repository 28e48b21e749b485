// Exchanges load and traffic with the edges that this one names in answers, and plans the next round.
//
// A round lasts as long as resolvers may keep an answer: before that, a change of answers has no full effect. In a
// round this edge sends one small request to each of at most 32 edges. An edge that does not respond has no known
// load and gets no planned traffic; membership decides whether it is alive.

import type { LoadResponse } from '../../base/api/peers.ts'
import { isFault } from '../../base/fault.ts'
import { type Clock, realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { withLead } from '../../resolver/selection/allowance.ts'
import { Capacity, type EdgeLoad } from '../../resolver/selection/edge-capacity.ts'
import type { LinkLoad } from '../../resolver/selection/link-load.ts'
import type { LoadPlan } from '../../resolver/selection/load-plan.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'

export interface LoadReport {
  /** DNS answers per second in which the sender names the receiver. */
  readonly traffic: number
  /** Highest load penalty known to the sender (resolver/selection/load-price.ts). */
  readonly penaltyMs: number
}

/** Sends a report and returns the load of the edge. It rejects with a Fault if the edge does not answer. */
export type RequestLoad = (edge: LiveEdge, report: LoadReport) => Promise<LoadResponse>

/** Answers the reports of other edges with `answer`, and returns the function that asks them. */
export type OpenLoadRequests = (answer: LoadExchange['answer']) => RequestLoad

export interface LoadExchange {
  /** Returns the load of this edge. The caller has proved who sent the report. */
  answer(report?: LoadReport & { readonly from: PeerId }): LoadResponse
  /** Returns the load as of the last round, or undefined if it is unknown. */
  loadOf(peer: PeerId): EdgeLoad | undefined
}

export type OwnLink = Pick<LinkLoad, 'load' | 'isFull' | 'refutations'>

interface ExchangeOptions<Client> {
  readonly self: PeerId
  readonly serving: () => readonly LiveEdge[]
  /** The nearest edges, which could take over clients. */
  readonly nearest: (countMax: number) => readonly LiveEdge[]
  readonly plan: LoadPlan<PeerId, Client>
  /** Adds the answers of other threads to the plan. */
  readonly collectAnswers: () => Promise<void> | undefined
  readonly costMs: (client: Client, peer: PeerId) => number | undefined
  readonly clock?: Clock
  readonly openRequests: OpenLoadRequests
  readonly loads: Map<PeerId, EdgeLoad>
  readonly ownLoad: () => number
  readonly link?: OwnLink
  readonly allowance?: { readonly lead: number } | undefined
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
  const { self, serving, nearest, plan, costMs, clock = realClock, loads, ownLoad, link } = options
  const roundS = Math.max(roundMinS, settings['dns.addressTtlS'])
  const reportLifeMs = reportRounds * 1000 * roundS
  const capacity = new Capacity(reportLifeMs)
  let refutations = 0
  let penaltyMs = 0
  const ownState = (): EdgeLoad => {
    if (link && link.refutations > refutations) capacity.release()
    refutations = link?.refutations ?? 0
    // Downloads fail on a full link, so the others need not wait for the end of this edge's round.
    if (link?.isFull) capacity.overflow(clock.now(), 1000 * roundS)
    return withLead(capacity.state(clock.now()), options.allowance?.lead ?? 0, [...loads.values()])
  }
  const answer: LoadExchange['answer'] = report => {
    if (report !== undefined && serving().some(({ peer }) => peer === report.from))
      capacity.report(report.from, report.traffic, report.penaltyMs, clock.now())
    return writeLoad(ownState())
  }
  const requestLoad = options.openRequests(answer)

  const ask = async (edge: LiveEdge): Promise<readonly [PeerId, EdgeLoad] | undefined> => {
    const { peer } = edge
    const traffic = plan.trafficTo(peer)
    if (peer === self) {
      capacity.report(self, traffic, penaltyMs, clock.now())
      const load = Math.max(ownLoad(), link?.load ?? 0)
      if (!link?.isFull) capacity.update(load, clock.now())
      return [peer, ownState()]
    }
    try {
      return [peer, readLoad(await requestLoad(edge, { traffic, penaltyMs }))]
    } catch (error) {
      if (isFault(error)) return undefined
      throw error
    }
  }
  const endRound = async (): Promise<void> => {
    await options.collectAnswers()
    plan.measure(roundS)
    const edges = new Map(serving().map(edge => [edge.peer, edge]))
    const wanted = new Set([self, ...plan.named(), ...nearest(nearMax).map(({ peer }) => peer)])
    const asked = [...wanted].flatMap(peer => edges.get(peer) ?? []).slice(0, edgesMax)
    // This edge's load is measured for the same period as the traffic that others report now.
    const others = await Promise.all(asked.filter(({ peer }) => peer !== self).map(ask))
    const own = edges.get(self)
    const answers = [own && (await ask(own)), ...others]
    loads.clear()
    for (const one of answers) if (one !== undefined) loads.set(...one)
    penaltyMs = Math.max(0, ...[...loads.values()].map(({ price }) => price?.penaltyMs ?? 0))
    plan.update(loads, costMs, roundS)
  }
  const onError = (error: unknown): void => log.error({ err: error }, 'exchanging load reports failed')
  stack.defer(startInterval(1000 * roundS, endRound, onError, clock))
  return { answer, loadOf: peer => loads.get(peer) }
}

function writeLoad({ load, traffic, price }: EdgeLoad): LoadResponse {
  const { max = null, multiplierMs = 0, penaltyMs = 0 } = price ?? {}
  return { load, traffic, trafficMax: max, priceMs: multiplierMs, penaltyMs }
}

function readLoad({ load, traffic, trafficMax, priceMs, penaltyMs }: LoadResponse): EdgeLoad {
  const isLimited = trafficMax !== null && trafficMax > 0 && penaltyMs > 0
  const price = isLimited ? { min: 0, max: trafficMax, multiplierMs: priceMs, penaltyMs } : undefined
  return { load, traffic, price }
}
