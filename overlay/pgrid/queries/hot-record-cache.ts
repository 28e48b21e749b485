// Cached records of other partitions: popular keys that were replicated to this peer, and answers that it
// forwarded.
//
// Both caches are limited in keys and bytes and evict the least recently read entry, so unused records go
// first, whoever sent them. A cached record can be lost at any time, because the responsible nodes still have
// it; the cache is therefore never written to disk.

import { LRUCache } from 'lru-cache'
import { recordBytes, type SignedRecord } from '../../records/record.ts'
import { type DateOf, oneClock } from '../../records/wall-clock.ts'

type Entry = { readonly records: readonly SignedRecord[]; readonly expiresAt: number }
type Entries = LRUCache<string, Entry>

function createEntries(keysMax: number, bytesMax: number): Entries {
  // Each key counts at least its share of the bytes, which limits the number of keys too.
  const bytesMin = Math.ceil(bytesMax / keysMax)
  return new LRUCache({ maxSize: bytesMax, sizeCalculation: entry => Math.max(bytesMin, bytesOf(entry)) })
}

const bytesOf = ({ records }: Entry): number => records.reduce((sum, record) => sum + recordBytes(record), 0)

function unexpired(entries: Entries, key: string, now: number): Entry | undefined {
  const entry = entries.get(key)
  if (entry === undefined || entry.expiresAt > now) return entry
  entries.delete(key)
  return undefined
}

export type CacheOptions = {
  popularKeysMax: number
  cacheBytesMax: number
  forwardedKeysMax: number
  forwardedTtlMs: number
}

export class HotRecordCache {
  readonly #popular: Entries
  readonly #forwarded: Entries
  readonly #forwardedTtlMs: number
  readonly #dateOf: DateOf

  constructor(
    { popularKeysMax, cacheBytesMax, forwardedKeysMax, forwardedTtlMs }: CacheOptions,
    dateOf: DateOf = oneClock,
  ) {
    this.#dateOf = dateOf
    this.#popular = createEntries(popularKeysMax, cacheBytesMax)
    this.#forwarded = createEntries(forwardedKeysMax, cacheBytesMax)
    this.#forwardedTtlMs = forwardedTtlMs
  }

  /** Returns the number of popular keys, and the bytes of both caches. */
  usage(): { keys: number; bytes: number } {
    const entries = [...this.#popular.values(), ...this.#forwarded.values()]
    return { keys: this.#popular.size, bytes: entries.reduce((sum, entry) => sum + bytesOf(entry), 0) }
  }

  get(key: string, now: number): readonly SignedRecord[] {
    const entry = unexpired(this.#popular, key, now) ?? unexpired(this.#forwarded, key, now)
    const date = this.#dateOf(now)
    return entry?.records.filter(({ expiresAt }) => expiresAt > date) ?? []
  }

  /** Replaces an older copy and a forwarded answer. An older record never replaces a newer one. */
  addPopular(key: string, records: readonly SignedRecord[], expiresAt: number, now: number): void {
    const known = unexpired(this.#popular, key, now)?.records ?? []
    const newer = (record: SignedRecord): SignedRecord =>
      known.find(({ publisher, sequence }) => publisher === record.publisher && sequence > record.sequence) ??
      record
    this.#forwarded.delete(key)
    this.#popular.set(key, { records: records.map(newer), expiresAt })
  }

  /** Caches an answer that this peer forwarded. */
  addForwarded(key: string, records: readonly SignedRecord[], now: number): void {
    if (unexpired(this.#popular, key, now) === undefined)
      this.#forwarded.set(key, { records, expiresAt: now + this.#forwardedTtlMs })
  }

  /** Drops a cached answer because a newer record is on its way to the responsible node. */
  dropForwarded(key: string): void {
    this.#forwarded.delete(key)
  }
}
