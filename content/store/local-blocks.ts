// The blocks of this machine as one thread reads them: from the memory that all threads share, or from the disk.

import type { CID } from 'multiformats/cid'
import { BytesInUse } from '../../base/bytes-in-use.ts'
import type { StoredFile } from '../../base/file-part.ts'
import { type CacheMemory, SharedCache } from '../../base/io/threads/byte-cache.ts'
import type { Meter } from '../../base/meter.ts'
import { formatCid, inlineBytes, isRawCid } from '../dag/cid.ts'
import type { BlockStore } from './block-store.ts'

/** Where a block was found. */
export type Source = { readonly from: 'memory' | 'disk' } | { readonly from: 'peer'; readonly which: string }

export type Found = { readonly bytes: Uint8Array; readonly source: Source }

export type ReadableStore = Pick<BlockStore, 'get' | 'getNow' | 'file'>

/** Largest block that uploads and copies put in the memory cache. Larger ones would evict those of visitors. */
const bulkKeptBytesMax = 32 * 1024
/** Admission window: a full cache admits a block only if a thread reads it twice within this many blocks. */
const readOnceMax = 512
/** Larger blocks are always admitted, because the cache holds the read-ahead of large files. */
const smallBytesMax = 128 * 1024

const fromMemory: Source = { from: 'memory' }
const fromDisk: Source = { from: 'disk' }

export class LocalBlocks {
  readonly cache: SharedCache
  readonly #store: ReadableStore
  readonly #meter: Meter
  readonly #inUse = new BytesInUse()
  readonly #readOnce = new Set<string>()

  constructor(store: ReadableStore, memory: CacheMemory, meter: Meter) {
    this.cache = new SharedCache(memory)
    this.#store = store
    this.#meter = meter
  }

  readonly inMemory = (key: string): Uint8Array | undefined => this.cache.lend(key)

  readonly fromDisk = (key: string): Uint8Array | undefined => {
    const bytes = this.#store.getNow?.(key)
    if (bytes === undefined) return undefined
    this.#meter.count('blocks.disk')
    if (this.#admits(key)) this.cache.set(key, bytes)
    return bytes
  }

  readonly file = (cid: CID): StoredFile | undefined => {
    const file = this.#store.file?.(cid)
    if (file !== undefined) this.#meter.count('blocks.disk')
    return file
  }

  cached(cid: CID): Found | undefined {
    const key = formatCid(cid)
    const held = this.#inUse.get(key)
    if (held !== undefined) this.cache.touch(key)
    const bytes = inlineBytes(cid) ?? held ?? this.cache.get(key)
    if (bytes === undefined) return undefined
    if (held === undefined) this.#inUse.set(key, bytes)
    this.#meter.count('blocks.memory')
    return { bytes, source: fromMemory }
  }

  /** `isBulk`: no visitor waits for the block. */
  async find(cid: CID, isBulk = false): Promise<Found | undefined> {
    const cached = this.cached(cid)
    if (cached !== undefined) return cached
    const bytes = await this.#store.get(cid)
    if (bytes === undefined) return undefined
    this.#meter.count('blocks.disk')
    const key = formatCid(cid)
    if (isBulk || bytes.length > smallBytesMax || this.#admits(key)) this.remember(key, bytes, isBulk)
    else this.#inUse.set(key, bytes)
    return { bytes, source: fromDisk }
  }

  remember(key: string, bytes: Uint8Array, isBulk = false): void {
    // Files enter the memory when a visitor requests them, and not when another edge copies them.
    if (isBulk && (isRawCid(key) || bytes.length > bulkKeptBytesMax)) return
    if (this.cache.sizeOf(key) === undefined) this.cache.set(key, bytes)
    this.#inUse.set(key, bytes)
  }

  readonly forget = (cid: CID): void => {
    this.cache.delete(formatCid(cid))
    this.#inUse.delete(formatCid(cid))
  }

  #admits(key: string): boolean {
    if (!this.cache.isFull || this.#readOnce.delete(key)) return true
    if (this.#readOnce.size >= readOnceMax) this.#readOnce.clear()
    this.#readOnce.add(key)
    return false
  }
}
