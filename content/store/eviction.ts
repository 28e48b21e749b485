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

export interface EvictionPolicy {
  has(key: string): boolean
  sizeBytes(key: string): number | undefined
  /** Marks a block as used. */
  touch(key: string): void
  /**
   * Reserves space for a new block. Returns the evicted blocks, which the caller must delete; undefined if pinned and
   * reserved blocks leave too little space.
   */
  reserve(key: string, sizeBytes: number): readonly string[] | undefined
  /** Other edges store this block as well. The mark is removed with the block. */
  markCommon(key: string): void
  /** Changes the limit. A lower one evicts blocks at the next `reserve`. */
  setLimit(bytesMax: number): void
  /** Adds a block of an earlier run, even above the limit: the next `reserve` evicts blocks, when pins are known. */
  restore(key: string, sizeBytes: number): void
  /** The block of a reservation is written: it can be found and evicted from now on. */
  commit(key: string): void
  cancel(key: string): void
  /** Returns false if the block is absent or pinned. */
  remove(key: string): boolean
  /** Removes a block whose bytes are lost, even if it is pinned. Its pins stay. Returns their owners. */
  lose(key: string): readonly string[]
  ownersOf(key: string): readonly string[]
  /** All blocks, in no order. */
  keys(): string[]
  /** Returns true if the block was not pinned before. */
  pin(owner: string, key: string): boolean
  pinStored(owner: string, keys: readonly string[]): PinnedBlocks
  unpin(owner: string): void
  usage(): Usage
}

/**
 * `grainBytes` is the allocation unit of the medium, 4 KiB on a file system. It also bounds the number of tiny blocks.
 */
export function createEvictionPolicy(options: { bytesMax: number; grainBytes: number }): EvictionPolicy {
  const { grainBytes } = options
  let { bytesMax } = options
  const pins = createPins()
  const unpinned = createUnpinned(grainBytes)
  const pinned = createPart(grainBytes)
  const reserved = createPart(grainBytes)

  const add = (key: string, sizeBytes: number): void => {
    if (pins.has(key)) pinned.add(key, { sizeBytes, usedAt: 0 })
    else unpinned.add(key, sizeBytes)
  }
  const find = (key: string): Entry | undefined => pinned.entries.get(key) ?? unpinned.find(key)
  const take = (key: string): Entry | undefined => unpinned.take(key) ?? pinned.take(key)
  /** Moves a block to the part for its pins, as the most recently used one. */
  const touch = (key: string): void => {
    const entry = take(key)
    if (entry !== undefined) add(key, entry.sizeBytes)
  }

  const pin = (owner: string, key: string): boolean => {
    const isNew = pins.pin(owner, key)
    if (isNew) touch(key)
    return isNew
  }

  return {
    has: key => find(key) !== undefined,
    sizeBytes: key => find(key)?.sizeBytes,
    touch,
    markCommon(key) {
      if (find(key) !== undefined || reserved.entries.has(key)) unpinned.markCommon(key)
      touch(key)
    },
    setLimit(limitBytes) {
      bytesMax = limitBytes
    },
    restore: add,
    reserve(key, sizeBytes) {
      const fixed = pinned.bytes() + reserved.bytes() + charge(sizeBytes, grainBytes)
      if (fixed > bytesMax) return undefined
      const victims: string[] = []
      while (fixed + unpinned.bytes() > bytesMax) victims.push(unpinned.evict())
      reserved.add(key, { sizeBytes, usedAt: 0 })
      return victims
    },
    commit: key => add(key, reserved.take(key)!.sizeBytes),
    cancel(key) {
      reserved.take(key)
      unpinned.unmark(key)
    },
    remove(key) {
      const wasFound = unpinned.take(key) !== undefined
      if (wasFound) unpinned.unmark(key)
      return wasFound
    },
    lose(key) {
      take(key)
      unpinned.unmark(key)
      return pins.ownersOf(key)
    },
    ownersOf: pins.ownersOf,
    keys: () => [...unpinned.keys(), ...pinned.entries.keys()],
    pin,
    pinStored: (owner, keys) => pinFound(keys, find, key => pin(owner, key)),
    unpin: owner => pins.unpin(owner).forEach(touch),
    usage: () => ({
      blocks: unpinned.count() + pinned.entries.size,
      bytes: unpinned.bytes() + pinned.bytes() + reserved.bytes(),
      bytesMax,
      pinnedBytes: pinned.bytes(),
    }),
  }
}

function pinFound(
  keys: readonly string[],
  find: (key: string) => Entry | undefined,
  pin: (key: string) => boolean,
): PinnedBlocks {
  const absent: string[] = []
  let [bytes, addedBytes] = [0, 0]
  for (const key of keys) {
    const sizeBytes = find(key)?.sizeBytes
    if (sizeBytes === undefined) {
      absent.push(key)
      continue
    }
    bytes += sizeBytes
    if (pin(key)) addedBytes += sizeBytes
  }
  return { bytes, addedBytes, absent }
}

/** A rare block is evicted before a common one if it has been idle for this many times as long. */
const rareFactor = 4

/** The unpinned blocks: common ones, and others. */
function createUnpinned(grainBytes: number) {
  const common = new Set<string>()
  const parts = { rare: createPart(grainBytes), common: createPart(grainBytes) }
  /** Number of uses so far. The age of a block is the number of uses since its last one. */
  let uses = 0
  return {
    add: (key: string, sizeBytes: number): void =>
      parts[common.has(key) ? 'common' : 'rare'].add(key, { sizeBytes, usedAt: ++uses }),
    find: (key: string): Entry | undefined => parts.rare.entries.get(key) ?? parts.common.entries.get(key),
    take: (key: string): Entry | undefined => parts.rare.take(key) ?? parts.common.take(key),
    bytes: (): number => parts.rare.bytes() + parts.common.bytes(),
    count: (): number => parts.rare.entries.size + parts.common.entries.size,
    keys: (): string[] => [...parts.rare.entries.keys(), ...parts.common.entries.keys()],
    markCommon: (key: string): void => void common.add(key),
    unmark: (key: string): void => void common.delete(key),
    /** There must be an unpinned block. */
    evict(): string {
      const [rare, other] = [parts.rare.oldest(), parts.common.oldest()]
      const isRareOlder =
        rare !== undefined && other !== undefined && uses - rare.usedAt > rareFactor * (uses - other.usedAt)
      const part = other === undefined || isRareOlder ? parts.rare : parts.common
      const victim = part.entries.keys().next().value!
      part.take(victim)
      common.delete(victim)
      return victim
    },
  }
}

function charge(sizeBytes: number, grainBytes: number): number {
  return Math.max(1, Math.ceil(sizeBytes / grainBytes)) * grainBytes
}

type Entry = { readonly sizeBytes: number; readonly usedAt: number }

type Part = {
  readonly entries: ReadonlyMap<string, Entry>
  oldest(): Entry | undefined
  bytes(): number
  add(key: string, entry: Entry): void
  take(key: string): Entry | undefined
}

/** Blocks in the order of their last use, and the space that they occupy. */
function createPart(grainBytes: number): Part {
  const entries = new Map<string, Entry>()
  let bytes = 0
  const take = (key: string): Entry | undefined => {
    const entry = entries.get(key)
    if (entry === undefined) return undefined
    entries.delete(key)
    bytes -= charge(entry.sizeBytes, grainBytes)
    return entry
  }
  return {
    entries,
    oldest: () => entries.values().next().value,
    bytes: () => bytes,
    add(key, entry) {
      take(key)
      entries.set(key, entry)
      bytes += charge(entry.sizeBytes, grainBytes)
    },
    take,
  }
}

/** Pins by owner. A block stays pinned until its last owner unpins it. */
function createPins(): {
  has(key: string): boolean
  /** Returns true if the block was not pinned before. */
  pin(owner: string, key: string): boolean
  /** Returns the blocks that are no longer pinned. */
  unpin(owner: string): string[]
  ownersOf(key: string): string[]
} {
  const keysOf = new Map<string, Set<string>>()
  const owners = new Map<string, number>()
  return {
    has: key => owners.has(key),
    pin(owner, key) {
      let keys = keysOf.get(owner)
      if (keys === undefined) keysOf.set(owner, (keys = new Set()))
      if (keys.has(key)) return false
      keys.add(key)
      const count = owners.get(key) ?? 0
      owners.set(key, count + 1)
      return count === 0
    },
    unpin(owner) {
      const freed: string[] = []
      for (const key of keysOf.get(owner) ?? []) {
        const count = owners.get(key)! - 1
        if (count > 0) owners.set(key, count)
        else if (owners.delete(key)) freed.push(key)
      }
      keysOf.delete(owner)
      return freed
    },
    ownersOf: key =>
      owners.has(key) ? [...keysOf].filter(([, keys]) => keys.has(key)).map(([owner]) => owner) : [],
  }
}
