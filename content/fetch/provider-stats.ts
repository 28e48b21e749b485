// Statistics of each provider, and the order in which providers are queried: who sent wrong data, who fails, how fast
// each is, how many requests each has.
//
// A provider that sent bytes with a wrong hash is banned for a long time. A failing one is moved behind the others for
// a time that doubles with each failure, because a wrong judgement about a slow network must not make content
// unreachable. Among the rest, a block is requested from the provider that is expected to deliver it first: the round
// trip, plus its open requests one after the other at its recent rate, divided by its reputation (join the shortest
// expected queue). So the nearest provider is queried first, and a file of many blocks is spread over several providers
// in proportion to their rates. Providers that are still fetching the site come last.

import { createLatencyQuantiles, type LatencyQuantiles } from './latency-quantiles.ts'
import type { Provider } from './provider-lookup.ts'

export type ProviderStats = {
  /**
   * The usable providers for a request of this size (by default a block), best first. Banned ones are left out; ones in
   * back-off come last.
   */
  order(providers: readonly Provider[], now: number, bytes?: number): readonly Provider[]
  /** A provider is usable while it is neither banned nor in back-off. */
  isUsable(id: string, now: number): boolean
  /** Returns the time after which an answer is later than 95 % of this provider's answers. */
  hedgeMs(id: string): number
  requested(provider: Provider, now: number): void
  /** The request of `askedAt` was answered. */
  delivered(id: string, bytes: number, requestedAt: number, now: number): void
  /** Another provider answered first, although this one was queried earlier. */
  overtaken(id: string, sentAt: number, now: number): void
  /** The provider lacked the block, or the request was cancelled: a neutral result. */
  ended(id: string, now: number): void
  failed(id: string, now: number): void
  mismatched(id: string, now: number): void
  /** The provider interrupted a stream, which `requested` does not count. */
  interrupted(id: string, now: number): void
  /** Whether to request many blocks at once: false for a while after `batchFailed`. */
  allowsBatches(id: string, now: number): boolean
  /** The provider may have a version without batches. Single blocks are requested as before. */
  batchFailed(id: string, now: number): void
  /** Removes failures that were caused by this edge. */
  forgive(ids: Iterable<string>): void
}

type ProviderEntry = {
  failures: number
  behindUntil: number
  outUntil: number
  singleUntil: number
  /** Whether its last answer came in time. */
  isProven: boolean
  readonly times: LatencyQuantiles
  openRequests: number
  /** `busyMs` is counted up to this time. */
  countedAt: number
  busyMs: number
  bytes: number
}

export type ProviderStatsOptions = {
  readonly banMs: number
  /** This delay applies to providers without enough answers. */
  readonly hedgeMs: number
}

const backOffMs = 1000
/** The back-off grows from 1 s to 32 s. */
const doublingsMax = 5
/** Blocks are requested one by one for this long after a failed batch. */
const singleMs = 10_000
const providersMax = 10_000
/** An unknown provider counts as if 10 Mbit/s had been measured for `presumedMs`. */
const presumedBytesPerMs = 1250
const presumedMs = 200
/** The rate covers about the last two busy seconds. */
const busyMsMax = 4000
/** An older rate is ignored. */
const rateLifeMs = 60_000
const blockBytes = 256 * 1024
const trustMin = 0.01
/** This factor limits `hedgeMs` for peers that are always slow. */
const hedgeFactorMax = 4
const hedgeMsMin = 10

export function createProviderStats(options: ProviderStatsOptions): ProviderStats {
  const entries = new Map<string, ProviderEntry>()
  const entryOf = (id: string): ProviderEntry => {
    const entry = entries.get(id) ?? newEntry()
    entries.delete(id)
    entries.set(id, entry)
    if (entries.size > providersMax) entries.delete(entries.keys().next().value!)
    return entry
  }
  const end = (entry: ProviderEntry, now: number): void => {
    account(entry, now)
    entry.openRequests = Math.max(0, entry.openRequests - 1)
  }
  const fail = (entry: ProviderEntry, now: number): void => {
    end(entry, now)
    entry.behindUntil = now + backOffMs * 2 ** Math.min(entry.failures, doublingsMax)
    entry.failures++
  }
  /** Returns the expected time to delivery. Penalties separate the groups. */
  const costOf = (provider: Provider, now: number, bytes: number): number => {
    const entry = entries.get(provider.id)
    const ms = ((provider.rttMs ?? 0) + queueMs(entry, now, bytes)) / Math.max(trustMin, provider.trust ?? 1)
    const isBehind = (entry?.behindUntil ?? 0) > now
    return ms + (provider.isComplete === false ? 1e9 : 0) + (isBehind ? 1e12 : 0)
  }
  return {
    order(providers, now, bytes = blockBytes) {
      const usable = providers.filter(({ id }) => (entries.get(id)?.outUntil ?? 0) <= now)
      const costs = new Map(usable.map(provider => [provider, costOf(provider, now, bytes)]))
      return usable.sort((a, b) => costs.get(a)! - costs.get(b)!)
    },
    isUsable(id, now) {
      const { outUntil, behindUntil } = entries.get(id) ?? newEntry()
      return Math.max(outUntil, behindUntil) <= now
    },
    hedgeMs(id) {
      const own = entries.get(id)?.times.quantile(0.95) ?? options.hedgeMs
      return Math.min(hedgeFactorMax * options.hedgeMs, Math.max(hedgeMsMin, own))
    },
    requested({ id, rttMs = 0 }, now) {
      const entry = entryOf(id)
      account(entry, now)
      // The round trip does not count for the rate.
      if (entry.openRequests++ === 0) entry.countedAt += rttMs
    },
    delivered(id, bytes, startedAt, now) {
      const entry = entryOf(id)
      end(entry, now)
      entry.times.add(now - startedAt)
      entry.bytes += bytes
      Object.assign(entry, { isProven: true, failures: 0, behindUntil: 0 })
    },
    overtaken(id, sentAt, now) {
      const entry = entryOf(id)
      entry.times.add(now - sentAt)
      // One answer in twenty exceeds the 95th percentile. Two in a row, or the first of all, count as a failure.
      if (entry.isProven) end(entry, now)
      else fail(entry, now)
      entry.isProven = false
    },
    ended: (id, now) => end(entryOf(id), now),
    failed: (id, now) => fail(entryOf(id), now),
    mismatched(id, now) {
      const entry = entryOf(id)
      end(entry, now)
      entry.outUntil = now + options.banMs
    },
    interrupted(id, now) {
      entryOf(id).behindUntil = now + backOffMs
    },
    allowsBatches: (id, now) => (entries.get(id)?.singleUntil ?? 0) <= now,
    batchFailed(id, now) {
      entryOf(id).singleUntil = now + singleMs
    },
    forgive(ids) {
      for (const id of ids) Object.assign(entryOf(id), { failures: 0, behindUntil: 0 })
    },
  }
}

function newEntry(): ProviderEntry {
  const busy = { openRequests: 0, countedAt: 0, busyMs: 0, bytes: 0 }
  return {
    failures: 0,
    behindUntil: 0,
    outUntil: 0,
    singleUntil: 0,
    isProven: false,
    times: createLatencyQuantiles(),
    ...busy,
  }
}

/** Returns the time until the provider would have delivered its open requests and this one. */
function queueMs(entry: ProviderEntry | undefined, now: number, bytesWanted: number): number {
  const isFresh = entry !== undefined && (entry.openRequests > 0 || now - entry.countedAt < rateLifeMs)
  const { busyMs, bytes, openRequests } = isFresh ? entry : { busyMs: 0, bytes: 0, openRequests: 0 }
  const bytesPerMs = (bytes + presumedBytesPerMs * presumedMs) / (busyMs + presumedMs)
  return (openRequests * blockBytes + bytesWanted) / bytesPerMs
}

/** Adds the busy time since the last call. Older times lose weight. */
function account(entry: ProviderEntry, now: number): void {
  if (entry.openRequests > 0) entry.busyMs += Math.max(0, now - entry.countedAt)
  entry.countedAt = entry.openRequests > 0 ? Math.max(now, entry.countedAt) : now
  if (entry.busyMs < busyMsMax) return
  entry.busyMs /= 2
  entry.bytes /= 2
}
