// Fetches blocks from their providers: drives the state machine of a hedged fetch with a clock and a gateway, and
// verifies what arrives.
//
// While few providers have a site completely, its responsible edges are queried first, in their order. They fetch
// blocks that they lack, and the first of them queries the source. So the source receives one request for all readers
// of all edges, and one for each responsible edge while they disagree about their order. An edge that fetches for
// another edge never asks responsible edges in turn, so requests cannot go round in circles. Popular sites come from
// the nearest provider.
//
// Providers are untrusted: bytes are hashed here before anything uses them. A provider can waste one request, is then
// banned, and what it sent is reported.

import type { CID } from 'multiformats/cid'
import { toHex } from '../../base/bytes.ts'
import { createKeyedSemaphore, type KeyedSemaphore } from '../../base/concurrency/keyed-semaphore.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { Meter } from '../../base/meter.ts'
import { type Block, blockBytesMax, verifiedBlock } from '../dag/block.ts'
import { formatCid } from '../dag/cid.ts'
import { sha256 } from '../dag/hash-functions.ts'
import { type CarStreams, createCarStreams, type Delivery, type OnOutcome } from './car-streams.ts'
import type { BlockRequest, Clock, Gateway } from './gateway-interface.ts'
import { createLocalFaultDetector, type LocalFaultDetector } from './local-fault-detector.ts'
import {
  createProviderFailover,
  type FailoverEffect,
  type FetchFailure,
  type ProviderFailover,
  type ProviderFailoverOptions,
} from './provider-failover.ts'
import { createProviderCache, type Provider, type Providers } from './provider-lookup.ts'
import { createProviderStats, type ProviderStats } from './provider-stats.ts'

/** `provider` sent bytes with the hash `sentSha256` (hexadecimal) when it was asked for `cid`. */
export type MismatchReport = { readonly provider: string; readonly cid: string; readonly sentSha256: string }

export type FetchOptions = Omit<ProviderFailoverOptions, 'hedgeMs'> & {
  readonly providers: Providers
  readonly gateway: Gateway
  readonly clock: Clock
  readonly meter: Meter
  /** A second provider is queried after this delay, while the latency of the first one is unknown. */
  readonly hedgeMs: number
  readonly requestsPerProviderMax: number
  /** A list of providers is used for this long without a refresh. */
  readonly cacheTtlMs: number
  /** With fewer complete providers, the responsible edges are queried before the others. */
  readonly coldBelow: number
  /** A provider that sent wrong bytes is banned for this long. */
  readonly banMs: number
  /** Receives each provider that could not be reached or failed: it may be dead. */
  readonly onFailing?: (id: string) => void
  readonly onMismatch?: (report: MismatchReport) => void
  readonly onOutcome?: OnOutcome
}

export type FetchRequest = {
  readonly cid: CID
  /** The providers of this site are asked for the block. */
  readonly root: CID
  /** Whether responsible edges may be asked to fetch the block. False for a request of another edge. */
  readonly queriesResponsible: boolean
}

export type BlockFetcher = CarStreams & {
  /** Throws `content/missing` after the last provider failed, or the reason of the signal. */
  block(request: FetchRequest, signal: AbortSignal): Promise<Delivery>
  /** Looks up the providers of a site, so that its next reader need not wait for that. */
  refreshProviders(root: CID): Promise<void>
}

/** At most this many requests wait for one provider. */
const waitingMax = 256
/** Timeouts are this many times as long while this edge's own connection is the suspect. */
const suspectFactor = 2

export function createBlockFetcher(options: FetchOptions): BlockFetcher {
  const { clock } = options
  const cache = createProviderCache(options.providers, { freshMs: options.cacheTtlMs })
  const stats = createProviderStats(options)
  const localFaults = createLocalFaultDetector()
  const slots = createKeyedSemaphore({ takenMax: options.requestsPerProviderMax, waitingMax })
  const context: FetchContext = { ...options, stats, localFaults, slots }

  const find = async (root: CID, fresh: boolean, bytes?: number) => {
    const found = await cache.find(root, clock.now(), fresh)
    const isCommon = found.filter(({ isComplete }) => isComplete !== false).length >= options.coldBelow
    return { ordered: stats.order(found, clock.now(), bytes), isCommon }
  }

  const block: BlockFetcher['block'] = ({ cid, root, queriesResponsible: usesResponsible }, signal) => {
    const factor = localFaults.excused(clock.now()).length > 0 ? suspectFactor : 1
    const hedgeMs = (id: string): number => factor * stats.hedgeMs(id)
    const fetch = createProviderFailover({ ...options, hedgeMs, timeoutMs: factor * options.timeoutMs })
    let isCommon = false
    return run(fetch, {
      clock,
      signal,
      missing: () => new Fault('content/missing', `no provider delivered ${formatCid(cid)}`),
      async find(fresh) {
        const found = await find(root, fresh)
        isCommon = found.isCommon
        const responsible =
          isCommon || !usesResponsible ? [] : (options.providers.responsible?.(formatCid(root)) ?? [])
        const usable = responsible.filter(({ id }) => stats.isUsable(id, clock.now()))
        return [...usable.map(edge => ({ ...edge, fetches: true })), ...found.ordered]
      },
      async request(provider, stop) {
        const result = await request(context, provider, { cid, root, bytesMax: blockBytesMax, signal: stop })
        return typeof result === 'string' ? result : { ...result, from: provider.id, isCommon }
      },
    })
  }

  return {
    block,
    ...createCarStreams({ ...options, stats, find }),
    refreshProviders: async root => void (await cache.find(root, clock.now(), true)),
  }
}

type FetchContext = Pick<
  FetchOptions,
  'clock' | 'meter' | 'gateway' | 'onFailing' | 'onMismatch' | 'onOutcome'
> & {
  readonly stats: ProviderStats
  readonly localFaults: LocalFaultDetector
  readonly slots: KeyedSemaphore
}

/** A request that exceeds its timeout is aborted with this reason. */
const timedOut = new Error('another provider takes the place of this one')

async function request(
  context: FetchContext,
  provider: Provider,
  wanted: BlockRequest,
): Promise<Block | FetchFailure> {
  const { clock, meter, stats, localFaults } = context
  const { id } = provider
  const release = await context.slots.take(id, wanted.signal).catch(() => undefined)
  if (release === undefined) return 'failed'
  const requestedAt = clock.now()
  meter.count('fetch.requests')
  stats.requested(provider, requestedAt)
  try {
    const bytes = await context.gateway.get(provider, wanted)
    const block = verify(context, id, wanted.cid, bytes)
    localFaults.delivered()
    stats.delivered(id, bytes.length, requestedAt, clock.now())
    context.onOutcome?.(id, 'delivered')
    return block
  } catch (error) {
    const { aborted, reason } = wanted.signal
    const failure = aborted ? 'failed' : failureOf(error)
    if (aborted && reason !== timedOut) recordCancelled(stats, id, requestedAt, clock.now())
    else recordFailure(context, id, failure)
    return failure
  } finally {
    release()
  }
}

/** The reader left, or another provider answered first: the latency of this one is unknown. */
function recordCancelled(stats: ProviderStats, id: string, sentAt: number, now: number): void {
  if (now - sentAt < stats.hedgeMs(id)) stats.ended(id, now)
  else stats.overtaken(id, sentAt, now)
}

function recordFailure(
  { clock, meter, stats, localFaults, onFailing, onOutcome }: FetchContext,
  id: string,
  failure: FetchFailure,
): void {
  const now = clock.now()
  meter.count(`fetch.${failure}`)
  if (failure === 'missing') stats.ended(id, now)
  if (failure === 'mismatched') stats.mismatched(id, now)
  if (failure !== 'failed') {
    onOutcome?.(id, failure)
    return
  }
  stats.failed(id, now)
  localFaults.failed(id, now)
  const excused = localFaults.excused(now)
  if (excused.length === 0) {
    onFailing?.(id)
    onOutcome?.(id, failure)
    return
  }
  meter.count('fetch.localFaults')
  stats.forgive(excused)
}

/** Throws as `verifiedBlock`, after reporting a mismatch. */
function verify({ onMismatch }: FetchContext, id: string, cid: CID, bytes: Uint8Array): Block {
  try {
    return verifiedBlock(cid, bytes)
  } catch (error) {
    if (isFault(error, 'content/mismatch')) {
      onMismatch?.({ provider: id, cid: formatCid(cid), sentSha256: toHex(sha256(bytes)) })
    }
    throw error
  }
}

type FetchRun = {
  readonly clock: Clock
  readonly signal: AbortSignal
  missing(): Fault
  find(fresh: boolean): Promise<readonly Provider[]>
  /** Never throws. */
  request(provider: Provider, stop: AbortSignal): Promise<Delivery | FetchFailure>
}

/** Runs a hedged fetch: turns its effects into requests, and its next deadline into one timer. */
function run(fetch: ProviderFailover, task: FetchRun): Promise<Delivery> {
  const { clock, signal } = task
  return new Promise((resolve, reject) => {
    const stops = new Map<string, AbortController>()
    let isOver = false
    let cancelTimer = (): void => {}
    const end = (settle: () => void): void => {
      if (isOver) return
      isOver = true
      for (const stop of stops.values()) stop.abort()
      cancelTimer()
      signal.removeEventListener('abort', abort)
      settle()
    }
    const fail = (error: unknown): void => end(() => reject(error))
    const abort = (): void => fail(signal.reason)
    const find = (fresh: boolean): void => {
      task
        .find(fresh)
        .then(providers => apply(fetch.found(providers, clock.now())))
        .catch(fail)
    }
    const startRequest = (provider: Provider): void => {
      const stop = new AbortController()
      stops.set(provider.id, stop)
      const settle = (result: Delivery | FetchFailure): void => {
        if (stops.get(provider.id) === stop) stops.delete(provider.id)
        if (typeof result !== 'string') end(() => resolve(result))
        else if (!stop.signal.aborted) apply(fetch.failed(provider.id, result, clock.now()))
      }
      task.request(provider, stop.signal).then(settle).catch(fail)
    }
    const apply = (effects: readonly FailoverEffect[]): void => {
      if (isOver) return
      for (const effect of effects) {
        if (effect.do === 'ask') startRequest(effect.provider)
        else if (effect.do === 'drop') stops.get(effect.id)?.abort(timedOut)
        else if (effect.do === 'find') find(true)
        else fail(task.missing())
      }
      cancelTimer()
      const wakeAt = fetch.wakeAt()
      if (isOver || wakeAt === Number.POSITIVE_INFINITY) return
      cancelTimer = clock.after(wakeAt - clock.now(), () => apply(fetch.wake(clock.now())))
    }
    if (signal.aborted) return abort()
    signal.addEventListener('abort', abort)
    find(false)
  })
}

function failureOf(error: unknown): FetchFailure {
  if (isFault(error, 'content/missing')) return 'missing'
  if (isFault(error, 'content/mismatch') || isFault(error, 'bytes/too-large')) return 'mismatched'
  return 'failed'
}
