// Look-ups: greedy routing along the trie with backtracking (P-Grid, Aberer 2001 §3).
//
// Each hop must share more bits with the key than the one before. The frame states how many, and the receiver
// checks it, which excludes loops. The last hop asks two responsible nodes if two are known: one may have
// failed, and the newer record counts. A responsible node without records asks a replica before it answers. The
// origin of the look-up accepts `missing` only from two peers, because a liar can hide records, though not
// invent them.

import type { PeerId } from '../../peer-id.ts'
import type { SignedRecord } from '../../records/record.ts'
import { commonBits, covers, type GridKey } from '../path.ts'
import type { Reference } from '../view.ts'
import type { HotRecordCache } from './hot-record-cache.ts'
import type { Popularity } from './popularity.ts'
import type { Answer, LookupRequest, Outcome } from './queries-wire.ts'
import { emit, type QueryContext, type QueryEffect, send } from './query-context.ts'
import type { QueryRouter, RoutedQuery } from './query-routing.ts'
import { hopsFrom, routeTo } from './route.ts'

type LookupTask = Pick<LookupRequest, 'key' | 'budget' | 'isFinal' | 'isViaReplica'> & {
  bits: GridKey
  endsAt: number
  answersWanted: number
  /** Whether another peer asks. */
  isForwarded: boolean
}
type Result = { outcome: Outcome; records: readonly SignedRecord[]; hops: number }
type Finish = (result: Result, now: number) => QueryEffect[]

export class Lookups {
  readonly #context: QueryContext
  readonly #router: QueryRouter
  readonly #cache: HotRecordCache
  readonly #popularity: Popularity

  constructor(context: QueryContext, router: QueryRouter, cache: HotRecordCache, popularity: Popularity) {
    this.#context = context
    this.#router = router
    this.#cache = cache
    this.#popularity = popularity
  }

  begin(key: string, now: number, finish: Finish): QueryEffect[] {
    const { gridKeyOf, tuning } = this.#context
    const bits = gridKeyOf(key)
    this.#popularity.countLookup()
    const question = {
      key,
      bits,
      budget: tuning.budget,
      endsAt: now + tuning.lookupMs,
      isFinal: false,
      isViaReplica: false,
    }
    return this.#lookup({ ...question, answersWanted: 2, isForwarded: false }, finish, now)
  }

  receive(request: LookupRequest, from: PeerId, now: number): QueryEffect[] {
    const { gridKeyOf, remoteQueries, tuning, view } = this.#context
    const bits = gridKeyOf(request.key)
    const { path } = view.self()
    if (!remoteQueries.enter(from)) return [send(from, answerOf(request.id, { outcome: 'refused' }, 0))]
    const finish: Finish = (result, at) => {
      remoteQueries.leave(from)
      return [send(from, answerOf(request.id, result, at - now))]
    }
    if (!view.isPlaced() || (commonBits(path, bits) < request.matched && !covers(path, bits)))
      return finish({ outcome: 'misrouted', records: [], hops: 0 }, now)
    const endsAt = now + Math.min(request.waitMs, tuning.lookupMs)
    const budget = Math.min(request.budget, tuning.budget)
    return this.#lookup(
      { ...request, bits, endsAt, budget, answersWanted: 1, isForwarded: true },
      finish,
      now,
    )
  }

  #lookup(question: LookupTask, finish: Finish, now: number): QueryEffect[] {
    const { partition, view } = this.#context
    const { bits, budget, endsAt, isFinal, key, answersWanted } = question
    const isResponsible = view.isPlaced() && covers(view.self().path, bits)
    const records = isResponsible ? partition.get(key, now) : this.#cache.get(key, now)
    if (records.length > 0 && !isFinal) this.#popularity.countRequest(key)
    if (records.length > 0 || isFinal)
      return finish({ outcome: records.length > 0 ? 'ok' : 'missing', records, hops: 0 }, now)
    const route = isResponsible
      ? { candidates: [...view.replicas()], matched: bits.length, isViaReplica: true }
      : routeTo(this.#context, bits, question.isViaReplica)
    if (isResponsible && route.candidates.length === 0)
      return finish({ outcome: 'missing', records, hops: 0 }, now)
    const isPair = route.candidates.slice(0, 2).filter(({ path }) => covers(path, bits)).length === 2
    const width = isPair && (!isResponsible || answersWanted > 1) ? 2 : 1
    const found = (result: Result, at: number): QueryEffect[] => {
      // A peer repeats its own look-up to see a change, such as a further holder of an upload.
      if (question.isForwarded && !isResponsible && result.outcome === 'ok')
        this.#cache.addForwarded(key, result.records, at)
      return finish(result, at)
    }
    const query = new Search({ ...question, ...route, isFinal: isResponsible }, width, found)
    return this.#router.begin({ query, candidates: route.candidates, width, budget, endsAt }, now)
  }
}

class Search implements RoutedQuery {
  readonly #question: LookupTask & { matched: number }
  readonly #width: number
  readonly #finish: Finish
  #records: readonly SignedRecord[] = []
  #hops = 0
  #emptyAnswers = 0

  constructor(question: LookupTask & { matched: number }, width: number, finish: Finish) {
    this.#question = question
    this.#width = width
    this.#finish = finish
  }

  frame(hop: { id: number; budget: number; waitMs: number }): LookupRequest {
    const { isViaReplica, isFinal, key, bits, matched } = this.#question
    return {
      kind: 'lookup',
      ...hop,
      key,
      isFinal,
      isViaReplica,
      matched: isFinal ? 0 : Math.min(matched, bits.length),
    }
  }

  remainingHops({ path }: Reference): number {
    return hopsFrom(path, this.#question.bits)
  }

  take({ hops, outcome, records }: Answer): 'done' | 'soon' | 'wait' | 'more' {
    if (outcome === 'ok') {
      const ours = records.filter(({ key }) => key === this.#question.key)
      if (ours.length === 0) return 'more'
      if (this.#records.length === 0) this.#hops = hops + 1
      this.#records = newestOf([...this.#records, ...ours])
      return this.#width > 1 ? 'soon' : 'done'
    }
    if (outcome !== 'missing') return 'more'
    if (this.#emptyAnswers++ === 0 && this.#records.length === 0) this.#hops = hops + 1
    return this.#emptyAnswers >= this.#question.answersWanted ? 'done' : 'wait'
  }

  end(now: number): QueryEffect[] {
    const outcome = this.#records.length > 0 ? 'ok' : this.#emptyAnswers > 0 ? 'missing' : 'unreachable'
    return this.#finish({ outcome, records: this.#records, hops: this.#hops }, now)
  }
}

/** The record with the highest sequence of each publisher, newest first. */
export function newestOf(records: readonly SignedRecord[]): SignedRecord[] {
  const newest = new Map<PeerId, SignedRecord>()
  for (const record of records)
    if (record.sequence > (newest.get(record.publisher)?.sequence ?? -1)) newest.set(record.publisher, record)
  return [...newest.values()].sort((a, b) => b.sequence - a.sequence)
}

/**
 * The result for the caller at this date, without withdrawals. If only withdrawals were found, the result is
 * `missing`.
 */
export function foundEvent(id: number, { outcome, records, hops }: Result, date: number): QueryEffect {
  const valid = newestOf(records).filter(({ value, expiresAt }) => value.length > 0 && expiresAt > date)
  return emit({
    kind: 'found',
    id,
    records: valid,
    hops,
    outcome: outcome === 'ok' && valid.length === 0 ? 'missing' : outcome,
  })
}

/** The answer frame after `heldMs` of work. */
export function answerOf(
  id: number,
  result: Partial<Omit<Answer, 'kind' | 'id' | 'heldMs'>> & { outcome: Outcome },
  heldMs: number,
): Answer {
  return {
    kind: 'answer',
    id,
    records: [],
    storedBy: [],
    next: '',
    partitions: 0,
    isComplete: true,
    ...result,
    hops: Math.min(result.hops ?? 0, 255),
    heldMs: Math.min(0xffff, Math.max(0, Math.floor(heldMs))),
  }
}
