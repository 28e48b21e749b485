// Copies of values that other edges store: an edge that reads a key often keeps its value for a moment.
//
// So a key that everybody reads costs its replicas one question a second from each edge.

import { createSieve } from '../../base/sieve-cache.ts'
import { type StoredValue, sizeOf } from './value-store.ts'

interface Entry {
  /** Counts the reads since `sinceAt`. */
  reads: number
  sinceAt: number
  copy: StoredValue | undefined
}

/** Lifetime of a cached copy. */
const copyMs = 1000
/** Reads within `copyMs` that make a key hot. */
const hotReads = 20
const bytesMax = 16 * 1024 * 1024

export class HotCopies {
  readonly #now: () => number
  readonly #entries = createSieve<Entry>({ bytesMax, bytesOf: ({ copy }) => (copy ? sizeOf(copy) : 0) })

  constructor(now: () => number) {
    this.#now = now
  }

  get(id: string): StoredValue | undefined {
    const entry = this.#entries.get(id)
    if (entry?.copy === undefined) return undefined
    const now = this.#now()
    const isOver = entry.copy.expiresAt !== undefined && entry.copy.expiresAt <= now
    // The clock may have been set back.
    return isOver || Math.abs(now - entry.sinceAt) >= copyMs ? undefined : entry.copy
  }

  /** Call it for each value that another edge returned. */
  note(id: string, value: StoredValue): void {
    const now = this.#now()
    const entry = this.#entries.get(id)
    const isRecent = entry !== undefined && Math.abs(now - entry.sinceAt) < copyMs
    // A copy was used up to now, so the key is still hot.
    if (entry?.copy !== undefined && now - entry.sinceAt < 2 * copyMs) {
      this.#entries.set(id, { reads: hotReads, sinceAt: now, copy: value })
    } else if (!isRecent) this.#entries.set(id, { reads: 1, sinceAt: now, copy: undefined })
    else if (++entry.reads >= hotReads) this.#entries.set(id, { ...entry, sinceAt: now, copy: value })
  }

  delete(id: string): void {
    this.#entries.delete(id)
  }
}
