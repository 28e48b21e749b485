// Cached records of other partitions: popular keys that were replicated to this peer, and answers that it
// forwarded.
//
// Both caches are limited in keys and bytes and evict the least recently read entry, so unused records go
// first, whoever sent them. A cached record can be lost at any time, because the responsible nodes still have
// it; the cache is therefore never written to disk. `lru-cache` is not used, because it allocates 125 kB per
// instance in advance, and a simulation has thousands of peers.

import { recordBytes, type SignedRecord } from '../../records/record.ts'
import { type DateOf, oneClock } from '../../records/wall-clock.ts'

type Entry = { readonly records: readonly SignedRecord[]; readonly expiresAt: number; readonly bytes: number }
type Bounds = { keysMax: number; bytesMax: number }

/** A map that evicts the least recently read entry. */
class Recent {
  readonly #bounds: Bounds
  readonly #entries = new Map<string, Entry>()
  #bytes = 0

  constructor(bounds: Bounds) {
    this.#bounds = bounds
  }

  get size(): number {
    return this.#entries.size
  }

  get bytes(): number {
    return this.#bytes
  }

  get(key: string, now: number): Entry | undefined {
    const entry = this.#entries.get(key)
    if (!entry) return undefined
    this.#entries.delete(key)
    if (entry.expiresAt > now) this.#entries.set(key, entry)
    else this.#bytes -= entry.bytes
    return this.#entries.get(key)
  }

  set(key: string, records: readonly SignedRecord[], expiresAt: number): void {
    const bytes = records.reduce((sum, record) => sum + recordBytes(record), 0)
    this.delete(key)
    this.#entries.set(key, { records, expiresAt, bytes })
    this.#bytes += bytes
    while (this.#entries.size > this.#bounds.keysMax || this.#bytes > this.#bounds.bytesMax)
      this.delete(this.#entries.keys().next().value!)
  }

  delete(key: string): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0
    this.#entries.delete(key)
  }
}

export type CacheOptions = {
  popularKeysMax: number
  cacheBytesMax: number
  forwardedKeysMax: number
  forwardedTtlMs: number
}

export class HotRecordCache {
  readonly #popular: Recent
  readonly #forwarded: Recent
  readonly #forwardedTtlMs: number
  readonly #dateOf: DateOf

  constructor(
    { popularKeysMax, cacheBytesMax, forwardedKeysMax, forwardedTtlMs }: CacheOptions,
    dateOf: DateOf = oneClock,
  ) {
    this.#dateOf = dateOf
    this.#popular = new Recent({ keysMax: popularKeysMax, bytesMax: cacheBytesMax })
    this.#forwarded = new Recent({ keysMax: forwardedKeysMax, bytesMax: cacheBytesMax })
    this.#forwardedTtlMs = forwardedTtlMs
  }

  /** Returns the number of popular keys, and the bytes of both caches. */
  usage(): { keys: number; bytes: number } {
    return { keys: this.#popular.size, bytes: this.#popular.bytes + this.#forwarded.bytes }
  }

  get(key: string, now: number): readonly SignedRecord[] {
    const entry = this.#popular.get(key, now) ?? this.#forwarded.get(key, now)
    const date = this.#dateOf(now)
    return entry?.records.filter(({ expiresAt }) => expiresAt > date) ?? []
  }

  /** Replaces an older copy and a forwarded answer. An older record never replaces a newer one. */
  addPopular(key: string, records: readonly SignedRecord[], expiresAt: number, now: number): void {
    const known = this.#popular.get(key, now)?.records ?? []
    const newer = (record: SignedRecord): SignedRecord =>
      known.find(({ publisher, sequence }) => publisher === record.publisher && sequence > record.sequence) ??
      record
    this.#forwarded.delete(key)
    this.#popular.set(key, records.map(newer), expiresAt)
  }

  /** Caches an answer that this peer forwarded. */
  addForwarded(key: string, records: readonly SignedRecord[], now: number): void {
    if (this.#popular.get(key, now) === undefined)
      this.#forwarded.set(key, records, now + this.#forwardedTtlMs)
  }

  /** Drops a cached answer because a newer record is on its way to the responsible node. */
  dropForwarded(key: string): void {
    this.#forwarded.delete(key)
  }
}
