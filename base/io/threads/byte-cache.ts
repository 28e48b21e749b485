// A cache of bytes in shared memory, which every thread reads and writes without a message.
//
// Records follow each other in a ring of fixed size. The oldest one is evicted, unless it has been read: then it moves
// to the head (CLOCK with a counter, as the main queue of S3-FIFO; Yang et al., SOSP 2023). The index is a
// set-associative table.
//
// Writers take a lock. Readers take none: they copy a value out, and then check that its slot has the same stamp as
// before (a seqlock). So no socket refers to shared memory, a slow client pins nothing, and a thread that ends leaves
// nothing behind. A SharedArrayBuffer for each value would need no copy, but V8 frees one only after every thread has
// collected it, and does not count it as a reason to collect.

import { randomInt } from 'node:crypto'
import { totalmem } from 'node:os'
import { endLoan, lendBytes } from '../../buffer-pool.ts'
import { BytesInUse, inUseBytesMin } from '../../bytes-in-use.ts'
import { seededHash } from '../../seeded-hash.ts'
import { copyShared } from './copy-shared.ts'
import { allocateMutex, type MutexMemory, SharedMutex } from './robust-mutex.ts'

export interface CacheMemory {
  readonly ring: SharedArrayBuffer
  readonly slots: Int32Array<SharedArrayBuffer>
  readonly state: Int32Array<SharedArrayBuffer>
  readonly mutex: MutexMemory
  readonly seed: number
}

/** Positions and sizes in the ring count these units, so that 32 bits address 128 GiB. */
const unitBytes = 64
const unitWords = unitBytes / 4
/** The words that begin a record. Its key in UTF-16 and its value follow. */
const [unitsAt, slotAt, keyLengthAt, sizeAt] = [0, 1, 2, 3]
const headerBytes = 16
/** A bucket has the hashes of its slots in one cache line, and then the three other words of each. */
const ways = 16
const bucketWords = 4 * ways
const [stampAt, positionAt, usesAt] = [ways, 2 * ways, 3 * ways]
/** Stamps of slots without a readable value. All others are positive. */
const [empty, changing] = [0, -1]
const noSlot = -1
/** The words of `state`. */
const [headAt, usedAt, lastStampAt, isFullAt] = [0, 1, 2, 3]
const usesMax = 3
/** Bound on what a write moves beyond its own size, and so on how long it holds the lock. */
const movedUnitsMax = (2 * 1024 * 1024) / unitBytes
const lentBytesMax = 256 * 1024
const int32Max = 2 ** 31 - 1

/** Call this in the thread that starts the others. The kernel provides each page when it is first written. */
export function allocateSharedCache(limits: { bytesMax: number; entriesMax?: number }): CacheMemory {
  const bytesMax = Math.min(limits.bytesMax, totalmem())
  const { entriesMax = Math.min(bytesMax / 1024, 2 ** 22) } = limits
  const words = (count: number) => new Int32Array(new SharedArrayBuffer(4 * count))
  return {
    ring: new SharedArrayBuffer(Math.floor(bytesMax / unitBytes) * unitBytes),
    slots: words(Math.max(16, Math.ceil(entriesMax / ways)) * bucketWords),
    state: words(4),
    mutex: allocateMutex(),
    seed: randomInt(2 ** 30),
  }
}

export class SharedCache {
  readonly memory: CacheMemory
  readonly #bytes: Buffer
  readonly #characters: Uint16Array
  readonly #words: Int32Array
  readonly #slots: Int32Array
  readonly #state: Int32Array
  readonly #units: number
  readonly #buckets: number
  readonly #mutex: SharedMutex
  readonly #inUse = new BytesInUse()
  /** Further results of `#find`. */
  readonly #found = { stamp: 0, offset: 0, sizeBytes: 0 }

  constructor(memory: CacheMemory) {
    this.memory = memory
    this.#bytes = Buffer.from(memory.ring)
    this.#characters = new Uint16Array(memory.ring)
    this.#words = new Int32Array(memory.ring)
    this.#slots = memory.slots
    this.#state = memory.state
    this.#units = memory.ring.byteLength / unitBytes
    this.#buckets = memory.slots.length / bucketWords
    this.#mutex = new SharedMutex(memory.mutex, () => this.#clear())
  }

  /** Whether new values evict others. */
  get isFull(): boolean {
    return this.#state[isFullAt] === 1
  }

  /** Does not count as a use. */
  sizeOf(key: string): number | undefined {
    return this.#find(key) === noSlot ? undefined : this.#found.sizeBytes
  }

  /** Counts a use without reading. */
  touch(key: string): void {
    const slot = this.#find(key)
    if (slot !== noSlot) this.#countUse(slot)
  }

  /** Returns a copy of bytes [start, end). Callers in one thread share a large copy, and must not change it. */
  get(key: string, start = 0, end = int32Max): Uint8Array | undefined {
    return this.#read(key, start, end, false)
  }

  /** Like `get`, but makes no garbage. The rules of `lendBytes` apply. */
  lend(key: string, start = 0, end = int32Max): Uint8Array | undefined {
    return this.#read(key, start, end, true)
  }

  /** Copies a value of a known size. Returns false if there is none. */
  readInto(key: string, target: Uint8Array): boolean {
    const bytes = this.lend(key)
    if (bytes === undefined) return false
    target.set(bytes)
    endLoan(bytes)
    return true
  }

  /** Returns false, and leaves the key without a value, above a quarter of the cache or if the lock times out. */
  set(key: string, value: Uint8Array | readonly Uint8Array[]): boolean {
    const parts = value instanceof Uint8Array ? [value] : value
    const sizeBytes = parts.reduce((sum, part) => sum + part.length, 0)
    const units = Math.ceil((valueOffset(key) + sizeBytes) / unitBytes)
    if (units > this.#units / 4 || sizeBytes > int32Max || !this.#mutex.lock()) {
      this.delete(key)
      return false
    }
    try {
      const position = this.#allocate(units)
      const hash = seededHash(key, this.memory.seed)
      const slot = this.#slotFor(hash)
      this.#words.set([units, slot, key.length, sizeBytes], position * unitWords)
      const keyAt = (position * unitBytes + headerBytes) / 2
      for (let i = 0; i < key.length; i++) this.#characters[keyAt + i] = key.charCodeAt(i)
      let offset = position * unitBytes + valueOffset(key)
      for (const part of parts) offset += copyShared(part, this.#bytes.subarray(offset, offset + part.length))
      Atomics.exchange(this.#slots, slot + stampAt, changing)
      this.#slots[slot] = hash
      this.#publish(slot, position, 0)
      return true
    } finally {
      this.#mutex.unlock()
    }
  }

  /** Takes no lock, so it cannot fail. */
  delete(key: string): void {
    const hash = seededHash(key, this.memory.seed)
    const first = this.#bucketOf(hash)
    for (let slot = first; slot < first + ways; slot++)
      if (this.#slots[slot] === hash) Atomics.store(this.#slots, slot + stampAt, empty)
  }

  /** Deleted values occupy their bytes until the ring reaches them. */
  get usedBytes(): number {
    return this.#state[usedAt]! * unitBytes
  }

  /** Lists the keys in no order. Others may change the cache meanwhile. */
  *keys(): Generator<string> {
    for (const slot of this.#allSlots()) {
      const stamp = Atomics.load(this.#slots, slot + stampAt)
      if (stamp <= empty) continue
      const position = this.#slots[slot + positionAt]!
      const keyAt = position * unitBytes + headerBytes
      const bytes = this.#bytes.subarray(keyAt, keyAt + 2 * this.#words[position * unitWords + keyLengthAt]!)
      const key = this.#isUnchanged(slot, stamp) ? bytes.toString('utf16le') : ''
      if (this.#isUnchanged(slot, stamp)) yield key
    }
  }

  #read(key: string, start: number, end: number, mayLend: boolean): Uint8Array | undefined {
    for (let slot = this.#find(key); slot !== noSlot; slot = this.#find(key)) {
      const { stamp, offset, sizeBytes } = this.#found
      this.#countUse(slot)
      const length = Math.max(0, Math.min(end, sizeBytes) - start)
      const isLent = mayLend && length <= lentBytesMax
      const name = isLent || length < inUseBytesMin ? undefined : `${stamp} ${start} ${length} ${key}`
      const held = name && this.#inUse.get(name)
      if (held) return held
      const bytes = isLent ? lendBytes(length) : new Uint8Array(Buffer.allocUnsafeSlow(length).buffer)
      this.#copy(offset + Math.min(start, sizeBytes), bytes)
      if (!this.#isUnchanged(slot, stamp)) continue
      if (name) this.#inUse.set(name, bytes)
      return bytes
    }
    return undefined
  }

  #countUse(slot: number): void {
    if (this.#slots[slot + usesAt]! < usesMax) this.#slots[slot + usesAt]!++
  }

  #copy(offset: number, target: Uint8Array): void {
    const end = offset + target.length
    // Node.js passes these offsets as 32 bits.
    if (end <= int32Max) this.#bytes.copy(target, 0, offset, end)
    else this.#bytes.subarray(offset, end).copy(target)
  }

  #find(key: string): number {
    const slots = this.#slots
    const hash = seededHash(key, this.memory.seed)
    const first = this.#bucketOf(hash)
    for (let slot = first; slot < first + ways; slot++) {
      while (slots[slot] === hash) {
        const stamp = Atomics.load(slots, slot + stampAt)
        if (stamp === empty) break
        if (stamp === changing) {
          if (!this.#mutex.lock()) return noSlot
          this.#mutex.unlock()
          continue
        }
        const position = slots[slot + positionAt]!
        const isMatch = this.#hasKey(position, key)
        this.#found.stamp = stamp
        this.#found.offset = position * unitBytes + valueOffset(key)
        this.#found.sizeBytes = this.#words[position * unitWords + sizeAt]!
        if (this.#isUnchanged(slot, stamp)) return isMatch ? slot : noSlot
      }
    }
    return noSlot
  }

  #hasKey(position: number, key: string): boolean {
    if (this.#words[position * unitWords + keyLengthAt] !== key.length) return false
    const characters = this.#characters
    const keyAt = position * (unitBytes / 2) + headerBytes / 2
    for (let i = 0; i < key.length; i++) if (characters[keyAt + i] !== key.charCodeAt(i)) return false
    return true
  }

  /** On ARM, earlier plain reads may be ordered after an atomic load, but not after an exchange. */
  #isUnchanged(slot: number, stamp: number): boolean {
    return Atomics.compareExchange(this.#slots, slot + stampAt, stamp, stamp) === stamp
  }

  #bucketOf(hash: number): number {
    return ((hash >>> 2) % this.#buckets) * bucketWords
  }

  /** Returns the slot with this hash, or else an empty one, or else the least used. */
  #slotFor(hash: number): number {
    const slots = this.#slots
    const first = this.#bucketOf(hash)
    const worth = (slot: number): number => (slots[slot + stampAt] === empty ? -1 : slots[slot + usesAt]!)
    let chosen = first
    for (let slot = first; slot < first + ways; slot++) {
      if (slots[slot] === hash) return slot
      if (worth(slot) < worth(chosen)) chosen = slot
    }
    return chosen
  }

  /** Ends the change of a slot, unless it was deleted meanwhile. */
  #publish(slot: number, position: number, uses: number): void {
    const stamp = (this.#state[lastStampAt] = (this.#state[lastStampAt]! % int32Max) + 1)
    this.#slots[slot + positionAt] = position
    this.#slots[slot + usesAt] = uses
    Atomics.compareExchange(this.#slots, slot + stampAt, changing, stamp)
  }

  /** Returns the position for a new record. The free space lies between the head and the oldest record. */
  #allocate(units: number): number {
    for (let movedUnits = 0; ;) {
      const head = this.#state[headAt]!
      const freeUnits = this.#units - this.#state[usedAt]!
      const unitsToEnd = this.#units - head
      if (Math.min(freeUnits, unitsToEnd) >= units) return this.#advance(units)
      this.#state[isFullAt] = 1
      // A record is never split, so padding fills the end of the ring.
      if (freeUnits >= unitsToEnd)
        this.#words.set([unitsToEnd, noSlot], this.#advance(unitsToEnd) * unitWords)
      else movedUnits += this.#evictOrMove(head + freeUnits, movedUnits < units + movedUnitsMax)
    }
  }

  #advance(units: number): number {
    const head = this.#state[headAt]!
    this.#state[headAt] = (head + units) % this.#units
    this.#state[usedAt]! += units
    return head
  }

  /** Returns the moved units. */
  #evictOrMove(position: number, mayMove: boolean): number {
    const slots = this.#slots
    const units = this.#words[position * unitWords + unitsAt]!
    const slot = this.#words[position * unitWords + slotAt]!
    this.#state[usedAt]! -= units
    if (slot === noSlot || slots[slot + positionAt] !== position) return 0
    const stamp = Atomics.load(slots, slot + stampAt)
    const uses = slots[slot + usesAt]!
    const next = stamp !== empty && uses > 0 && mayMove ? changing : empty
    if (Atomics.compareExchange(slots, slot + stampAt, stamp, next) !== stamp || next === empty) return 0
    const head = this.#advance(units)
    this.#bytes.copyWithin(head * unitBytes, position * unitBytes, (position + units) * unitBytes)
    this.#publish(slot, head, uses - 1)
    return units
  }

  *#allSlots(): Generator<number> {
    for (let first = 0; first < this.#slots.length; first += bucketWords)
      for (let slot = first; slot < first + ways; slot++) yield slot
  }

  #clear(): void {
    for (const slot of this.#allSlots()) Atomics.exchange(this.#slots, slot + stampAt, empty)
    for (const word of [headAt, usedAt, isFullAt]) this.#state[word] = 0
  }
}

/** Values are aligned to 8 bytes, for quick copies. */
function valueOffset(key: string): number {
  return headerBytes + ((2 * key.length + 7) & ~7)
}
