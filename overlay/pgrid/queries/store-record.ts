// Stores a record at a responsible node, which passes it on to its replicas and reports which peers have it.
//
// "Stored" means stored on disk: the driver sends no acknowledgement before accepted data is flushed. The
// responsible node waits for the acknowledgements of the first few replicas, for a part of the requester's time
// limit, so that the reported number is reliable.

import type { PeerId } from '../../peer-id.ts'
import type { SignedRecord } from '../../records/record.ts'
import { commonBits, covers, type GridKey } from '../path.ts'
import type { Reference } from '../view.ts'
import type { HotRecordCache } from './hot-record-cache.ts'
import { answerOf } from './lookup.ts'
import type { Answer, Outcome, PutRequest } from './queries-wire.ts'
import { type QueryContext, type QueryEffect, send } from './query-context.ts'
import type { QueryRouter, RoutedQuery } from './query-routing.ts'
import type { UpdateDistribution } from './replicate-record.ts'
import { hopsFrom, routeTo } from './route.ts'

type PutTask = { record: SignedRecord; bits: GridKey; budget: number; endsAt: number; isViaReplica: boolean }
type Result = { outcome: Outcome; storedBy: readonly PeerId[]; hops: number }
type Finish = (result: Result, now: number) => QueryEffect[]

export class Puts {
  readonly #context: QueryContext
  readonly #router: QueryRouter
  readonly #cache: HotRecordCache
  readonly #distribution: UpdateDistribution

  constructor(
    context: QueryContext,
    router: QueryRouter,
    cache: HotRecordCache,
    distribution: UpdateDistribution,
  ) {
    this.#context = context
    this.#router = router
    this.#cache = cache
    this.#distribution = distribution
  }

  begin(record: SignedRecord, now: number, finish: Finish): QueryEffect[] {
    const { gridKeyOf, tuning } = this.#context
    const endsAt = now + tuning.lookupMs
    return this.#store(
      { record, bits: gridKeyOf(record.key), budget: tuning.budget, endsAt, isViaReplica: false },
      finish,
      now,
    )
  }

  receive(
    { budget, id, isViaReplica, matched, records, waitMs }: PutRequest,
    from: PeerId,
    now: number,
  ): QueryEffect[] {
    const { gridKeyOf, remoteQueries, tuning, view } = this.#context
    const [record] = records
    if (!record) return [send(from, answerOf(id, { outcome: 'refused' }, 0))] // the record was rejected by validation
    const bits = gridKeyOf(record.key)
    const { path } = view.self()
    if (!remoteQueries.enter(from)) return [send(from, answerOf(id, { outcome: 'refused' }, 0))]
    const finish: Finish = (result, at) => {
      remoteQueries.leave(from)
      return [send(from, answerOf(id, result, at - now))]
    }
    if (!view.isPlaced() || (commonBits(path, bits) < matched && !covers(path, bits)))
      return finish({ outcome: 'misrouted', storedBy: [], hops: 0 }, now)
    const endsAt = now + Math.min(waitMs, tuning.lookupMs)
    return this.#store(
      { record, bits, budget: Math.min(budget, tuning.budget), endsAt, isViaReplica },
      finish,
      now,
    )
  }

  #store(task: PutTask, finish: Finish, now: number): QueryEffect[] {
    const { partition, view } = this.#context
    const { bits, budget, endsAt, isViaReplica, record } = task
    this.#cache.dropForwarded(record.key)
    let route = routeTo(this.#context, bits, isViaReplica)
    if (view.isPlaced() && covers(view.self().path, bits)) {
      const kept = partition.put(record, now)
      if (kept !== 'refused' && kept !== 'stale') return this.#spread(kept === 'stored', task, finish, now)
      if (kept === 'stale' || isViaReplica) return finish({ outcome: kept, storedBy: [], hops: 0 }, now)
      route = { candidates: [...view.replicas()], matched: view.self().path.length, isViaReplica: true }
    }
    const query = new RoutedPut({ ...task, ...route }, finish)
    return this.#router.begin({ query, candidates: route.candidates, width: 1, budget, endsAt }, now)
  }

  #spread(isNew: boolean, { record, endsAt }: PutTask, finish: Finish, now: number): QueryEffect[] {
    const self = this.#context.view.self().peer
    if (!isNew) return finish({ outcome: 'known', storedBy: [self], hops: 0 }, now)
    const waitUntil = now + (endsAt - now) / 3
    return this.#distribution.begin(record, waitUntil, now, (others, at) =>
      finish({ outcome: 'ok', storedBy: [self, ...others], hops: 0 }, at),
    )
  }
}

class RoutedPut implements RoutedQuery {
  readonly #task: PutTask & { matched: number }
  readonly #finish: Finish
  #result: Result = { outcome: 'unreachable', storedBy: [], hops: 0 }

  constructor(task: PutTask & { matched: number }, finish: Finish) {
    this.#task = task
    this.#finish = finish
  }

  frame(hop: { id: number; budget: number; waitMs: number }): PutRequest {
    const { bits, isViaReplica, matched, record } = this.#task
    return { kind: 'put', ...hop, isViaReplica, matched: Math.min(matched, bits.length), records: [record] }
  }

  remainingHops({ path }: Reference): number {
    return hopsFrom(path, this.#task.bits) + 1 // the responsible node asks its replicas
  }

  take({ storedBy, hops, outcome }: Answer): 'done' | 'more' {
    if (outcome === 'misrouted' || outcome === 'missing') return 'more'
    this.#result = { outcome, storedBy, hops: hops + 1 }
    return outcome === 'unreachable' || outcome === 'refused' ? 'more' : 'done'
  }

  end(now: number): QueryEffect[] {
    return this.#finish(this.#result, now)
  }
}
