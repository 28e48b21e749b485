// Fetches blocks from their providers: drives the state machine of a hedged fetch with a clock and a gateway, and
// verifies what arrives.
//
// While few providers have a site completely, its responsible edges are queried first, in their order. They fetch
// blocks that they lack, and the first of them queries the source. So the source receives one request for all visitors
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
import type { Clock } from '../../base/io/clock.ts'
import type { Meter } from '../../base/meter.ts'
import { type Block, blockBytesMax, verifiedBlock } from '../dag/block.ts'
import { formatCid } from '../dag/cid.ts'
import { sha256 } from '../dag/hash-functions.ts'
import { CarStreams, type Delivery, type OnOutcome } from './car-streams.ts'
import type { BlockRequest, Gateway } from './gateway-interface.ts'
import { LocalFaultDetector } from './local-fault-detector.ts'
import {
  createProviderFailover,
  type FailoverEffect,
  type FetchFailure,
  type ProviderFailover,
  type ProviderFailoverOptions,
} from './provider-failover.ts'
import { createProviderCache, type Provider, type ProviderCache, type Providers } from './provider-lookup.ts'
import { ProviderStats } from './provider-stats.ts'

/** `provider` sent bytes with the hash `sentSha256` (hexadecimal) when it was asked for `cid`. */
export type MismatchReport = { readonly provider: string; readonly cid: string; readonly sentSha256: string }

export type FetchOptions = Omit<ProviderFailoverOptions, 'hedgeMs'> & {
  readonly providers: Providers
  readonly gateway: Gateway
  readonly clock: Clock
  readonly meter: Meter
  /** Delay before a second provider is queried, while the first one's latency is unknown. */
  readonly hedgeMs: number
  readonly requestsPerProviderMax: number
  /** How long a provider list is cached. */
  readonly cacheTtlMs: number
  /** With fewer complete providers, the responsible edges are queried before the others. */
  readonly coldBelow: number
  /** How long a provider that sent wrong bytes is banned. */
  readonly banMs: number
  /** Receives each provider that could not be reached or failed: it may be dead. */
  readonly onFailing?: (id: string) => void
  readonly onMismatch?: (report: MismatchReport) => void
  readonly onOutcome?: OnOutcome
}

export type FetchRequest = {
  readonly cid: CID
  /** Site whose providers are asked for the block. */
  readonly root: CID
  /** Whether responsible edges may be asked to fetch the block. False for a request of another edge. */
  readonly queriesResponsible: boolean
  /** No visitor waits for the block. */
  readonly isBulk?: boolean
  /** A response cannot begin without the block, so it does not queue behind downloads. */
  readonly isOnPath?: boolean
}

/** Maximum queued requests per provider. */
const waitingMax = 256
/** Timeout multiplier while this edge's own connection is suspected. */
const suspectFactor = 2
/** A hedge transfers a block twice, and closes the connection of the loser. Copies of sites therefore hedge late. */
const bulkHedgeMsMin = 1000
/** Abort reason for a request that timed out. */
const timedOut = new Error('the block did not arrive in time')

export class BlockFetcher {
  readonly streams: CarStreams
  readonly #options: FetchOptions
  readonly #cache: ProviderCache
  readonly #stats: ProviderStats
  readonly #slots: KeyedSemaphore
  readonly #localFaults = new LocalFaultDetector()

  constructor(options: FetchOptions) {
    this.#options = options
    this.#cache = createProviderCache(options.providers, { freshMs: options.cacheTtlMs })
    this.#stats = new ProviderStats(options)
    this.#slots = createKeyedSemaphore({ takenMax: options.requestsPerProviderMax, waitingMax })
    this.streams = new CarStreams({ ...options, stats: this.#stats, find: this.#find })
  }

  /** Throws `content/missing` after the last provider failed, or the reason of the signal. */
  block(
    { cid, root, queriesResponsible, isBulk, isOnPath }: FetchRequest,
    signal: AbortSignal,
  ): Promise<Delivery> {
    const { clock, providers, timeoutMs } = this.#options
    const factor = this.#localFaults.excused(clock.now()).length > 0 ? suspectFactor : 1
    const hedgeMs = (id: string): number =>
      factor * Math.max(this.#stats.hedgeMs(id), isBulk ? bulkHedgeMsMin : 0)
    let isCommon = false
    /** Edges that have searched in vain. Each further search would repeat all their rounds within one of ours. */
    const lacking = new Set<string>()
    return run(createProviderFailover({ ...this.#options, hedgeMs, timeoutMs: factor * timeoutMs }), {
      clock,
      signal,
      missing: () => new Fault('content/missing', `no provider delivered ${formatCid(cid)}`),
      find: async fresh => {
        const found = await this.#find(root, fresh)
        isCommon = found.isCommon
        const responsible =
          isCommon || !queriesResponsible ? [] : (providers.responsible?.(formatCid(root)) ?? [])
        const usable = responsible.filter(({ id }) => this.#stats.isUsable(id, clock.now()))
        return [...usable.map(edge => ({ ...edge, fetches: !lacking.has(edge.id) })), ...found.ordered]
      },
      request: async (provider, stop) => {
        const wanted = { cid, root, bytesMax: blockBytesMax, signal: stop }
        const result = await this.#request(provider, wanted, isOnPath)
        if (result === 'missing' && provider.fetches) lacking.add(provider.id)
        return typeof result === 'string' ? result : { ...result, from: provider.id, isCommon }
      },
    })
  }

  /** Looks up the providers of a site, so that its next visitor need not wait for that. */
  async refreshProviders(root: CID): Promise<void> {
    await this.#cache.find(root, this.#options.clock.now(), true)
  }

  readonly #find = async (root: CID, fresh: boolean, bytes?: number) => {
    const { clock, coldBelow } = this.#options
    const found = await this.#cache.find(root, clock.now(), fresh)
    const isCommon = found.filter(({ isComplete }) => isComplete !== false).length >= coldBelow
    return { ordered: this.#stats.order(found, clock.now(), bytes), isCommon }
  }

  async #request(provider: Provider, wanted: BlockRequest, isOnPath = false): Promise<Block | FetchFailure> {
    const { clock, meter, gateway, onOutcome } = this.#options
    const { id } = provider
    const release = await this.#slots.take(`${id} ${isOnPath}`, wanted.signal).catch(() => undefined)
    if (release === undefined) return 'failed'
    const requestedAt = clock.now()
    meter.count('fetch.requests')
    this.#stats.requested(provider, requestedAt)
    try {
      const block = this.#verify(id, wanted.cid, await gateway.get(provider, wanted))
      this.#localFaults.delivered()
      this.#stats.delivered(id, block.bytes.length, requestedAt, clock.now())
      onOutcome?.(id, 'delivered')
      return block
    } catch (error) {
      const { aborted, reason } = wanted.signal
      const failure = aborted ? 'failed' : failureOf(error)
      if (aborted && reason !== timedOut) this.#stats.cancelled(id, requestedAt, clock.now())
      else this.#recordFailure(id, failure)
      return failure
    } finally {
      release()
    }
  }

  #recordFailure(id: string, failure: FetchFailure): void {
    const { clock, meter, onFailing, onOutcome } = this.#options
    const now = clock.now()
    meter.count(`fetch.${failure}`)
    if (failure === 'missing') this.#stats.ended(id, now)
    else if (failure === 'mismatched') this.#stats.mismatched(id, now)
    else {
      this.#stats.failed(id, now)
      this.#localFaults.failed(id, now)
      const excused = this.#localFaults.excused(now)
      if (excused.length > 0) {
        meter.count('fetch.localFaults')
        this.#stats.forgive(excused)
        return
      }
      onFailing?.(id)
    }
    onOutcome?.(id, failure)
  }

  /** Throws as `verifiedBlock`, after reporting a mismatch. */
  #verify(provider: string, cid: CID, bytes: Uint8Array): Block {
    try {
      return verifiedBlock(cid, bytes)
    } catch (error) {
      if (isFault(error, 'content/mismatch'))
        this.#options.onMismatch?.({ provider, cid: formatCid(cid), sentSha256: toHex(sha256(bytes)) })
      throw error
    }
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
        else if (effect.do === 'drop') stops.get(effect.id)?.abort(effect.isTimeout ? timedOut : undefined)
        else if (effect.do === 'find') find(effect.fresh)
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
