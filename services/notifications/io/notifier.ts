// Chooses the one edge that calls the webhook and the heartbeat, and repeats a message that was not taken.
//
// In each round, an edge asks the others for their reports. No election is needed: all sort the same reports in the
// same way. The chain is not used, so this works while the sequencer is dead. See docs/design/operation.md.

import { hash, randomUUID } from 'node:crypto'
import * as v from 'valibot'
import { type EdgeProblem, edgeProblem } from '../../../base/api/edge.ts'
import { backoffDelayMs } from '../../../base/backoff.ts'
import { type Infer, nonNegative } from '../../../base/schema.ts'
import type { TargetHealth } from '../../health/api/health.ts'
import { explainedSites, type Fact, keyOf, problemFacts, targetFacts, withoutSymptoms } from '../facts.ts'
import { Incidents, type News, problemPace, targetPace, type View } from '../incidents.ts'
import type { Notices, Webhook } from '../notices.ts'
import type { Message } from '../webhook-request.ts'

export const reportSchema = v.object({
  problems: v.array(edgeProblem),
  /** See `Notices.knowledge`. */
  knowledge: nonNegative,
  targetKnowledge: nonNegative,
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
  readonly targets: () => readonly TargetHealth[]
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

const noAllClear = 'If the edge restarts before its disk works again, no all-clear follows.'

type Reporter = Edge & Report

export class Notifier {
  readonly #options: NotifierOptions
  readonly #startedAt: number
  readonly #runId = randomUUID()
  #problems = new Incidents(problemPace)
  #targets = new Incidents(targetPace)
  /** Webhook version that the incidents and the failures belong to. */
  #webhook: number | undefined
  #observedAt: number
  #wasFirst = { problems: false, targets: false }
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
    const { state, targets, self, notices, now } = this.#options
    const isSame = this.#webhook === notices.webhook?.version
    const { problems, ...standing } = state()
    return {
      ...standing,
      problems: this.#unexplained({ ...self, problems }, explainedSites(targets())),
      knowledge: notices.knowledge,
      targetKnowledge: notices.targetKnowledge,
      runningMs: now() - this.#startedAt,
      failures: isSame ? this.#failures : 0,
      pauseMs: isSame && !this.#isUnanswered ? Math.max(0, this.#retryAt - now()) : 0,
      heartbeatFailure: notices.heartbeat && this.#heartbeatFailure,
    }
  }

  #unexplained(report: Pick<Reporter, 'address' | 'problems'>, sites: Iterable<string>): EdgeProblem[] {
    const told = this.#options.notices.told()
    return withoutSymptoms(report, new Set(sites), key =>
      told.get(key)?.isOpen ? told.get(key)!.subjects : [],
    )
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
    const { notices, now, date } = this.#options
    const { webhook } = notices
    // Time spent suspended does not count towards the duration of a problem.
    const passedMs = Math.min(now() - this.#observedAt, 3 * roundMs)
    this.#observedAt = now()
    if (this.#webhook !== webhook?.version) {
      this.#webhook = webhook?.version
      this.#problems = new Incidents(problemPace)
      this.#targets = new Incidents(targetPace)
      this.#retryAt = 0
      this.#endFailures()
    }
    if (webhook === undefined || reports.length === 0) return
    this.#observe(reports, passedMs)
    const { knowledge } = notices
    for (const other of reports.slice(1))
      if (other.knowledge === knowledge && other.pauseMs > 0)
        this.#retryAt = Math.max(this.#retryAt, now() + other.pauseMs)
    const sends = this.#chooseSender(reports)
    const ofProblems = this.#problems.news(notices.told(), date())
    const ofTargets = this.#targets.news(notices.toldTargets(), date())
    const own = [sends.targets && ofTargets, sends.problems && ofProblems].flatMap(news => news || [])
    if ((ofProblems ?? ofTargets) === undefined) this.#endFailures()
    else if (own.length > 0 && now() >= this.#retryAt) await this.#send(webhook, own, reports)
  }

  /** Returns what this edge sends. Waiting a second round lets the previous sender's state replicate. */
  #chooseSender(reports: readonly Reporter[]) {
    const { peer } = this.#options.self
    const was = this.#wasFirst
    const problems = firstOf(reports)?.peer === peer
    const targets = firstOf(bestInformedOfTargets(reports))?.peer === peer
    this.#wasFirst = { problems, targets }
    return { problems: problems && was.problems, targets: targets && was.targets }
  }

  #observe(reports: readonly Reporter[], passedMs: number): void {
    const { notices, others, self, targets } = this.#options
    const warm = reports.filter(({ runningMs }) => runningMs >= warmMs).map(({ address }) => address)
    const unknown = [self, ...others()].map(({ address }) => address).filter(one => !warm.includes(one))
    const delivery = {
      isCutOff: this.#isUnanswered && reports.length === 1 && others().length > 0,
      isHeldUp: reports.some(({ failures }) => failures > 0),
    }
    const all = targets()
    const ofProblems: View = {
      ...delivery,
      facts: problemFacts(reports),
      endingOf: ({ kind, edge }) =>
        kind !== 'edge' && edge !== undefined && unknown.includes(edge) ? 'unknown' : 'over',
    }
    this.#problems.observe(ofProblems, notices.told(), passedMs)
    const isWarm = warm.includes(self.address)
    const { failing, endingOf } = targetFacts(all, isWarm)
    const ofTargets = {
      ...delivery,
      facts: failing,
      mayBeOutdated: !isWarm,
      endingOf: (fact: Fact) => endingOf(fact.target!) ?? 'unknown',
    }
    this.#targets.observe(ofTargets, notices.toldTargets(), passedMs)
  }

  async #send(
    webhook: Webhook & { version: number },
    news: readonly News[],
    reports: readonly Report[],
  ): Promise<void> {
    const { notices, send, onWaiting, now, others } = this.#options
    // No disk stores this message, so a restart takes the knowledge back to its present value.
    const isUnrecorded = others().length === 0 && reports[0]!.problems.some(({ kind }) => kind === 'disk')
    const began = news
      .flatMap(one => one.began)
      .map(fact => (isUnrecorded ? { ...fact, hint: `${fact.hint} ${noAllClear}` } : fact))
    const ended = news.flatMap(one => one.ended)
    const told = news.flatMap(one => one.told)
    const knowledge = notices.knowledge + (told.some(({ target }) => target) ? notices.targetKnowledge : 0)
    // Each attempt has the same id, also on another edge.
    const content = `${knowledge} ${told.map(one => keyOf(one) + one.isOpen)}`
    const id = hash('sha256', isUnrecorded ? content + this.#runId : content).slice(0, 16)
    const failure = await send(webhook, { id, began, ended })
    if (failure === undefined) {
      this.#endFailures()
      return notices.putTold(webhook.version, told)
    }
    const attempts = reports.reduce((sum, { failures }) => sum + failures, 0)
    const backoffMs = backoffDelayMs(retryMs.min, attempts, retryMs.max)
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

/** Returns the edges that know the latest incidents of targets, without restarted ones if there are others. */
function bestInformedOfTargets(reports: readonly Reporter[]): Reporter[] {
  const able = reports.filter(({ isRunning }) => isRunning)
  const latest = Math.max(...able.map(({ targetKnowledge }) => targetKnowledge))
  const informed = able.filter(({ targetKnowledge }) => targetKnowledge === latest)
  const warm = informed.filter(({ runningMs }) => runningMs >= warmMs)
  return warm.length > 0 ? warm : informed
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
