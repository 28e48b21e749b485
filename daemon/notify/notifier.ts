// Chooses the one edge that calls the webhook and the heartbeat, and repeats a message that was not taken.
//
// In each round, an edge asks the others for their reports. No election is needed: all sort the same reports in the
// same way. The chain is not used, so this works while the sequencer is dead. See docs/decisions/0057.

import { hash } from 'node:crypto'
import * as v from 'valibot'
import { type EdgeProblem, edgeProblem } from '../../base/api/edge.ts'
import { type Infer, nonNegative } from '../../base/schema.ts'
import { Incidents, keyOf, type News } from './incidents.ts'
import type { Notices, Webhook } from './notices.ts'
import type { Message } from './webhook-request.ts'

export const reportSchema = v.object({
  problems: v.array(edgeProblem),
  /** See `Notices.knowledge`. */
  knowledge: nonNegative,
  /** Whether the edge is registered, and neither starting nor stopping. */
  isRunning: v.boolean(),
  serves: v.boolean(),
  runningMs: nonNegative,
  /** Failed attempts to deliver the pending message. */
  failures: nonNegative,
  /** How long all edges should back off from the webhook. */
  pauseMs: nonNegative,
  heartbeatFailure: v.optional(v.string()),
})
export type Report = Infer<typeof reportSchema>

export interface Edge {
  readonly peer: string
  readonly address: string
}

export interface Failure {
  /** Reason, without any part of the URL. */
  readonly why: string
  readonly isAnswered: boolean
  readonly retryAfterMs?: number | undefined
}

export interface NotifierOptions {
  readonly self: Edge
  readonly notices: Notices
  /** Returns the other registered edges. */
  readonly others: () => readonly Edge[]
  /** Returns undefined if the edge does not answer. */
  readonly ask: (edge: Edge) => Promise<Report | undefined>
  readonly state: () => { problems: EdgeProblem[]; isRunning: boolean; serves: boolean }
  /** Resolves to undefined if the receiver accepted the request, as does `beat`. */
  readonly send: (webhook: Webhook, message: Message) => Promise<Failure | undefined>
  readonly beat: (url: string) => Promise<Failure | undefined>
  /** Called with the reason while the webhook holds up a message, and with undefined afterwards. */
  readonly onWaiting: (why: string | undefined) => void
  readonly now: () => number
  readonly date: () => number
}

export const roundMs = 10_000
const heartbeatMs = 60_000
/** Time that a restarted edge needs to detect its problems again. */
const warmMs = 60_000
/** Uptime below which an edge sends only if no other can, because it has not followed the incidents. */
const settledMs = 600_000
const retryMs = { min: 30_000, max: 600_000 }

type Reporter = Edge & Report

export class Notifier {
  readonly #options: NotifierOptions
  readonly #startedAt: number
  #incidents = new Incidents()
  /** Webhook version that `#incidents` and the failures belong to. */
  #webhook: number | undefined
  /** Times of the reported resolutions, by incident. */
  readonly #ends = new Map<string, number>()
  #observedAt: number
  #wasFirst = false
  #failures = 0
  #isUnanswered = false
  #retryAt = 0
  #beatAt = 0
  #heartbeatFailure: string | undefined

  constructor(options: NotifierOptions) {
    this.#options = options
    this.#startedAt = this.#observedAt = options.now()
  }

  report(): Report {
    const { state, notices, now } = this.#options
    const isSame = this.#webhook === notices.webhook?.version
    return {
      ...state(),
      knowledge: notices.knowledge,
      runningMs: now() - this.#startedAt,
      failures: isSame ? this.#failures : 0,
      pauseMs: isSame && !this.#isUnanswered ? Math.max(0, this.#retryAt - now()) : 0,
      heartbeatFailure: notices.heartbeat && this.#heartbeatFailure,
    }
  }

  /** Returns the reports of all edges that answer, with that of this edge first. */
  async survey(): Promise<Reporter[]> {
    const { self, others, ask } = this.#options
    const asking = others().map(async edge => {
      const report = await ask(edge)
      return report === undefined ? [] : [{ ...report, peer: edge.peer, address: edge.address }]
    })
    const answers = (await Promise.all(asking)).flat()
    return [{ ...this.report(), ...self }, ...answers]
  }

  /** Call it every `roundMs`. Faults of the disk. */
  async round(): Promise<void> {
    const { notices } = this.#options
    const reports = (notices.webhook ?? notices.heartbeat) === undefined ? [] : await this.survey()
    await Promise.all([this.#notify(reports), this.#beat(reports)])
  }

  async #notify(reports: readonly Reporter[]): Promise<void> {
    const { notices, self, now, date } = this.#options
    const { webhook } = notices
    // Time spent suspended does not count towards the duration of a problem.
    const passedMs = Math.min(now() - this.#observedAt, 3 * roundMs)
    this.#observedAt = now()
    if (this.#webhook !== webhook?.version) {
      this.#webhook = webhook?.version
      this.#incidents = new Incidents()
      this.#retryAt = 0
      this.#endFailures()
    }
    if (webhook === undefined || reports.length === 0) return
    const told = this.#observe(reports, passedMs)
    const { knowledge } = notices
    for (const other of reports.slice(1))
      if (other.knowledge === knowledge && other.pauseMs > 0)
        this.#retryAt = Math.max(this.#retryAt, now() + other.pauseMs)
    // Waiting a second round lets the previous sender's state replicate.
    const isFirst = firstOf(reports)?.peer === self.peer
    const isSender = isFirst && this.#wasFirst
    this.#wasFirst = isFirst
    const news = this.#incidents.news(told, date())
    if (news === undefined) this.#endFailures()
    else if (isSender && now() >= this.#retryAt) await this.#send(webhook, news, reports)
  }

  #observe(reports: readonly Reporter[], passedMs: number) {
    const { notices, others, self } = this.#options
    const told = notices.told()
    for (const [key, { isOpen, at }] of told) {
      if (isOpen || this.#ends.get(key) === at) continue
      this.#ends.set(key, at)
      this.#incidents.forget(key)
    }
    const warm = reports.filter(({ runningMs }) => runningMs >= warmMs).map(({ address }) => address)
    const unknown = [self, ...others()].map(({ address }) => address).filter(one => !warm.includes(one))
    const isCutOff = this.#isUnanswered && reports.length === 1 && others().length > 0
    this.#incidents.observe({ reports, unknown, isCutOff }, told, passedMs)
    return told
  }

  async #send(webhook: Webhook & { version: number }, news: News, reports: readonly Report[]): Promise<void> {
    const { notices, send, onWaiting, now } = this.#options
    const { began, ended, told } = news
    // Each attempt has the same id, also on another edge.
    const id = hash('sha256', `${notices.knowledge} ${told.map(one => keyOf(one) + one.isOpen)}`).slice(0, 16)
    const failure = await send(webhook, { id, began, ended })
    if (failure === undefined) {
      this.#endFailures()
      return notices.putTold(webhook.version, told)
    }
    const attempts = reports.reduce((sum, { failures }) => sum + failures, 0)
    const backoffMs = Math.min(retryMs.min * 2 ** attempts, retryMs.max)
    this.#retryAt = now() + Math.max(backoffMs, failure.retryAfterMs ?? 0)
    this.#failures++
    this.#isUnanswered = !failure.isAnswered
    onWaiting(failure.why)
  }

  #endFailures(): void {
    if (this.#isUnanswered) this.#retryAt = 0
    this.#failures = 0
    this.#isUnanswered = false
    this.#options.onWaiting(undefined)
  }

  async #beat(reports: readonly Reporter[]): Promise<void> {
    const { notices, self, beat, now } = this.#options
    const { heartbeat } = notices
    const serving = reports.filter(({ isRunning, serves }) => isRunning && serves)
    // An edge whose heartbeats fail goes on trying, and the next one sends them too.
    const isBefore = (one: Reporter): boolean => one.peer < self.peer && one.heartbeatFailure === undefined
    if (heartbeat === undefined || serving[0]?.peer !== self.peer || serving.some(isBefore)) {
      this.#heartbeatFailure = undefined
      return
    }
    if (now() < this.#beatAt) return
    this.#beatAt = now() + heartbeatMs - roundMs / 2
    this.#heartbeatFailure = (await beat(heartbeat.url))?.why
  }
}

/** Rotates the sender after a failure, because the cause may be one edge's connection. */
function firstOf(reports: readonly Reporter[]): Reporter | undefined {
  return reports
    .filter(({ isRunning }) => isRunning)
    .sort(
      (a, b) =>
        b.knowledge - a.knowledge ||
        a.failures - b.failures ||
        Number(b.runningMs >= settledMs) - Number(a.runningMs >= settledMs) ||
        (a.peer < b.peer ? -1 : 1),
    )[0]
}
