// What all threads know and hold of origins together: the cache, the counts behind limits, and the health of servers.

import { allocateSharedCache, type CacheMemory, SharedCache } from '../../base/io/threads/byte-cache.ts'
import { type CountsMemory, SharedCounts } from '../../base/io/threads/joint-counts.ts'
import { SharedFairShare } from '../../base/io/threads/joint-fair-share.ts'
import { notesIn } from '../../base/io/threads/notes.ts'
import { Store } from '../cache/response-store.ts'
import { Entries } from '../cache/store/entries.ts'
import type { StoreParts } from '../cache/store/flights.ts'
import { Heads } from '../cache/store/heads.ts'
import { allocateStore, type Numbering, type StoreMemory, state } from '../cache/store/layout.ts'
import type { EntriesOptions } from '../cache/store/retired-entries.ts'
import { SavedIndex } from '../cache/store/saved-index.ts'

export interface OriginMemory {
  readonly store: StoreMemory
  readonly arrivingBytesMax: number
  readonly compressed: CacheMemory
  /** Visitors can fill the hints, so the health of servers is kept apart. */
  readonly hints: CacheMemory
  readonly health: CacheMemory
  readonly windows: CacheMemory
  readonly addresses: CacheMemory
  /** Absent for the first thread. */
  readonly counts?: CountsMemory
}

/**
 * Complete resources fetched at once after range requests, for one site and origin. One requested byte can cause
 * the transfer of a whole file, and these fetches use connections that visitors need.
 */
const completingMax = 4
/** Heap of each thread for parsed heads. */
const headBytesMax = 32 * 1024 * 1024

/** Stored and arriving responses share `bytesMax`. Compressed copies take an eighth in addition. */
export function allocateOriginMemory(
  bytesMax: number,
  arrivingBytesMax = Math.floor(bytesMax / 4),
  numbering?: Numbering,
): OriginMemory {
  return {
    store: allocateStore(bytesMax - arrivingBytesMax, arrivingBytesMax, numbering),
    arrivingBytesMax,
    compressed: allocateSharedCache({ bytesMax: bytesMax / 8 }),
    hints: allocateSharedCache({ bytesMax: 4 * 1024 * 1024, entriesMax: 32_768 }),
    health: allocateSharedCache({ bytesMax: 1024 * 1024, entriesMax: 8192 }),
    windows: allocateSharedCache({ bytesMax: 1024 * 1024, entriesMax: 4096 }),
    addresses: allocateSharedCache({ bytesMax: 1024 * 1024, entriesMax: 4096 }),
  }
}

/** One instance per thread, all over the same shared memory. */
export class OriginState {
  readonly counts: SharedCounts
  readonly compressed: SharedCache
  readonly parts: StoreParts
  readonly #memory: OriginMemory
  readonly #arriving: SharedFairShare
  readonly #hints: SharedCache
  readonly #health: SharedCache
  readonly #windows: SharedCache

  constructor(memory: OriginMemory, options: Omit<EntriesOptions, 'counts'>) {
    const counts = new SharedCounts(memory.counts)
    const entries = new Entries(memory.store, { ...options, counts })
    this.counts = counts
    this.compressed = new SharedCache(memory.compressed)
    this.#memory = memory
    this.parts = {
      entries,
      saved: new SavedIndex(memory.store.saved, options),
      heads: new Heads(entries, Math.min(headBytesMax, memory.store.storedBytesMax / 6)),
    }
    this.#arriving = new SharedFairShare(counts, 'arriving', memory.arrivingBytesMax)
    this.#hints = new SharedCache(memory.hints)
    this.#health = new SharedCache(memory.health)
    this.#windows = new SharedCache(memory.windows)
  }

  /** Returns the memory for another thread, and the function to call when that thread has ended. */
  invite(): { readonly memory: OriginMemory; readonly release: () => void } {
    const counts = this.counts.invite()
    const release = (): void => {
      this.counts.releaseAllOf(counts.member)
      this.parts.entries.releaseAllOf(counts.member)
    }
    return { memory: { ...this.#memory, counts }, release }
  }

  storeOf(site: string): Store {
    return new Store(this.parts, site)
  }

  /** Returns the sites that have stored responses. */
  sites(): string[] {
    const { entries, heads } = this.parts
    const { table, shares } = entries
    const siteAt = (row: number) => (entries.isIn(row, state.stored) ? heads.purgeNamesAt(row).site : [])
    return table.transact(() => shares.samples()).flatMap(row => table.transact(() => siteAt(row)))
  }

  /** Returns the state that the steps to one origin of a site need. `scope` is the key of its own counts. */
  of(site: string, origin: string) {
    const { counts } = this
    const siteScope = counts.keyOf(`site ${site}`)
    const scope = counts.keyOf(origin, siteScope)
    return {
      counts,
      scope,
      store: this.storeOf(site),
      arriving: this.#arriving.shareOf(site),
      completing: counts.limit(`completing ${scope}`, completingMax),
      probing: counts.limit(`probing ${scope}`, 1),
      hints: notesIn(this.#hints, scope),
      siteHints: notesIn(this.#hints, siteScope),
      health: notesIn(this.#health, scope),
      windows: this.#windows,
    }
  }
}
