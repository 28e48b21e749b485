// Replicates popular keys to more peers, so that they are found in fewer hops (Beehive, NSDI 2004).
//
// A key at level l is stored by every peer that shares l bits with it. Beehive's closed-form solution places a
// given number of copies where they save most hops. The result is a rule that each responsible node can apply
// alone: the key is replicated as widely as its share of all look-ups, divided by the number of copies, stays
// above one bound; half the share means one level deeper. With few look-ups, the number of requests limits
// copies. Request counts travel along the trie to the responsible node once per interval. The total number of
// look-ups is estimated from what peers report, times the number of peers, which follows from the depth of the
// path. Copies spread down the trie like a range query, again when a record changes, and expire unless they are
// renewed. Rejected: passive caching alone (Beehive §4: 1.54 hops instead of 0.98).

import { RateLimiter } from '../../../base/limits/rate-limiter.ts'
import type { PeerId } from '../../peer-id.ts'
import { commonBits, covers, type GridKey } from '../path.ts'
import type { HotRecordCache } from './hot-record-cache.ts'
import { type Copy, type Hits, hitsMax } from './queries-wire.ts'
import { type QueryContext, type QueryEffect, send } from './query-context.ts'
import { routeTo } from './route.ts'

/** `level` is that of the last distribution: a less popular key keeps its copies until they are renewed. */
type KeyPopularity = { rate: number; level: number; spreadAt: number }

/** Copies live for four intervals and are renewed after two, so one lost distribution has no effect. */
const copyIntervals = 4
const renewIntervals = 2
/** Minimum time between two distributions of a frequently changed record. */
const respreadMs = 1000
/** Maximum number of keys counted per interval. */
const countedMax = 16_384
const reportsMax = 64
const sendersMax = 256
/** Maximum number of records of a popular key. */
const recordsPerCopyMax = 32
/**
 * Maximum number of copies for each request of an interval. A copy is renewed every second interval, so copies take at
 * most as many frames as the look-ups themselves: two requests and two answers each.
 */
const copiesPerRequest = 8
/** A key with fewer requests per interval is never popular. */
const rateSpreadMin = 2
/** Rate below which a key is forgotten; equals one look-up three intervals ago. */
const rateMin = 0.1

export class Popularity {
  readonly #context: QueryContext
  readonly #cache: HotRecordCache
  /** Requests in the current interval. At its end, those for this peer's own keys are added to `#popular`. */
  readonly #counts = new Map<string, number>()
  /** Keys whose replication this peer controls. */
  readonly #popular = new Map<string, KeyPopularity>()
  readonly #changed = new Set<string>()
  readonly #budget: RateLimiter
  #lookups = 0
  #reports: number[] = []
  #lookupsMean: number | undefined
  #intervalAt: number | undefined

  constructor(context: QueryContext, cache: HotRecordCache) {
    this.#context = context
    this.#cache = cache
    this.#budget = new RateLimiter({ perS: context.tuning.copiesPerSecond, clientsMax: sendersMax })
  }

  /** Counts a look-up that this peer started. */
  countLookup(): void {
    this.#lookups++
  }

  /** Counts a request that this peer answered, as responsible node or from its cache. */
  countRequest(key: string, count = 1): void {
    if (this.#counts.size < countedMax || this.#counts.has(key))
      this.#counts.set(key, (this.#counts.get(key) ?? 0) + count)
  }

  /** Call it when a record under this key was stored here. */
  changed(key: string): void {
    if (this.#popular.has(key)) this.#changed.add(key)
  }

  reported({ lookups, counts }: Hits): void {
    if (this.#reports.length < reportsMax) this.#reports.push(lookups)
    for (const [key, count] of counts) this.countRequest(key, count)
  }

  copied(copy: Copy, from: PeerId, now: number): QueryEffect[] {
    const { gridKeyOf, tuning, view } = this.#context
    const { path } = view.self()
    const bits = gridKeyOf(copy.key)
    const records = copy.records.filter(({ key }) => key === copy.key)
    const isOurs = !covers(path, bits) && commonBits(path, bits) >= copy.level
    if (!isOurs || records.length === 0 || !this.#budget.take(from, now)) return []
    this.#cache.addPopular(copy.key, records, now + copyIntervals * tuning.popularityIntervalMs, now)
    if (copy.isLast) return []
    const last = view.replicas().map(({ peer }) => send(peer, { ...copy, records, isLast: true }))
    return [...this.#down({ ...copy, records }, Math.max(copy.level, copy.matched)), ...last]
  }

  wake(now: number): QueryEffect[] {
    const { random, tuning } = this.#context
    const effects = [...this.#changed].flatMap(key => {
      const popularity = this.#popular.get(key)
      if (popularity && popularity.spreadAt + respreadMs > now) return []
      this.#changed.delete(key)
      return popularity ? this.#spread(key, popularity, now) : []
    })
    // A random start, so that peers do not report at the same time.
    this.#intervalAt ??= now + random.next() * tuning.popularityIntervalMs
    if (now < this.#intervalAt) return effects
    this.#intervalAt = now + tuning.popularityIntervalMs
    return [...effects, ...this.#endInterval(now)]
  }

  wakeAt(): number {
    let wakeAt = this.#intervalAt ?? 0
    for (const key of this.#changed)
      wakeAt = Math.min(wakeAt, (this.#popular.get(key)?.spreadAt ?? 0) + respreadMs)
    return wakeAt
  }

  #endInterval(now: number): QueryEffect[] {
    const { gridKeyOf, view } = this.#context
    const { path, peer: self } = view.self()
    const responsible = [self, ...view.replicas().map(({ peer }) => peer)].sort()
    const batches = new Map<PeerId, [string, number][]>()
    const mine = new Map<string, number>()
    for (const [key, count] of this.#counts) {
      const bits = gridKeyOf(key)
      const to = covers(path, bits)
        ? deciderOf(bits, responsible)
        : routeTo(this.#context, bits, true).candidates[0]?.peer
      if (to === self) mine.set(key, count)
      else if (to !== undefined) batches.set(to, [...(batches.get(to) ?? []), [key, count]])
    }
    this.#counts.clear()
    const lookups = Math.min(this.#lookups, 0xffff)
    const peers = responsible.length * 2 ** path.length
    const total = this.#totalLookups(peers)
    const reports = [...batches].map(([to, counts]) =>
      send(to, { kind: 'hits', lookups, counts: topOf(counts) }),
    )
    return [...reports, ...this.#updateLevels(mine, { total, peers }, now)]
  }

  /**
   * Estimates the look-ups of all peers in an interval. Values are limited relative to the median of the
   * reports, so that one liar has no effect.
   */
  #totalLookups(peers: number): number {
    const lookups = [this.#lookups, ...this.#reports]
    const middle = lookups.sort((a, b) => a - b)[lookups.length >> 1]!
    const mean = lookups.reduce((sum, value) => sum + Math.min(value, 4 * middle + 4), 0) / lookups.length
    this.#lookupsMean = this.#lookupsMean === undefined ? mean : (this.#lookupsMean + mean) / 2
    this.#lookups = 0
    this.#reports = []
    return Math.max(1, this.#lookupsMean * peers)
  }

  #updateLevels(
    counts: ReadonlyMap<string, number>,
    { total, peers }: { total: number; peers: number },
    now: number,
  ): QueryEffect[] {
    const { tuning, view } = this.#context
    const depth = view.self().path.length
    for (const key of counts.keys())
      if (!this.#popular.has(key) && this.#popular.size < countedMax)
        this.#popular.set(key, { rate: 0, level: depth, spreadAt: Number.NEGATIVE_INFINITY })
    const effects: QueryEffect[] = []
    for (const [key, popularity] of this.#popular) {
      popularity.rate = (popularity.rate + (counts.get(key) ?? 0)) / 2
      const share = popularity.rate < rateSpreadMin ? 0 : popularity.rate / total
      const level = Math.max(levelOf(share, tuning.everywhereShare), affordableLevel(popularity.rate, peers))
      const wanted = Math.min(level, depth)
      const isDue = now - popularity.spreadAt >= renewIntervals * tuning.popularityIntervalMs
      if (wanted < popularity.level || isDue) {
        popularity.level = wanted
        effects.push(...this.#spread(key, popularity, now))
      }
      if (popularity.rate < rateMin) this.#popular.delete(key)
    }
    return effects
  }

  #spread(key: string, popularity: KeyPopularity, now: number): QueryEffect[] {
    const { partition, view } = this.#context
    if (popularity.level >= view.self().path.length) return []
    popularity.spreadAt = now
    const records = partition.get(key, now).slice(0, recordsPerCopyMax)
    if (records.length === 0) return []
    const { level } = popularity
    return this.#down({ kind: 'copy', level, matched: level, isLast: false, key, records }, level)
  }

  /** Sends the copy to one peer of each sibling subtree below `level`, which distributes it further. */
  #down(copy: Copy, level: number): QueryEffect[] {
    const { view } = this.#context
    const effects: QueryEffect[] = []
    for (let below = level + 1; below <= view.self().path.length; below++) {
      const next = view.references(below)[0]
      if (next) effects.push(send(next.peer, { ...copy, matched: below, isLast: false }))
    }
    return effects
  }
}

/** The lowest level at which copies on 2^-level of all peers are justified. */
export function levelOf(share: number, everywhereShare: number): number {
  return share > 0 ? Math.max(0, Math.ceil(Math.log2(everywhereShare / share))) : Number.POSITIVE_INFINITY
}

/** The lowest level with at most `copiesPerRequest` copies for each request. */
function affordableLevel(rate: number, peers: number): number {
  return Math.ceil(Math.log2(peers / (copiesPerRequest * rate)))
}

/** The responsible node that decides about a key. Replicas agree on it if they know each other. */
function deciderOf(bits: GridKey, responsible: readonly PeerId[]): PeerId {
  return responsible[Number.parseInt(bits.slice(-16), 2) % responsible.length]!
}

function topOf(counts: [string, number][]): [string, number][] {
  const most = counts.length > hitsMax ? counts.sort((a, b) => b[1] - a[1]).slice(0, hitsMax) : counts
  return most.map(([key, count]) => [key, Math.min(count, 0xffff)])
}
