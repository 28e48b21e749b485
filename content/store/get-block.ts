// Returns a block by its CID from memory, disk or a provider. Everything above this folder reads blocks here.
//
// A block from a provider is stored, which is how an edge that serves a site becomes a provider of it. Storing may
// fail (the store is full of pinned sites) without affecting the visitor. Concurrent visitors of one block share one
// fetch. A visitor that walks a path receives the blocks of the path and the beginning of the file in one round trip
// where possible.

import type { CID } from 'multiformats/cid'
import { createKeyedSemaphore } from '../../base/concurrency/keyed-semaphore.ts'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { isFault } from '../../base/fault.ts'
import type { StoredFile } from '../../base/file-part.ts'
import { allocateSharedCache, type CacheMemory } from '../../base/io/threads/byte-cache.ts'
import { type Block, verifiedBlock } from '../dag/block.ts'
import { formatCid, rawCodec } from '../dag/cid.ts'
import { createBlockBatches } from '../fetch/block-batches.ts'
import { BlockFetcher, type FetchOptions, type FetchRequest } from '../fetch/block-fetcher.ts'
import { type Delivery, headBytes, type PrefetchStart } from '../fetch/car-streams.ts'
import { warmupBlock } from '../fetch/connection-warmup.ts'
import { createPrefetcher, type PathPosition } from '../fetch/prefetch.ts'
import { createSitePreload } from '../fetch/site-preload.ts'
import type { BlockStore } from './block-store.ts'
import { type Found, LocalBlocks, type Source } from './local-blocks.ts'

export type BlocksOptions = FetchOptions & {
  readonly store: BlockStore
  readonly memoryBytesMax: number
  readonly mayPreload?: (root: CID, cid: CID) => boolean
}

export type BlockContext = {
  /** The site whose providers are queried; by default the block itself. */
  readonly root?: CID
  /** The position on a path from the root: the blocks of the remaining path may be fetched with this one. */
  readonly position?: PathPosition
  /** The request comes from another edge, because this edge is responsible for the root. */
  readonly isForPeer?: boolean
  /** No visitor waits for the block. */
  readonly isBulk?: boolean
  readonly signal?: AbortSignal
  /** Called before the block is returned. */
  readonly onSource?: (source: Source) => void
}

export type SiteBlockRequest = {
  readonly root: CID
  readonly isSmall: boolean
  readonly signal: AbortSignal
}

export type Blocks = {
  /** The cached blocks, for the `LocalBlocks` of other threads. */
  readonly memory: CacheMemory
  /** Returns verified bytes, which callers must not change. Throws `content/missing`, or the reason of the signal. */
  get(cid: CID, context?: BlockContext): Promise<Uint8Array>
  /**
   * For an edge that stores the whole site and requests hundreds of its blocks at once. Small ones arrive in batches;
   * of the others, a few are fetched at a time. For a leaf that a batch has stored, it returns only the size. Throws as
   * `get`.
   */
  getOfSite(cid: CID, request: SiteBlockRequest): Promise<Uint8Array | number>
  /** Looks up the providers of a site in advance. */
  findProviders(root: CID): Promise<void>
  /** The file of a verified block on this machine; undefined for small blocks, and for those that `get` has to hash. */
  file(cid: CID): StoredFile | undefined
  /** Lends a block that is in memory (`lendBytes`). `cid` is written as by `formatCid`. */
  inMemory(cid: string): Uint8Array | undefined
  /** Lends a block of the site `root` from the disk, if that needs no waiting. Otherwise `get` has to. */
  fromDisk(cid: string, root: string): Uint8Array | undefined
  /** Returns a block of this machine or the warm-up block, and never fetches one. */
  local(cid: CID): Promise<Uint8Array | undefined>
  /** Verifies and stores a block, whose bytes the caller may free afterwards. Throws as `Store.put`. */
  put(block: Block): Promise<void>
  /** Removes a block from memory. */
  forget(cid: CID): void
  usage(): { memoryBytes: number; fetching: number }
}

/** Fetches of single blocks for one site that is stored as a whole. */
export const siteFetchesMax = 8
/** With a nearer provider, a preload saves less time than it takes. */
const preloadRttMsMin = 20
const writesBehindMax = 64

export function createBlocks(options: BlocksOptions): Blocks {
  const { meter } = options
  const fetch = new BlockFetcher(options)
  const here = new LocalBlocks(
    options.store,
    allocateSharedCache({ bytesMax: options.memoryBytesMax }),
    meter,
  )
  const keep = (block: Block, isCommon: boolean, isBulk = false): Promise<unknown> => {
    here.remember(formatCid(block.cid), block.bytes, isBulk)
    return write(options, block, isCommon)
  }
  let writesBehind = 0
  /** Waits for the disk only if it is far behind. The thread that writes has a low priority, and a queue. */
  const keepBehind = async (block: Delivery): Promise<void> => {
    const written = keep(block, block.isCommon).finally(() => writesBehind--)
    if (++writesBehind > writesBehindMax) await written
  }
  const reads = createSingleFlight<Found | undefined>()
  const fetches = createSingleFlight<Found>()

  const preload = createSitePreload({
    ...options,
    local: async cid => (await here.find(cid))?.bytes,
    batch: (root, cids) => fetch.streams.batch(root, cids),
    keep: keepBehind,
  })
  /** Stores the blocks of a prefetch stream. Its visitors do not wait for the disk. */
  async function* open(start: PrefetchStart): AsyncGenerator<Delivery> {
    const writes: Promise<unknown>[] = []
    let isFar = false
    for await (const block of fetch.streams.prefetch(start)) {
      writes.push(keep(block, block.isCommon))
      isFar = block.rttMs >= preloadRttMsMin
      yield block
    }
    // The warm connection is free again.
    if (isFar) void preload.start(start.root)
    await Promise.all(writes)
  }
  const prefetcher = createPrefetcher({ ...options, open, headBytes, silenceMs: options.hedgeMs })

  const load = async (
    request: FetchRequest,
    position: PathPosition | undefined,
    signal: AbortSignal,
  ): Promise<Found> => {
    const { cid, isBulk } = request
    await preload.wait(request.root, cid)
    const found = await here.find(cid, isBulk)
    if (found !== undefined) return found
    const prefetched = await prefetcher.get(cid, request.root, position, signal)
    const isOnPath = position !== undefined
    const block = prefetched ?? (await fetch.block({ ...request, isOnPath }, signal))
    meter.count(prefetched ? 'blocks.prefetched' : 'blocks.fetched')
    if (prefetched === undefined) await (isOnPath ? keepBehind(block) : keep(block, block.isCommon, isBulk))
    return { bytes: block.bytes, source: { from: 'peer', which: block.from } }
  }

  const get: Blocks['get'] = async (
    cid,
    { root = cid, isForPeer = false, isBulk = false, position, signal, onSource } = {},
  ) => {
    const hot = here.cached(cid)
    if (hot !== undefined) {
      onSource?.(hot.source)
      return hot.bytes
    }
    // Choosing providers takes longer than reading a stored block.
    const isStored = await options.store.has(cid)
    const stored = isStored && (await reads.join(formatCid(cid), () => here.find(cid, isBulk), signal))
    if (stored) {
      onSource?.(stored.source)
      return stored.bytes
    }
    const site = formatCid(root)
    // If no responsible edge precedes this one, its visitors and requesting edges share one fetch.
    const usesResponsible = !isForPeer && (options.providers.responsible?.(site).length ?? 0) > 0
    // By block and site, because sites have different providers.
    const key = `${formatCid(cid)} ${site} ${usesResponsible}`
    const work = (stop: AbortSignal) =>
      load({ cid, root, queriesResponsible: usesResponsible, isBulk }, position, stop).catch(async error => {
        // A publisher uploads to an edge that takes too long to copy a site, and then waits for this fetch.
        const uploaded = isFault(error, 'content/missing') ? await here.find(cid, isBulk) : undefined
        if (uploaded === undefined) throw error
        return uploaded
      })
    const { bytes, source } = await fetches.join(key, work, signal)
    onSource?.(source)
    return bytes
  }

  return {
    get,
    getOfSite: createSiteFetch(options, { fetch, here, get }),
    findProviders: root => fetch.refreshProviders(root),
    memory: here.cache.memory,
    file: here.file,
    inMemory: here.inMemory,
    fromDisk: here.fromDisk,
    local: async cid => (await here.find(cid, true))?.bytes ?? warmupBlock(cid),
    async put({ cid, bytes }) {
      await options.store.put({ cid, bytes })
      // The store verifies only the blocks that it lacks, and wrong bytes must not be accepted as a stored block.
      verifiedBlock(cid, bytes)
      // The end of the upload reads the folders again. Files enter the memory when a visitor requests them.
      if (cid.code !== rawCodec) here.remember(formatCid(cid), bytes, true)
    },
    forget: here.forget,
    usage: () => ({ memoryBytes: here.cache.usedBytes, fetching: fetches.size() }),
  }
}

type SiteFetchOptions = Pick<Blocks, 'get'> & {
  readonly fetch: BlockFetcher
  readonly here: LocalBlocks
}

type Batched = { readonly cid: CID; readonly result: ReturnType<Blocks['getOfSite']> }

function createSiteFetch(
  options: BlocksOptions,
  { fetch, here, get }: SiteFetchOptions,
): Blocks['getOfSite'] {
  /** Callers wait for long, so V8 has moved them to its old generation. Bytes that they receive would follow them. */
  const store = async (block: Delivery): Batched['result'] => {
    const isStored = await write(options, block, block.isCommon)
    return isStored && block.cid.code === rawCodec ? block.bytes.length : block.bytes
  }
  /**
   * Stores the blocks of a batch before the stream ends, so that a slow disk slows the next batch. Memory is for blocks
   * that visitors request.
   */
  async function* open(root: CID, cids: readonly CID[], signal: AbortSignal): AsyncGenerator<Batched> {
    const writes: Promise<unknown>[] = []
    for await (const block of fetch.streams.batch(root, cids, signal)) {
      const result = store(block)
      writes.push(result)
      yield { cid: block.cid, result }
    }
    await Promise.all(writes)
  }
  const batches = createBlockBatches(open)
  const slots = createKeyedSemaphore({ takenMax: siteFetchesMax, waitingMax: Number.POSITIVE_INFINITY })
  return async (cid, { root, isSmall, signal }) => {
    const found = await here.find(cid, true)
    if (found !== undefined) return found.bytes
    const batched = isSmall ? await batches.get(cid, root, signal) : undefined
    if (batched !== undefined) {
      options.meter.count('blocks.batched')
      return batched.result
    }
    // Visitors share the fetch, but do not wait for a slot.
    const release = await slots.take(formatCid(root), signal)
    try {
      return await get(cid, { root, signal, isBulk: true })
    } finally {
      release?.()
    }
  }
}

/** Returns false if the store is full, which does not fail the read. */
async function write(
  { store, meter }: BlocksOptions,
  { cid, bytes }: Block,
  isCommon: boolean,
): Promise<boolean> {
  try {
    await store.put({ cid, bytes }, isCommon)
    return true
  } catch (error) {
    if (!isFault(error)) throw error
    meter.count('blocks.notStored')
    return false
  }
}
