// Statistics of each provider, and the order in which providers are queried: who sent wrong data, who fails, how fast
// each is, how many requests each has.
//
// A provider that sent bytes with a wrong hash is banned for a long time. A failing one is moved behind the others for
// a time that doubles with each failure, because a wrong judgement about a slow network must not make content
// unreachable. Among the rest, a block is requested from the provider that is expected to deliver it first: the round
// trip, plus its open requests one after the other at its recent rate, divided by its reputation (join the shortest
// expected queue). So the nearest provider is queried first, and a file of many blocks is spread over several providers
// in proportion to their rates. Providers that are still fetching the site come last.

import { backoffDelayMs } from '../../base/backoff.ts'
import { boundedCache } from '../../base/cache-bound.ts'
import { LatencyQuantiles } from './latency-quantiles.ts'
import type { Provider } from './provider-lookup.ts'

export type ProviderStatsOptions = {
  readonly banMs: number
  /** Hedge delay for providers with too few samples. */
  readonly hedgeMs: number
}

const backOffMs = 1000
const backOffMsMax = 32_000
/** How long blocks are requested one by one after a failed batch. */
const singleMs = 10_000
const providersMax = 10_000
/** Initial estimate for an unknown provider: 10 Mbit/s, weighted as if measured for `presumedMs`. */
const presumedBytesPerMs = 1250
const presumedMs = 200
/** The rate covers about the last two busy seconds. */
const busyMsMax = 4000
const rateLifeMs = 60_000
const blockBytes = 256 * 1024
const trustMin = 0.01
/** Maximum hedge delay for consistently slow peers, as a multiple of `hedgeMs`. */
const hedgeFactorMax = 4
const hedgeMsMin = 10

export class ProviderStats {
  readonly #options: ProviderStatsOptions
  readonly #entries = boundedCache<string, Entry>(providersMax)

  constructor(options: ProviderStatsOptions) {
    this.#options = options
  }

  /** Sorts providers for a request of this size, best first. Banned ones are left out; ones in back-off come last. */
  order(providers: readonly Provider[], now: number, bytes = blockBytes): readonly Provider[] {
    const usable = providers.filter(({ id }) => (this.#entries.peek(id)?.outUntil ?? 0) <= now)
    const costs = new Map(usable.map(provider => [provider, this.#costOf(provider, now, bytes)]))
    return usable.sort((a, b) => costs.get(a)! - costs.get(b)!)
  }

  /** Whether a provider is neither banned nor in back-off. */
  isUsable(id: string, now: number): boolean {
    const { outUntil, behindUntil } = this.#entries.peek(id) ?? unknown
    return Math.max(outUntil, behindUntil) <= now
  }

  /** Returns the time after which an answer is later than 95 % of this provider's answers. */
  hedgeMs(id: string): number {
    const own = this.#entries.peek(id)?.times.quantile(0.95) ?? this.#options.hedgeMs
    return Math.min(hedgeFactorMax * this.#options.hedgeMs, Math.max(hedgeMsMin, own))
  }

  requested({ id, rttMs = 0 }: Provider, now: number): void {
    const entry = this.#entryOf(id)
    entry.account(now)
    // The round trip does not count for the rate.
    if (entry.openRequests++ === 0) entry.countedAt += rttMs
  }

  delivered(id: string, bytes: number, requestedAt: number, now: number): void {
    const entry = this.#entryOf(id)
    entry.end(now)
    entry.times.add(now - requestedAt)
    entry.bytes += bytes
    Object.assign(entry, { isProven: true, failures: 0, behindUntil: 0 })
  }

  /** The visitor left, or another provider answered first, so the latency of this one is unknown. */
  cancelled(id: string, requestedAt: number, now: number): void {
    if (now - requestedAt < this.hedgeMs(id)) this.ended(id, now)
    else this.overtaken(id, requestedAt, now)
  }

  /** Another provider answered first, although this one was queried earlier. */
  overtaken(id: string, requestedAt: number, now: number): void {
    const entry = this.#entryOf(id)
    entry.times.add(now - requestedAt)
    // One answer in twenty exceeds the 95th percentile. Two in a row, or the first of all, count as a failure.
    if (entry.isProven) entry.end(now)
    else this.failed(id, now)
    entry.isProven = false
  }

  /** The provider lacked the block, or the request was cancelled: a neutral result. */
  ended(id: string, now: number): void {
    this.#entryOf(id).end(now)
  }

  failed(id: string, now: number): void {
    const entry = this.#entryOf(id)
    entry.end(now)
    entry.behindUntil = now + backoffDelayMs(backOffMs, entry.failures++, backOffMsMax)
  }

  mismatched(id: string, now: number): void {
    this.ended(id, now)
    this.#entryOf(id).outUntil = now + this.#options.banMs
  }

  /** The provider interrupted a stream, which `requested` does not count. */
  interrupted(id: string, now: number): void {
    this.#entryOf(id).behindUntil = now + backOffMs
  }

  /** Whether to request many blocks at once: false for a while after `batchFailed`. */
  allowsBatches(id: string, now: number): boolean {
    return (this.#entries.peek(id) ?? unknown).singleUntil <= now
  }

  /** The provider may have a version without batches. Single blocks are requested as before. */
  batchFailed(id: string, now: number): void {
    this.#entryOf(id).singleUntil = now + singleMs
  }

  /** Removes failures that were caused by this edge. */
  forgive(ids: Iterable<string>): void {
    for (const id of ids) Object.assign(this.#entryOf(id), { failures: 0, behindUntil: 0 })
  }

  #entryOf(id: string): Entry {
    const entry = this.#entries.peek(id) ?? new Entry()
    this.#entries.set(id, entry)
    return entry
  }

  /** Returns the expected time to delivery. Penalties separate the groups. */
  #costOf({ id, rttMs = 0, trust = 1, isComplete }: Provider, now: number, bytes: number): number {
    const entry = this.#entries.peek(id) ?? unknown
    const ms = (rttMs + entry.queueMs(now, bytes)) / Math.max(trustMin, trust)
    return ms + (isComplete === false ? 1e9 : 0) + (entry.behindUntil > now ? 1e12 : 0)
  }
}

class Entry {
  failures = 0
  behindUntil = 0
  outUntil = 0
  singleUntil = 0
  /** Whether its last answer came in time. */
  isProven = false
  readonly times = new LatencyQuantiles()
  openRequests = 0
  /** Time up to which `busyMs` is counted. */
  countedAt = 0
  busyMs = 0
  bytes = 0

  /** Returns the time until the provider would have delivered its open requests and this one. */
  queueMs(now: number, bytesWanted: number): number {
    const isFresh = this.openRequests > 0 || now - this.countedAt < rateLifeMs
    const { busyMs, bytes, openRequests } = isFresh ? this : unknown
    const bytesPerMs = (bytes + presumedBytesPerMs * presumedMs) / (busyMs + presumedMs)
    return (openRequests * blockBytes + bytesWanted) / bytesPerMs
  }

  end(now: number): void {
    this.account(now)
    this.openRequests = Math.max(0, this.openRequests - 1)
  }

  /** Adds the busy time since the last call. Older times lose weight. */
  account(now: number): void {
    if (this.openRequests > 0) this.busyMs += Math.max(0, now - this.countedAt)
    this.countedAt = this.openRequests > 0 ? Math.max(now, this.countedAt) : now
    if (this.busyMs < busyMsMax) return
    this.busyMs /= 2
    this.bytes /= 2
  }
}

const unknown: Readonly<Entry> = new Entry()
