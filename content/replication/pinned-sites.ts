// Stores whole sites: every block below a root is fetched, pinned and listed, and stays until the root is released.
//
// A root is pinned (and in the file of pinned roots) from the first request on, and complete when its last block is
// on the disk. After a crash during a fetch, `restore` finds a pinned root that is not complete. Each block is pinned
// before it is fetched, so that the store evicts other blocks. The blocks of a failed fetch lose their pins and stay
// while there is space, so the next fetch continues where this one stopped. What a new version shares with stored ones
// is pinned without a walk (stored-links.ts). A site that was complete and has lost a block keeps its pins, because no
// other edge may have the rest.

import type { CID } from 'multiformats/cid'
import { batchRuns } from '../../base/concurrency/batched-runs.ts'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { createKeyedSemaphore } from '../../base/concurrency/keyed-semaphore.ts'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { dagPbCodec, formatCid, inlineBytes, parseCid, rawCodec } from '../dag/cid.ts'
import { type NodeLinks, walk } from '../dag/walk-blocks.ts'
import type { BlockStore } from '../store/block-store.ts'
import { type Blocks, siteFetchesMax } from '../store/get-block.ts'
import { StoredLinks } from './stored-links.ts'

export type PinnedSize = {
  readonly blocks: number
  readonly bytes: number
  /** Bytes of the blocks that no other root pins. */
  readonly addedBytes: number
}

/** Larger blocks are fetched one by one, from several providers at once. */
const smallBytes = 64 * 1024

type OnBlock = (size: PinnedSize) => void

/** A site may have 10,000 blocks and one more for each 16 KiB, because most sites consist of small files. */
export function siteBlocksMax(bytesMax: number): number {
  return Math.ceil(bytesMax / (16 * 1024)) + 10_000
}

/** Keeps the list of pinned roots between runs. */
export type PinnedRootsFile = {
  read(): Promise<readonly string[]>
  write(roots: readonly string[]): Promise<void>
}

export type PinnedSitesOptions = {
  /** If `getOfSite` returns only a size, the block must be in `store`. */
  readonly blocks: Pick<Blocks, 'getOfSite'>
  readonly store: BlockStore
  readonly rootsFile: PinnedRootsFile
  /** Maximum concurrent block fetches. */
  readonly windowBlocks: number
  /** Per root, like the size limit. */
  readonly blocksMax: number
  readonly bytesMax: number
  /** Whether a site is stored without this block and those below it. May throw to end the fetch. */
  readonly skips?: (root: CID, cid: CID) => boolean
  /** Awaited before each block, so that other edges and workers are answered meanwhile. */
  readonly pause?: () => Promise<void>
}

export interface PinnedSites {
  /**
   * Resolves when `root` is complete and pinned. Callers for the same root share one fetch; only the functions of the
   * first one are called, with each block. `admit` may throw to end the fetch. Throws `content/missing`, `store/full`,
   * `bytes/too-large`, or the reason of the signal. A root that is released meanwhile counts as missing.
   */
  pin(
    root: CID,
    options?: { signal?: AbortSignal; admit?: OnBlock; onProgress?: OnBlock },
  ): Promise<PinnedSize>
  /** Removes the root and allows the eviction of its blocks. */
  release(root: CID): Promise<void>
  /** Whether every block of `root` is stored and pinned. */
  isComplete(root: CID): boolean
  /** Whether `root` is complete, or has lost blocks and keeps the others pinned. */
  wasComplete(root: CID): boolean
  /** Returns the size of a canonical root that is complete. */
  bytesOf(root: string): number | undefined
  /** Whether this object owns the pins of a canonical root: from the start of `pin` to the end of `release`. */
  isPinned(root: string): boolean
  /** Returns the links of a node that is part of a stored site. */
  linksOf(node: string): NodeLinks | undefined
  /** The store lost a block of this root: it is no longer complete and can be pinned again. */
  blockLost(root: CID): void
  roots(): { complete: readonly CID[]; pinned: readonly CID[] }
  /** Call once at the start. Pins the stored blocks of all listed roots. Incomplete roots must be fetched again. */
  restore(signal?: AbortSignal): Promise<void>
}

export function createPinnedSites(options: PinnedSitesOptions): PinnedSites {
  const { store } = options
  const storedLinks = new StoredLinks()
  const pinned = new Map<string, CID>()
  const complete = new Map<string, PinnedSize>()
  const fetches = createSingleFlight<PinnedSize>()
  const serialise = createKeyedMutex()
  const stops = new Map<string, AbortController>()
  const damaged = new Set<string>()
  /** Roots that the file may lack. */
  const unlisted = new Set<string>()
  const writeRoots = batchRuns(() => options.rootsFile.write([...pinned.keys()]))

  const hold = async (root: CID, signal: AbortSignal, onBlock: OnBlock): Promise<PinnedSize> => {
    signal.throwIfAborted()
    const key = formatCid(root)
    const stop = new AbortController()
    stops.set(key, stop)
    try {
      if (!pinned.has(key) || unlisted.has(key)) {
        pinned.set(key, root)
        unlisted.add(key)
        await writeRoots()
        unlisted.delete(key)
      }
      const both = AbortSignal.any([signal, stop.signal])
      const size = await fetchAll({ ...options, storedLinks }, root, both, onBlock)
      await store.flush()
      damaged.delete(key)
      complete.set(key, size)
      return size
    } catch (error) {
      // Another edge has delivered what does not fit here.
      if (isFault(error, 'store/full') || isFault(error, 'bytes/too-large')) damaged.delete(key)
      if (!damaged.has(key)) store.unpin(root)
      throw error
    } finally {
      stops.delete(key)
    }
  }

  return {
    async pin(root, { signal, admit, onProgress } = {}) {
      const key = formatCid(root)
      const onBlock = (size: PinnedSize): void => {
        admit?.(size)
        onProgress?.(size)
      }
      const work = (stop: AbortSignal): Promise<PinnedSize> => serialise(key, () => hold(root, stop, onBlock))
      return complete.get(key) ?? fetches.join(key, work, signal)
    },
    async release(root) {
      const key = formatCid(root)
      stops.get(key)?.abort(new Fault('content/missing', `${key} was released before it was complete`))
      await serialise(key, async () => {
        if (!pinned.delete(key)) return
        complete.delete(key)
        damaged.delete(key)
        unlisted.delete(key)
        storedLinks.delete(key)
        store.unpin(root)
        await writeRoots()
      })
    },
    isComplete: root => complete.has(formatCid(root)),
    wasComplete: root => complete.has(formatCid(root)) || damaged.has(formatCid(root)),
    bytesOf: root => complete.get(root)?.bytes,
    isPinned: root => pinned.has(root),
    linksOf: storedLinks.linksOf,
    blockLost(root) {
      const key = formatCid(root)
      complete.delete(key)
      // After a start, a root without any block is listed but not complete. It must not pass for an aborted fetch.
      if (pinned.has(key)) damaged.add(key)
    },
    roots: () => ({
      complete: [...complete.keys()].map(key => pinned.get(key)!),
      pinned: [...pinned.values()],
    }),
    async restore(signal) {
      for (const text of await options.rootsFile.read()) pinned.set(text, parseCid(text))
      for (const [key, root] of pinned) {
        const size = pinLeaf(options, root) ?? (await pinStored({ ...options, storedLinks }, root, signal))
        if (size === 'damaged') damaged.add(key)
        else if (size !== undefined) complete.set(key, size)
      }
    },
  }
}

type FetchOptions = PinnedSitesOptions & {
  readonly storedLinks: StoredLinks
  /** If set, the walk continues after a missing block. */
  readonly onMissing?: () => void
}

/** Pins a root that is one stored block, as most objects are. A walk would cost many times as much. */
function pinLeaf({ store, skips }: PinnedSitesOptions, root: CID): PinnedSize | undefined {
  if (root.code !== rawCodec || skips !== undefined) return undefined
  const { bytes, addedBytes, absent } = store.pinStored(root, [formatCid(root)])
  return absent.length === 0 ? { blocks: 1, bytes, addedBytes } : undefined
}

/** Pins the blocks of a stored root. Returns undefined and pins nothing if the root is absent, or a block malformed. */
async function pinStored(
  options: FetchOptions,
  root: CID,
  signal = new AbortController().signal,
): Promise<PinnedSize | 'damaged' | undefined> {
  const { store } = options
  const getOfSite = async (cid: CID): Promise<Uint8Array> => {
    const bytes = inlineBytes(cid) ?? (await store.get(cid))
    if (bytes === undefined) throw new Fault('content/missing', `block ${formatCid(cid)} is not stored`)
    return bytes
  }
  // A site that is here stays, also if the limit has become lower.
  const here = { ...options, blocks: { getOfSite }, bytesMax: Number.POSITIVE_INFINITY, windowBlocks: 16 }
  try {
    let isDamaged = false
    const size = await fetchAll({ ...here, onMissing: () => (isDamaged = true) }, root, signal, () => {})
    if (size.blocks > 0) return isDamaged ? 'damaged' : size
  } catch (error) {
    if (!isFault(error)) throw error
  }
  store.unpin(root)
  return undefined
}

async function fetchAll(
  options: FetchOptions,
  root: CID,
  signal: AbortSignal,
  onBlock: OnBlock,
): Promise<PinnedSize> {
  const { blocks, store, storedLinks, windowBlocks, blocksMax, bytesMax } = options
  const stop = new AbortController()
  const both = AbortSignal.any([signal, stop.signal])
  let size: PinnedSize = { blocks: 0, bytes: 0, addedBytes: 0 }
  const arrive = (count: number, sizeBytes: number, addedBytes: number): void => {
    const bytes = size.bytes + sizeBytes
    if (bytes > bytesMax)
      throw new Fault('bytes/too-large', `${formatCid(root)} has more than ${bytesMax} bytes`)
    size = { blocks: size.blocks + count, bytes, addedBytes: size.addedBytes + addedBytes }
    onBlock(size)
  }
  const slots = createKeyedSemaphore({ takenMax: siteFetchesMax, waitingMax: windowBlocks })
  const visit = async (cid: CID, totalBytes: number): Promise<Uint8Array | undefined> => {
    await options.pause?.()
    if (options.skips?.(root, cid)) return undefined
    const isAdded = store.pin(root, cid)
    const sizeBytes = cid.code === rawCodec ? await store.sizeBytes(cid) : undefined
    if (sizeBytes !== undefined) {
      arrive(1, sizeBytes, isAdded ? sizeBytes : 0)
      return undefined
    }
    // Nodes are small, whatever is below them.
    if (cid.code === dagPbCodec || totalBytes <= smallBytes) return load(cid, true, isAdded)
    // A call that waits for long moves to V8's old generation, and keeps what it receives until a full collection. So
    // the wait comes first, and the bytes of a leaf stay inside `load`.
    const release = await slots.take('', both)
    return load(cid, false, isAdded).finally(release)
  }
  const load = async (cid: CID, isSmall: boolean, isAdded: boolean): Promise<Uint8Array | undefined> => {
    const bytes = await blocks.getOfSite(cid, { root, isSmall, signal: both }).catch(error => {
      if (options.onMissing === undefined || !isFault(error, 'content/missing')) throw error
      options.onMissing()
    })
    if (bytes === undefined) return undefined
    if (typeof bytes === 'number') {
      arrive(1, bytes, isAdded ? bytes : 0)
      return undefined
    }
    // It may have come from memory, or not have been stored: a pinned site needs it on disk.
    if (inlineBytes(cid) === undefined) await store.put({ cid, bytes })
    arrive(1, bytes.length, isAdded ? bytes.length : 0)
    return cid.code === dagPbCodec ? bytes : undefined
  }
  /** Aborts the running visits, which the walk waits for. */
  const fail = (error: unknown): never => {
    stop.abort(error)
    throw error
  }
  const visitStored = (cids: readonly string[]): readonly string[] => {
    const { bytes, addedBytes, absent } = store.pinStored(root, cids)
    try {
      arrive(cids.length - absent.length, bytes, addedBytes)
    } catch (error) {
      fail(error)
    }
    return absent
  }
  // At a start, a task for each stored file would cost more than its pin. Fetches keep their pauses.
  const visitNow = (leaf: CID): boolean =>
    !options.skips?.(root, leaf) && visitStored([formatCid(leaf)]).length === 0
  const nodes = new Map<string, NodeLinks>()
  await walk({
    root,
    windowBlocks,
    blocksMax,
    signal: both,
    visit: (cid, totalBytes) => visit(cid, totalBytes).catch(fail),
    visitNow: options.onMissing && visitNow,
    known: { linksOf: storedLinks.linksOf, visitStored },
    onNode: (node, links) => nodes.set(node, links),
  })
  storedLinks.set(formatCid(root), nodes)
  return size
}
