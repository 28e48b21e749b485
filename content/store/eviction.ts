// Accounting of a store with a maximum size: which blocks exist, what they occupy, and which one is evicted next.
//
// All stores share it; it does no I/O. Space is reserved before bytes are written, so that concurrent writers cannot
// exceed the limit. Unpinned blocks are evicted in the order of their last use, and only if that frees enough space: a
// rejected reservation evicts nothing. Blocks that other edges store as well ("common") are cheaper to lose and are
// evicted first, unless a rare one has not been used for `rareFactor` times as long. Pinned, rare and common blocks
// are in three maps, so that the next victim is the first key of one of two maps, however many blocks are pinned.
//
// LRU, not SIEVE: a miss here is a fetch from the network, and hits are absorbed by the memory cache above. What
// reaches this order is the cold tail, for which recency is as good.

import type { PinnedBlocks, Usage } from './block-store.ts'

/** How many times longer than a common block a rare one must be idle to be evicted first. */
const rareFactor = 4

export class EvictionPolicy {
  /** A lower limit evicts blocks at the next `reserve`. */
  bytesMax: number
  readonly #grainBytes: number
  readonly #rare = new Part()
  readonly #common = new Part()
  readonly #pinned = new Part()
  readonly #reserved = new Part()
  readonly #markedCommon = new Set<string>()
  readonly #keysOfOwner = new Map<string, Set<string>>()
  /** A block stays pinned until its last owner unpins it. */
  readonly #ownerCounts = new Map<string, number>()
  /** The age of a block is the number of uses of all blocks since its last one. */
  #uses = 0

  /** `grainBytes` is the allocation unit of the medium, such as 4 KiB. It also bounds the number of tiny blocks. */
  constructor(bytesMax: number, grainBytes: number) {
    this.bytesMax = bytesMax
    this.#grainBytes = grainBytes
  }

  has(key: string): boolean {
    return this.sizeBytes(key) !== undefined
  }

  sizeBytes(key: string): number | undefined {
    return (this.#pinned.entries.get(key) ?? this.#rare.entries.get(key) ?? this.#common.entries.get(key))
      ?.sizeBytes
  }

  /** Returns all blocks, in no order. */
  keys(): string[] {
    return [...this.#rare.entries.keys(), ...this.#common.entries.keys(), ...this.#pinned.entries.keys()]
  }

  /** Returns the blocks without a pin, each with a number that changes when it is used or loses a pin. */
  unpinned(): Map<string, number> {
    const entries = [...this.#rare.entries, ...this.#common.entries]
    return new Map(entries.map(([key, { usedAt }]) => [key, usedAt]))
  }

  /** Moves a block to the part for its pins, as the most recently used one. */
  touch(key: string): void {
    // Pinned blocks have no order.
    if (this.#pinned.entries.has(key) && this.#ownerCounts.has(key)) return
    const entry = this.#takeUnpinned(key) ?? this.#pinned.take(key)
    if (entry !== undefined) this.add(key, entry.sizeBytes)
  }

  /** Records that other edges store this block as well. The mark is removed with the block. */
  markCommon(key: string): void {
    if (this.has(key) || this.#reserved.entries.has(key)) this.#markedCommon.add(key)
    this.touch(key)
  }

  /** Adds a block of an earlier run even above the limit. The next `reserve` evicts blocks, when pins are known. */
  add(key: string, sizeBytes: number): void {
    if (this.#ownerCounts.has(key)) this.#pinned.add(key, this.#entryOf(sizeBytes))
    else {
      this.#uses++
      const part = this.#markedCommon.has(key) ? this.#common : this.#rare
      part.add(key, this.#entryOf(sizeBytes))
    }
  }

  /**
   * Reserves space for a new block. Returns the evicted blocks, which the caller must delete; undefined if pinned and
   * reserved blocks leave too little space.
   */
  reserve(key: string, sizeBytes: number): readonly string[] | undefined {
    const entry = this.#entryOf(sizeBytes)
    const fixedBytes = this.#pinned.bytes + this.#reserved.bytes + entry.occupiedBytes
    if (fixedBytes > this.bytesMax) return undefined
    const victims: string[] = []
    while (fixedBytes + this.#rare.bytes + this.#common.bytes > this.bytesMax) victims.push(this.#evict())
    this.#reserved.add(key, entry)
    return victims
  }

  /** The block of a reservation is written: it can be found and evicted from now on. */
  commit(key: string): void {
    this.add(key, this.#reserved.take(key)!.sizeBytes)
  }

  cancel(key: string): void {
    this.#reserved.take(key)
    this.#markedCommon.delete(key)
  }

  /** Returns false if the block is absent or pinned. */
  remove(key: string): boolean {
    if (this.#takeUnpinned(key) === undefined) return false
    this.#markedCommon.delete(key)
    return true
  }

  /** Removes a block whose bytes are lost, even if it is pinned. Its pins stay. Returns their owners. */
  lose(key: string): readonly string[] {
    if (!this.remove(key)) this.#pinned.take(key)
    this.#markedCommon.delete(key)
    return this.ownersOf(key)
  }

  ownersOf(key: string): readonly string[] {
    if (!this.#ownerCounts.has(key)) return []
    return [...this.#keysOfOwner].filter(([, keys]) => keys.has(key)).map(([owner]) => owner)
  }

  isPinnedBy(owner: string, key: string): boolean {
    return this.#keysOfOwner.get(owner)?.has(key) === true
  }

  /** Returns true if the block was not pinned before. */
  pin(owner: string, key: string): boolean {
    let keys = this.#keysOfOwner.get(owner)
    if (keys === undefined) this.#keysOfOwner.set(owner, (keys = new Set()))
    if (keys.has(key)) return false
    keys.add(key)
    const count = this.#ownerCounts.get(key) ?? 0
    this.#ownerCounts.set(key, count + 1)
    if (count === 0) this.touch(key)
    return count === 0
  }

  pinStored(owner: string, keys: readonly string[]): PinnedBlocks {
    const absent: string[] = []
    let bytes = 0
    let addedBytes = 0
    for (const key of keys) {
      const sizeBytes = this.sizeBytes(key)
      if (sizeBytes === undefined) {
        absent.push(key)
        continue
      }
      bytes += sizeBytes
      if (this.pin(owner, key)) addedBytes += sizeBytes
    }
    return { bytes, addedBytes, absent }
  }

  unpin(owner: string): void {
    for (const key of this.#keysOfOwner.get(owner) ?? []) {
      const count = this.#ownerCounts.get(key)! - 1
      if (count > 0) this.#ownerCounts.set(key, count)
      else {
        this.#ownerCounts.delete(key)
        this.touch(key)
      }
    }
    this.#keysOfOwner.delete(owner)
  }

  usage(): Usage {
    return {
      blocks: this.#rare.entries.size + this.#common.entries.size + this.#pinned.entries.size,
      bytes: this.#rare.bytes + this.#common.bytes + this.#pinned.bytes + this.#reserved.bytes,
      bytesMax: this.bytesMax,
      pinnedBytes: this.#pinned.bytes,
    }
  }

  #entryOf(sizeBytes: number): Entry {
    const occupiedBytes = Math.max(1, Math.ceil(sizeBytes / this.#grainBytes)) * this.#grainBytes
    return { sizeBytes, occupiedBytes, usedAt: this.#uses }
  }

  #takeUnpinned(key: string): Entry | undefined {
    return this.#rare.take(key) ?? this.#common.take(key)
  }

  /** There must be an unpinned block. */
  #evict(): string {
    const [rare] = this.#rare.entries
    const [common] = this.#common.entries
    const ageOf = ([, { usedAt }]: [string, Entry]): number => this.#uses - usedAt
    const isRareNext =
      common === undefined || (rare !== undefined && ageOf(rare) > rareFactor * ageOf(common))
    const [victim] = isRareNext ? rare! : common
    this.remove(victim)
    return victim
  }
}

type Entry = { readonly sizeBytes: number; readonly occupiedBytes: number; readonly usedAt: number }

/** Blocks in the order of their last use, and the space that they occupy. */
class Part {
  readonly entries = new Map<string, Entry>()
  bytes = 0

  add(key: string, entry: Entry): void {
    this.take(key)
    this.entries.set(key, entry)
    this.bytes += entry.occupiedBytes
  }

  take(key: string): Entry | undefined {
    const entry = this.entries.get(key)
    if (entry === undefined) return undefined
    this.entries.delete(key)
    this.bytes -= entry.occupiedBytes
    return entry
  }
}
