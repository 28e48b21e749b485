// Returns a block by its CID from memory, disk or a provider. Everything above this folder reads blocks here.
//
// A block from a provider is stored, which is how an edge that serves a site becomes a provider of it. Storing may
// fail (the store is full of pinned sites) without affecting the reader. Concurrent readers of one block share one
// fetch. A reader that walks a path receives the blocks of the path and the beginning of the file in one round trip
// where possible.

import type { CID } from 'multiformats/cid'
import { BytesInUse } from '../../base/bytes-in-use.ts'
import { createKeyedSemaphore } from '../../base/concurrency/keyed-semaphore.ts'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { isFault } from '../../base/fault.ts'
import type { StoredFile } from '../../base/file-part.ts'
import type { Meter } from '../../base/meter.ts'
import { createSieve } from '../../base/sieve-cache.ts'
import { type Block, verifiedBlock } from '../dag/block.ts'
import { formatCid, inlineBytes, rawCodec } from '../dag/cid.ts'
import { createBlockBatches } from '../fetch/block-batches.ts'
import { BlockFetcher, type FetchOptions, type FetchRequest } from '../fetch/block-fetcher.ts'
import { type Delivery, headBytes, type PrefetchStart } from '../fetch/car-streams.ts'
import { warmupBlock } from '../fetch/connection-warmup.ts'
import { createPrefetcher, type PathPosition } from '../fetch/prefetch.ts'
import type { BlockStore } from './block-store.ts'

export type BlocksOptions = FetchOptions & {
  readonly store: BlockStore
  readonly memoryBytesMax: number
}

/** Where a block was found. */
export type Source = { readonly from: 'memory' | 'disk' } | { readonly from: 'peer'; readonly which: string }

export type BlockContext = {
  /** The site whose providers are queried; by default the block itself. */
  readonly root?: CID
  /** The position on a path from the root: the blocks of the remaining path may be fetched with this one. */
  readonly position?: PathPosition
  /** The request comes from another edge, because this edge is responsible for the root. */
  readonly isForPeer?: boolean
  /** No reader waits for the block. */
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
  /** Returns a block that is in memory. `cid` is written as by `formatCid`. */
  inMemory(cid: string): Uint8Array | undefined
  /** Returns a block of the site `root` from the disk, if that needs no waiting. Otherwise `get` has to. */
  fromDisk(cid: string, root: string): Uint8Array | undefined
  /** Returns a block of this machine or the warm-up block, and never fetches one. */
  local(cid: CID): Promise<Uint8Array | undefined>
  /** Verifies and stores a block. Throws as `Store.put`. */
  put(block: Block): Promise<void>
  /** Removes a block from memory. */
  forget(cid: CID): void
  usage(): { memoryBytes: number; memoryEntries: number; fetching: number }
}

type Found = { readonly bytes: Uint8Array; readonly source: Source }

/** Fetches of single blocks for one site that is stored as a whole. */
export const siteFetchesMax = 8

/** Uploads and copies leave larger blocks out of the memory, where they would replace those of readers. */
const bulkKeptBytesMax = 32 * 1024

/** A full memory takes a block from the disk only if it is read twice among this many others. */
const readOnceMax = 512
/** Larger blocks are always taken, because the memory holds what readers of large files load ahead. */
const smallBytesMax = 128 * 1024

const fromMemory: Source = { from: 'memory' }
const fromDisk: Source = { from: 'disk' }

export function createBlocks(options: BlocksOptions): Blocks {
  const { meter } = options
  const fetch = new BlockFetcher(options)
  const here = createLocalBlocks(options)
  const reads = createSingleFlight<Found | undefined>()
  const fetches = createSingleFlight<Found>()

  /** Stores the blocks of a prefetch stream. Its readers do not wait for the disk. */
  async function* open(start: PrefetchStart): AsyncGenerator<Delivery> {
    const writes: Promise<unknown>[] = []
    for await (const block of fetch.streams.prefetch(start)) {
      writes.push(here.keep(block, block.isCommon))
      yield block
    }
    await Promise.all(writes)
  }
  const prefetcher = createPrefetcher({ ...options, open, headBytes, silenceMs: options.hedgeMs })

  const load = async (
    request: FetchRequest,
    position: PathPosition | undefined,
    signal: AbortSignal,
    isBulk: boolean,
  ): Promise<Found> => {
    const { cid } = request
    const found = await here.find(cid, isBulk)
    if (found !== undefined) return found
    const prefetched = await prefetcher.get(cid, request.root, position, signal)
    const { from, bytes, isCommon } = prefetched ?? (await fetch.block(request, signal))
    meter.count(prefetched ? 'blocks.prefetched' : 'blocks.fetched')
    if (prefetched === undefined) await here.keep({ cid, bytes }, isCommon, isBulk)
    return { bytes, source: { from: 'peer', which: from } }
  }

  const get: Blocks['get'] = async (
    cid,
    { root = cid, isForPeer = false, isBulk = false, position, signal, onSource } = {},
  ) => {
    const hot = here.hot(cid)
    if (hot !== undefined) {
      onSource?.(fromMemory)
      return hot
    }
    // Choosing providers takes longer than reading a stored block.
    const isStored = await options.store.has(cid)
    const stored = isStored && (await reads.join(formatCid(cid), () => here.find(cid, isBulk), signal))
    if (stored) {
      onSource?.(stored.source)
      return stored.bytes
    }
    const site = formatCid(root)
    // If no responsible edge precedes this one, its readers and requesting edges share one fetch.
    const usesResponsible = !isForPeer && (options.providers.responsible?.(site).length ?? 0) > 0
    // By block and site, because sites have different providers.
    const key = `${formatCid(cid)} ${site} ${usesResponsible}`
    const work = (stop: AbortSignal) =>
      load({ cid, root, queriesResponsible: usesResponsible }, position, stop, isBulk).catch(async error => {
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
    getOfSite: createSiteFetch({ meter, fetch, here, get }),
    findProviders: root => fetch.refreshProviders(root),
    file(cid) {
      const file = options.store.file?.(cid)
      if (file !== undefined) meter.count('blocks.disk')
      return file
    },
    inMemory: here.inMemory,
    fromDisk: here.fromDisk,
    local: async cid => (await here.find(cid, true))?.bytes ?? warmupBlock(cid),
    put: here.put,
    forget: here.forget,
    usage: () => ({ ...here.usage(), fetching: fetches.size() }),
  }
}

type SiteFetchOptions = Pick<Blocks, 'get'> & {
  readonly meter: Meter
  readonly fetch: BlockFetcher
  readonly here: ReturnType<typeof createLocalBlocks>
}

type Batched = { readonly cid: CID; readonly result: ReturnType<Blocks['getOfSite']> }

function createSiteFetch({ meter, fetch, here, get }: SiteFetchOptions): Blocks['getOfSite'] {
  /** Callers wait for long, so V8 has moved them to its old generation. Bytes that they receive would follow them. */
  const store = async (block: Delivery): Batched['result'] => {
    const isStored = await here.write(block, block.isCommon)
    return isStored && block.cid.code === rawCodec ? block.bytes.length : block.bytes
  }
  /**
   * Stores the blocks of a batch before the stream ends, so that a slow disk slows the next batch. Memory is for blocks
   * that readers request.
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
      meter.count('blocks.batched')
      return batched.result
    }
    // Readers share the fetch, but do not wait for a slot.
    const release = await slots.take(formatCid(root), signal)
    try {
      return await get(cid, { root, signal, isBulk: true })
    } finally {
      release?.()
    }
  }
}

/** The blocks of this edge: in memory, in use by readers, and on disk. */
function createLocalBlocks({ store, meter, memoryBytesMax }: BlocksOptions) {
  let isFull = false
  const memory = createSieve<Uint8Array>({
    bytesMax: memoryBytesMax,
    bytesOf: bytes => bytes.length,
    onEvicted: () => (isFull = true),
  })
  const inUse = new BytesInUse()
  const remember = (key: string, bytes: Uint8Array, isBulk = false): void => {
    if (isBulk && bytes.length > bulkKeptBytesMax) return
    memory.set(key, bytes)
    inUse.set(key, bytes)
  }
  const readOnce = new Set<string>()
  /** Each block that passes through a full memory costs the garbage collector more than a second read does. */
  const admits = (key: string): boolean => {
    if (!isFull || readOnce.delete(key)) return true
    if (readOnce.size >= readOnceMax) readOnce.clear()
    readOnce.add(key)
    return false
  }
  /** A request reads a block for its size, and then for its bytes. That counts as one read. */
  let passing: { readonly key: string; readonly bytes: Uint8Array } | undefined
  const offer = (key: string, bytes: Uint8Array): void => {
    if (admits(key)) remember(key, bytes)
    else {
      inUse.set(key, bytes)
      passing = { key, bytes }
    }
  }
  const hot = (cid: CID): Uint8Array | undefined => {
    const key = formatCid(cid)
    const bytes = inlineBytes(cid) ?? memory.get(key) ?? inUse.get(key)
    if (bytes !== undefined) meter.count('blocks.memory')
    return bytes
  }
  /** Returns false for a full store, which is no error for the reader. */
  const write = async ({ cid, bytes }: Block, isCommon: boolean): Promise<boolean> => {
    try {
      await store.put({ cid, bytes }, isCommon)
      return true
    } catch (error) {
      if (!isFault(error)) throw error
      meter.count('blocks.notStored')
      return false
    }
  }
  return {
    hot,
    inMemory: memory.get,
    fromDisk(key: string): Uint8Array | undefined {
      const last = passing
      passing = undefined
      if (last?.key === key) return last.bytes
      const bytes = store.getNow?.(key)
      if (bytes === undefined) return undefined
      meter.count('blocks.disk')
      offer(key, bytes)
      return bytes
    },
    async find(cid: CID, isBulk = false): Promise<Found | undefined> {
      const cached = hot(cid)
      if (cached !== undefined) return { bytes: cached, source: fromMemory }
      const bytes = await store.get(cid)
      if (bytes === undefined) return undefined
      meter.count('blocks.disk')
      if (isBulk || bytes.length > smallBytesMax) remember(formatCid(cid), bytes, isBulk)
      else offer(formatCid(cid), bytes)
      return { bytes, source: fromDisk }
    },
    write,
    forget(cid: CID): void {
      passing = undefined
      memory.delete(formatCid(cid))
      inUse.delete(formatCid(cid))
    },
    keep({ cid, bytes }: Block, isCommon: boolean, isBulk = false): Promise<unknown> {
      remember(formatCid(cid), bytes, isBulk)
      return write({ cid, bytes }, isCommon)
    },
    async put({ cid, bytes }: Block): Promise<void> {
      await store.put(verifiedBlock(cid, bytes))
      remember(formatCid(cid), bytes, true)
    },
    usage() {
      const { bytes, entries } = memory.usage()
      return { memoryBytes: bytes, memoryEntries: entries }
    },
  }
}
