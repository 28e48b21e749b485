// Sends a query to one of several peers, and to the next one if that peer is silent or cannot help
// (backtracking).
//
// Queries are forwarded recursively and answers return on the same path. With iterative routing the origin would ask
// every peer on the path itself, and a new connection takes five round trips more than an answer. Against a liar on the
// path, the query is sent through a second first hop (`lookup.ts`). Against silence there is a timeout of a few round
// trips per hop, after which the next peer is asked as well, while the first can still answer. The budget limits the
// frames that one query can cause: each attempt passes on half of what is left, so all frames together never exceed the
// origin's budget.

import type { PeerId } from '../../peer-id.ts'
import type { Reference } from '../view.ts'
import type { Answer, QueryMessage } from './queries-wire.ts'
import { emit, type QueryContext, type QueryEffect, send } from './query-context.ts'

/** A query that any of several peers can answer. */
export interface RoutedQuery {
  frame(hop: { id: number; budget: number; waitMs: number }): QueryMessage
  /** Estimates the number of hops after this peer. */
  remainingHops(peer: Reference): number
  /**
   * Processes an answer. `done`: no other peer is needed. `soon`: peers already asked may still answer within a
   * short time. `wait`: another answer is needed, preferably from a peer already asked. `more`: the answer was
   * useless, ask the next peer.
   */
  take(answer: Answer, from: PeerId): 'done' | 'soon' | 'wait' | 'more'
  /** Called once: when the query is done, when all peers were asked, or on timeout. */
  end(now: number): QueryEffect[]
}

export type QueryRoute = {
  readonly query: RoutedQuery
  /** The best candidate comes first. */
  readonly candidates: readonly Reference[]
  /** Number of peers asked at the start. */
  readonly width: number
  readonly budget: number
  readonly endsAt: number
}

type PendingQuery = {
  readonly query: RoutedQuery
  readonly left: Reference[]
  budget: number
  endsAt: number
  attempts: number
  isDone: boolean
}

type Attempt = {
  readonly pending: PendingQuery
  readonly peer: PeerId
  /** Expected number of further hops. */
  readonly hops: number
  readonly sentAt: number
  /** When to ask another peer; `Infinity` once one was asked. */
  nextRequestAt: number
  readonly endsAt: number
}

/** Share of the remaining budget that an attempt passes on. The attempt itself costs one frame. */
const budgetShare = 1 / 2
/** The receiver gets a tenth less time, so that its answer still arrives in time. */
const waitShare = 0.9
/** How long a peer that timed out is asked last. */
const timedOutMs = 60_000

export class QueryRouter {
  readonly #context: QueryContext
  readonly #attempts = new Map<number, Attempt>()
  readonly #pending = new Set<PendingQuery>()
  /** When each peer timed out. */
  readonly #timedOut = new Map<PeerId, number>()
  #nextAt = Number.POSITIVE_INFINITY

  constructor(context: QueryContext) {
    this.#context = context
  }

  begin({ query, candidates, width, budget, endsAt }: QueryRoute, now: number): QueryEffect[] {
    const { openQueriesMax } = this.#context.tuning
    if (this.#pending.size >= openQueriesMax || this.#attempts.size >= 4 * openQueriesMax)
      return query.end(now)
    const responsive = candidates.filter(({ peer }) => !this.#hasTimedOut(peer, now))
    const timedOut = candidates.filter(({ peer }) => this.#hasTimedOut(peer, now))
    const pending: PendingQuery = {
      query,
      left: [...responsive, ...timedOut],
      budget,
      endsAt,
      attempts: 0,
      isDone: false,
    }
    this.#pending.add(pending)
    this.#wakeBy(endsAt)
    const effects: QueryEffect[] = []
    for (let i = 0; i < width; i++) effects.push(...this.#attempt(pending, now))
    return pending.attempts > 0 ? effects : this.#end(pending, now)
  }

  /** Answers that match no open attempt are ignored. */
  answered(answer: Answer, from: PeerId, now: number): QueryEffect[] {
    const attempt = this.#attempts.get(answer.id)
    if (attempt?.peer !== from) return []
    const { hops, pending, sentAt } = attempt
    this.#attempts.delete(answer.id)
    this.#timedOut.delete(from)
    // A responsible peer without the record asks another one as well.
    const isForwarded = hops === 0 && answer.hops > 0 && answer.outcome === 'ok'
    const isOutdated = isForwarded || answer.outcome === 'misrouted'
    this.#context.view.answered(from, Math.max(0, now - sentAt - answer.heldMs), isOutdated)
    if (pending.isDone) return []
    pending.attempts--
    const effects: QueryEffect[] = []
    const result = pending.query.take(answer, from)
    if (result === 'done') return this.#end(pending, now)
    if (result === 'soon') {
      pending.left.length = 0
      pending.endsAt = Math.min(pending.endsAt, now + this.#context.tuning.secondAnswerMs)
      this.#wakeBy(pending.endsAt)
    } else if (result === 'more' || pending.attempts === 0) effects.push(...this.#attempt(pending, now))
    return pending.attempts > 0 ? effects : [...effects, ...this.#end(pending, now)]
  }

  /** Sends the queries of a peer that the driver cannot reach to the next peer immediately. */
  lost(peer: PeerId, now: number): QueryEffect[] {
    const effects: QueryEffect[] = []
    for (const [id, attempt] of this.#attempts)
      if (attempt.peer === peer) effects.push(...this.#giveUp(id, attempt, now))
    return effects
  }

  wake(now: number): QueryEffect[] {
    if (now < this.#nextAt) return []
    const effects: QueryEffect[] = []
    for (const [id, attempt] of this.#attempts) {
      if (attempt.endsAt <= now) effects.push(...this.#giveUp(id, attempt, now))
      else if (attempt.nextRequestAt <= now) {
        attempt.nextRequestAt = Number.POSITIVE_INFINITY
        this.#noteTimeout(attempt.peer, now)
        if (!attempt.pending.isDone) effects.push(...this.#attempt(attempt.pending, now))
      }
    }
    for (const pending of this.#pending) if (pending.endsAt <= now) effects.push(...this.#end(pending, now))
    this.#nextAt = Number.POSITIVE_INFINITY
    for (const { endsAt, nextRequestAt } of this.#attempts.values())
      this.#wakeBy(Math.min(endsAt, nextRequestAt))
    for (const { endsAt } of this.#pending) this.#wakeBy(endsAt)
    return effects
  }

  wakeAt(): number {
    return this.#nextAt
  }

  #attempt(pending: PendingQuery, now: number): QueryEffect[] {
    const { answerMs, tuning } = this.#context
    const budget = Math.floor((pending.budget - 1) * budgetShare)
    const next = pending.left.shift()
    if (next === undefined || pending.budget < 1) return []
    const distanceMs = Math.min(answerMs(next.peer), tuning.answerMsMax)
    const waitMs = Math.floor((pending.endsAt - now) * waitShare - distanceMs)
    if (waitMs <= 0) return this.#attempt(pending, now)
    pending.budget -= 1 + budget
    pending.attempts++
    const id = this.#context.newId()
    const hops = pending.query.remainingHops(next)
    const slackMs = tuning.slackMs + 1.5 * distanceMs + hops * tuning.hopMs
    const attempt = {
      pending,
      hops,
      peer: next.peer,
      sentAt: now,
      nextRequestAt: now + slackMs,
      endsAt: pending.endsAt,
    }
    this.#attempts.set(id, attempt)
    this.#wakeBy(attempt.nextRequestAt)
    return [send(next.peer, pending.query.frame({ id, budget, waitMs }))]
  }

  #giveUp(id: number, { peer, pending }: Attempt, now: number): QueryEffect[] {
    this.#attempts.delete(id)
    this.#noteTimeout(peer, now)
    this.#context.view.silent(peer, now)
    const effects: QueryEffect[] = [emit({ kind: 'silent', peer })]
    if (pending.isDone) return effects
    pending.attempts--
    effects.push(...this.#attempt(pending, now))
    return pending.attempts > 0 ? effects : [...effects, ...this.#end(pending, now)]
  }

  #end(pending: PendingQuery, now: number): QueryEffect[] {
    pending.isDone = true
    this.#pending.delete(pending)
    return pending.query.end(now)
  }

  #noteTimeout(peer: PeerId, now: number): void {
    if (this.#timedOut.size >= this.#context.tuning.openQueriesMax) this.#timedOut.clear()
    this.#timedOut.set(peer, now)
  }

  #hasTimedOut(peer: PeerId, now: number): boolean {
    const since = this.#timedOut.get(peer)
    return since !== undefined && now - since < timedOutMs
  }

  #wakeBy(at: number): void {
    this.#nextAt = Math.min(this.#nextAt, at)
  }
}
