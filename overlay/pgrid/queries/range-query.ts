// Range queries: all records with a grid key in [from, to). Each partition is asked exactly once (P-Grid, Datta
// 2005 §4).
//
// The peer that receives a subtree reads its own records and passes each sibling subtree below that overlaps
// the range to one reference. Asking all at once is the shower algorithm, which takes as long as the trie is
// deep. Asking one after the other until there are enough records is the min-max traversal, which suits "the
// first hundred". Answers return on the same path and are merged in order at each peer, so every frame is
// bounded and each peer only receives answers from the few peers that it asked. The result is complete if every
// subtree reported a complete result.

import type { PeerId } from '../../peer-id.ts'
import { recordBytes, type SignedRecord } from '../../records/record.ts'
import { boundAfter, commonBits, covers, type GridKey, keyBitsMax, type Path, sibling } from '../path.ts'
import type { Reference } from '../view.ts'
import { answerOf } from './lookup.ts'
import { type Answer, type RangeRequest, recordsBytesMax } from './queries-wire.ts'
import type { QueryContext, QueryEffect } from './query-context.ts'
import { send } from './query-context.ts'
import type { QueryRouter, RoutedQuery } from './query-routing.ts'
import { hopsFrom } from './route.ts'

type Result = {
  records: readonly SignedRecord[]
  next: GridKey | ''
  isComplete: boolean
  partitions: number
  hops: number
}
type Finish = (result: Result, now: number) => QueryEffect[]
type Task = Pick<RangeRequest, 'prefix' | 'from' | 'to' | 'countMax' | 'isInOrder' | 'budget'> & {
  endsAt: number
}
/** A subtree that another peer must answer for; level 0: this peer's own part. */
type Subtree = { readonly level: number; readonly prefix: Path; result: Result | undefined }

const nothing: Result = { records: [], next: '', isComplete: false, partitions: 0, hops: 0 }
/** Larger answers would exceed a frame of 64 KiB. */
const countMaxMax = 500

export class Ranges {
  readonly #context: QueryContext
  readonly #router: QueryRouter

  constructor(context: QueryContext, router: QueryRouter) {
    this.#context = context
    this.#router = router
  }

  begin(
    range: { from: GridKey; to: GridKey | ''; countMax: number; isInOrder: boolean },
    now: number,
    finish: Finish,
  ): QueryEffect[] {
    const { rangeBudget, rangeMs } = this.#context.tuning
    return this.#read({ ...range, prefix: '', budget: rangeBudget, endsAt: now + rangeMs }, finish, now)
  }

  receive(request: RangeRequest, sender: PeerId, now: number): QueryEffect[] {
    const { remoteQueries, tuning, view } = this.#context
    const { budget, id, matched, waitMs } = request
    const { path } = view.self()
    if (!view.isPlaced() || commonBits(path, request.prefix) < Math.min(matched, path.length))
      return [send(sender, answerOf(id, { outcome: 'misrouted' }, 0))]
    if (!remoteQueries.enter(sender)) return [send(sender, answerOf(id, { outcome: 'refused' }, 0))]
    const finish: Finish = (result, at) => {
      remoteQueries.leave(sender)
      return [send(sender, answerOf(id, { ...result, outcome: 'ok' }, at - now))]
    }
    const endsAt = now + Math.min(waitMs, tuning.rangeMs)
    return this.#read({ ...request, budget: Math.min(budget, tuning.rangeBudget), endsAt }, finish, now)
  }

  #read(task: Task, finish: Finish, now: number): QueryEffect[] {
    const { view } = this.#context
    const { path } = view.self()
    const countMax = Math.min(task.countMax, countMaxMax)
    // Before this peer has a position, other peers must answer the whole range.
    if (!view.isPlaced())
      return this.#atOnce({ ...task, countMax }, [{ level: 1, prefix: '', result: undefined }], finish, now)
    // The query asks for a part of this peer's partition.
    const own = task.prefix.length > path.length ? task.prefix : path
    const subtrees: Subtree[] = []
    for (let level = task.prefix.length + 1; level <= path.length; level++) {
      const prefix = sibling(path, level)
      if (meets(prefix, task)) subtrees.push({ level, prefix, result: undefined })
    }
    const result = meets(own, task) ? this.#own(task, own, now) : undefined
    subtrees.push({ level: 0, prefix: own, result })
    subtrees.sort((a, b) => (a.prefix < b.prefix ? -1 : 1))
    const all = { ...task, countMax }
    return task.isInOrder
      ? this.#oneByOne(all, subtrees, 0, finish, now)
      : this.#atOnce(all, subtrees, finish, now)
  }

  /** Returns this peer's own records in the range. */
  #own({ countMax, from, to }: Task, path: Path, now: number): Result {
    const { gridKeyOf, partition } = this.#context
    const end = boundAfter(path)
    const low = laterOf(from, path)
    const high = to === '' || (end !== undefined && end < to) ? end : to
    const records = partition.range(low, high, Math.min(countMax, countMaxMax) + 1, now)
    return bounded({ ...nothing, records, isComplete: true, partitions: 1 }, countMax, gridKeyOf)
  }

  #atOnce(task: Task, subtrees: Subtree[], finish: Finish, now: number): QueryEffect[] {
    const away = subtrees.filter(({ level }) => level > 0)
    let open = away.length
    const done = (at: number): QueryEffect[] => {
      const parts = subtrees.map(({ level, result }) => result ?? (level > 0 ? nothing : undefined))
      return finish(merged(parts, task.countMax, this.#context.gridKeyOf), at)
    }
    if (open === 0) return done(now)
    // A subtree one level higher is twice as large and gets twice the budget.
    const budgetOf = (subtree: Subtree): number => Math.floor(task.budget / 2 ** (1 + away.indexOf(subtree)))
    away.sort((a, b) => a.level - b.level)
    return away.flatMap(subtree =>
      this.#ask(task, subtree, Math.max(1, budgetOf(subtree)), now, (result, at) => {
        subtree.result = result
        return --open === 0 ? done(at) : []
      }),
    )
  }

  #oneByOne(task: Task, subtrees: Subtree[], index: number, finish: Finish, now: number): QueryEffect[] {
    const { gridKeyOf } = this.#context
    const before = subtrees
      .slice(0, index)
      .map(({ level, result }) => result ?? (level > 0 ? nothing : undefined))
    const soFar = merged(before, task.countMax, gridKeyOf)
    const subtree = subtrees[index]
    if (!subtree || soFar.next !== '') return finish(soFar, now)
    if (soFar.records.length >= task.countMax)
      return finish({ ...soFar, next: laterOf(subtree.prefix, task.from) }, now)
    if (subtree.level === 0) return this.#oneByOne(task, subtrees, index + 1, finish, now)
    const rest = { ...task, countMax: task.countMax - soFar.records.length }
    return this.#ask(rest, subtree, Math.max(1, Math.floor(task.budget / 2)), now, (result, at) => {
      subtree.result = result
      return this.#oneByOne(task, subtrees, index + 1, finish, at)
    })
  }

  #ask(task: Task, subtree: Subtree, budget: number, now: number, finish: Finish): QueryEffect[] {
    const { answerMs, view } = this.#context
    const target = laterOf(subtree.prefix, task.from)
    const candidates = (view.isPlaced() ? view.references(subtree.level) : view.firstHops())
      .filter(({ path }) => covers(path, subtree.prefix))
      .map(peer => {
        const shared = meets(peer.path, task) ? keyBitsMax : commonBits(peer.path, target)
        return { peer, shared, distanceMs: answerMs(peer.peer) }
      })
      .sort((a, b) => b.shared - a.shared || a.distanceMs - b.distanceMs)
      .map(({ peer }) => peer)
    const query = new RangeQuery(task, subtree, target, finish)
    return this.#router.begin({ query, candidates, width: 1, budget, endsAt: task.endsAt }, now)
  }
}

class RangeQuery implements RoutedQuery {
  readonly #task: Task
  readonly #subtree: Subtree
  readonly #target: GridKey
  readonly #finish: Finish
  #result = nothing

  constructor(task: Task, subtree: Subtree, target: GridKey, finish: Finish) {
    this.#task = task
    this.#subtree = subtree
    this.#target = target
    this.#finish = finish
  }

  frame(hop: { id: number; budget: number; waitMs: number }): RangeRequest {
    const { countMax, from, isInOrder, to } = this.#task
    const { prefix } = this.#subtree
    return { kind: 'range', ...hop, prefix, matched: prefix.length, from, to, countMax, isInOrder }
  }

  /**
   * A shower visits as many hops as the trie is deep, a traversal as many partitions as the subtree can have.
   */
  remainingHops({ path }: Reference): number {
    const bits = Math.max(0, path.length - this.#subtree.prefix.length)
    return 2 + (this.#task.isInOrder ? 2 ** Math.min(bits, 16) : hopsFrom(path, this.#target))
  }

  take({ hops, isComplete, next, outcome, partitions, records }: Answer): 'done' | 'more' {
    if (outcome !== 'ok') return 'more'
    this.#result = { records, next, isComplete, partitions, hops: hops + 1 }
    return 'done'
  }

  end(now: number): QueryEffect[] {
    return this.#finish(this.#result, now)
  }
}

function laterOf(a: GridKey, b: GridKey): GridKey {
  if (a > b) return a
  return b
}

function meets(prefix: Path, { from, to }: { from: GridKey; to: GridKey | '' }): boolean {
  const end = boundAfter(prefix)
  return (to === '' || prefix < to) && (end === undefined || end > from)
}

/** Merges the parts in order. Records after a truncated part are dropped; the caller continues from `next`. */
function merged(
  parts: readonly (Result | undefined)[],
  countMax: number,
  gridKeyOf: QueryContext['gridKeyOf'],
): Result {
  let sum: Result = { ...nothing, isComplete: true }
  for (const part of parts) {
    if (!part) continue
    const isCut = sum.next !== ''
    sum = {
      records: isCut ? sum.records : [...sum.records, ...part.records],
      next: isCut ? sum.next : part.next,
      isComplete: sum.isComplete && part.isComplete,
      partitions: Math.min(sum.partitions + part.partitions, 0xffff),
      hops: Math.max(sum.hops, part.hops),
    }
  }
  return bounded(sum, countMax, gridKeyOf)
}

/**
 * Truncates to `countMax` records and the size of a frame, and never between two records with the same grid
 * key, unless all have the same one.
 */
function bounded(result: Result, countMax: number, gridKeyOf: QueryContext['gridKeyOf']): Result {
  const { records } = result
  let room = recordsBytesMax
  let count = 0
  while (count < Math.min(records.length, countMax) && (room -= recordBytes(records[count]!)) >= 0) count++
  if (count === records.length) return result
  const cutKey = gridKeyOf(records[count]!.key)
  let whole = count
  while (whole > 0 && gridKeyOf(records[whole - 1]!.key) === cutKey) whole--
  if (whole > 0) return { ...result, records: records.slice(0, whole), next: cutKey }
  return { ...result, records: records.slice(0, count), next: `${cutKey}0`.slice(0, keyBitsMax) }
}
