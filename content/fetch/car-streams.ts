// Fetches several blocks in one request: a CAR from one provider, whose blocks are verified as they arrive.
//
// A stream is an optimisation: it ends early if the provider fails, and every block can also be requested alone.

import type { CID } from 'multiformats/cid'
import { peerApi } from '../../base/api/peers.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { Meter } from '../../base/meter.ts'
import { type Block, blockBytesMax } from '../dag/block.ts'
import { listBytesMax } from '../dag/block-batch-car.ts'
import { readCar } from '../dag/car.ts'
import { formatCid } from '../dag/cid.ts'
import { carTarget, carType, verifyCarStream } from '../dag/export-car.ts'
import type { Gateway } from './gateway-interface.ts'
import type { FetchFailure } from './provider-failover.ts'
import type { Provider, Providers } from './provider-lookup.ts'
import type { ProviderStats } from './provider-stats.ts'

/** The blocks from `from`, which belongs to the site `root`, along the path `rest`. */
export type PrefetchStart = { readonly root: CID; readonly from: CID; readonly rest: string }

/**
 * A verified block with its provider. `isCommon`: so many edges have the site that the block is easy to fetch again.
 */
export type Delivery = Block & { readonly from: string; readonly isCommon: boolean }

/**
 * The result of each request, except for failures that this edge caused. `doubtful`: a stream did not match the
 * request, because the provider is dishonest or of another version.
 */
export type OnOutcome = (provider: string, outcome: FetchFailure | 'delivered' | 'doubtful') => void

interface CarStreamsOptions {
  readonly clock: Clock
  readonly meter: Meter
  readonly gateway: Gateway
  readonly providers: Providers
  readonly stats: ProviderStats
  readonly onOutcome?: OnOutcome
  /** Returns the providers of a site, the best one for a request of `bytes` first. */
  readonly find: (
    root: CID,
    fresh: boolean,
    bytes?: number,
  ) => Promise<{ readonly ordered: readonly Provider[]; readonly isCommon: boolean }>
}

/** Leading bytes of a file that come from one provider. The rest comes from several in parallel. */
export const headBytes = 1024 * 1024
/**
 * The provider of a prefetch is chosen by the time for this many bytes, which TCP sends at once. Round trips are known
 * well, rates from a few answers only: they must not send the visitor of a page across the world.
 */
const flightBytes = 14 * 1024
/** Room for `headBytes`, the blocks of the path, and the whole last block. */
const prefetchBytesMax = 4 * 1024 * 1024
/** Room for `listBytesMax`, the last block, and the CIDs. */
const batchBytesMax = listBytesMax + blockBytesMax + 64 * 1024
/** A batch that takes longer ends early: its provider may be slower than others. */
const batchMsMax = 30_000

export class CarStreams {
  readonly #options: CarStreamsOptions

  constructor(options: CarStreamsOptions) {
    this.#options = options
  }

  /**
   * Yields all blocks from one of a site to the first bytes of the file at the end of a path, in one round trip, from
   * one provider. Throws no Fault, because every block can also be requested alone.
   */
  async *prefetch({ root, from, rest }: PrefetchStart): AsyncGenerator<Delivery & { rttMs: number }> {
    const { providers, clock, meter, gateway, stats, find, onOutcome } = this.#options
    const { ordered, isCommon } = await find(root, false, flightBytes)
    const provider = ordered[0]
    if (provider === undefined || gateway.car === undefined) return
    // The first responsible edge shields the only source of a site.
    if (!isCommon && providers.responsible?.(formatCid(root))[0]?.id !== provider.id) return
    const selection = {
      root: from,
      path: rest,
      scope: 'entity',
      bytes: { first: 0, last: headBytes - 1 },
      duplicates: false,
    } as const
    const request = { target: carTarget(selection), accept: carType(false), bytesMax: prefetchBytesMax }
    meter.count('fetch.prefetches')
    try {
      for await (const block of verifyCarStream(selection, gateway.car(provider, request), prefetchBytesMax))
        yield { ...block, from: provider.id, isCommon, rttMs: provider.rttMs ?? 0 }
      onOutcome?.(provider.id, 'delivered')
    } catch (error) {
      this.#failed(error, provider, 'fetch.prefetches.failed')
      // A wrong stream proves no lie. Its provider keeps its rank, so that it is asked for the single block.
      if (isFault(error, 'content/mismatch')) return
      if (!isFault(error, 'content/missing')) stats.interrupted(provider.id, clock.now())
    }
  }

  /**
   * Yields the listed blocks of a site from one complete provider, in this order, without those that it lacks. Throws
   * only the reason of the signal. A preload has none, and uses the same provider as a prefetch.
   */
  async *batch(root: CID, cids: readonly CID[], signal?: AbortSignal): AsyncGenerator<Delivery> {
    const { clock, meter, gateway, stats, find, onOutcome } = this.#options
    const { ordered, isCommon } = await find(root, false, signal ? undefined : flightBytes)
    const usable = ordered.filter(({ id }) => stats.allowsBatches(id, clock.now()))
    const provider = usable.find(({ isComplete }) => isComplete !== false)
    if (provider === undefined || gateway.car === undefined) return
    const late = new AbortController()
    const cancel = clock.after(batchMsMax, () => late.abort(new Error('the batch takes too long')))
    const request = {
      target: peerApi.blocks.path,
      accept: 'application/vnd.ipld.car',
      body: JSON.stringify({ cids: cids.map(formatCid) }),
      bytesMax: batchBytesMax,
      signal: signal ? AbortSignal.any([signal, late.signal]) : late.signal,
    }
    meter.count('fetch.batches')
    try {
      const expected = new Set(cids.map(formatCid))
      const car = gateway.car(provider, request)
      const { blocks } = await readCar(car, { blocksMax: cids.length, bytesMax: batchBytesMax })
      for await (const block of blocks) {
        if (!expected.delete(formatCid(block.cid)))
          throw new Fault('content/mismatch', `${formatCid(block.cid)} was not requested`)
        yield { ...block, from: provider.id, isCommon }
      }
      onOutcome?.(provider.id, 'delivered')
    } catch (error) {
      signal?.throwIfAborted()
      this.#failed(error, provider, 'fetch.batches.failed')
      stats.batchFailed(provider.id, clock.now())
    } finally {
      cancel()
    }
  }

  /** Reports wrong bytes. Throws what is not the fault of the provider. */
  #failed(error: unknown, { id }: Provider, counter: string): void {
    if (!isFault(error)) throw error
    this.#options.meter.count(counter)
    if (error.code === 'content/mismatch') this.#options.onOutcome?.(id, 'doubtful')
  }
}
