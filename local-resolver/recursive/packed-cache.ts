// A cache whose entries lie one after the other in a few buffers. As objects, a hundred thousand small entries would
// take four times the memory, and each garbage collection would visit them.
//
//   entry: hash (4) | key length (2) | value length (3) | use (1) | key | value
//
// New entries are appended to the newest buffer. When the cache is full, the oldest buffer is compacted and becomes the
// newest: entries that were used since the last time stay (CLOCK, Corbató 1968). A buffer is also compacted when half
// of the memory belongs to entries that were replaced or deleted.

import { type HashKey, halfSipHash } from './half-siphash.ts'

const bufferBytes = 256 * 1024
const headBytes = 10
/** 1 for an entry that was used since its buffer was compacted. */
const usedAt = 9
/** Half a buffer is free after a compaction at the latest. */
const entryBytesMax = bufferBytes / 2
const slotsMin = 1024
const slotsPerEntry = 1.5

export class PackedCache {
  readonly #buffersMax: number
  readonly #hashKey: HashKey
  #buffers: Buffer[] = []
  /** Bytes used in each buffer. */
  #filled: number[] = []
  /** Buffer indexes, oldest first. */
  #order: number[] = []
  /** Hash table with linear probing. A slot holds 0, or an entry's offset across all buffers plus one. */
  #table = new Uint32Array(slotsMin)
  #count = 0
  #liveBytes = 0

  constructor(bytesMax: number, hashKey: HashKey) {
    this.#buffersMax = Math.min(Math.max(2, Math.floor(bytesMax / bufferBytes)), 2 ** 32 / bufferBytes - 1)
    this.#hashKey = hashKey
  }

  /** The value may be overwritten by the next `set`. `key` has one character for each octet. */
  get(key: string): Buffer | undefined {
    const offset = this.#table[this.#slotOf(key, halfSipHash(this.#hashKey, key))]!
    if (offset === 0) return undefined
    const buffer = this.#bufferAt(offset - 1)
    const at = (offset - 1) % bufferBytes
    buffer[at + usedAt] = 1
    return valueAt(buffer, at)
  }

  /** Ignores what is too large for the cache. `value` is not one of this cache. */
  set(key: string, value: Uint8Array): void {
    const hash = halfSipHash(this.#hashKey, key)
    const slot = this.#slotOf(key, hash)
    const isReplaced = this.#table[slot] !== 0
    if (isReplaced) this.#remove(slot)
    const bytes = headBytes + key.length + value.length
    if (bytes > entryBytesMax || key.length > 0xffff) return
    const index = this.#makeRoom(bytes)
    const buffer = this.#buffers[index]!
    const at = this.#filled[index]!
    buffer.writeUInt32LE(hash, at)
    buffer.writeUInt16LE(key.length, at + 4)
    buffer.writeUIntLE(value.length, at + 6, 3)
    buffer[at + usedAt] = isReplaced ? 1 : 0
    buffer.write(key, at + headBytes, 'latin1')
    buffer.set(value, at + headBytes + key.length)
    this.#filled[index] = at + bytes
    this.#liveBytes += bytes
    this.#count++
    if (this.#count * slotsPerEntry > this.#table.length) this.#grow()
    // Making room may have moved the slots.
    this.#table[this.#slotOf(key, hash)] = index * bufferBytes + at + 1
  }

  delete(key: string): boolean {
    const slot = this.#slotOf(key, halfSipHash(this.#hashKey, key))
    if (this.#table[slot] === 0) return false
    this.#remove(slot)
    if (this.#count === 0) {
      this.#buffers = []
      this.#filled = []
      this.#order = []
      this.#table = new Uint32Array(slotsMin)
    }
    return true
  }

  usage(): { entries: number; bytes: number } {
    return { entries: this.#count, bytes: this.#liveBytes }
  }

  /**
   * About the oldest first; does not count as use. The cache may change meanwhile, and then an entry can come twice, or
   * not at all.
   */
  *list(): IterableIterator<readonly [key: string, value: Buffer]> {
    for (const index of [...this.#order]) {
      const buffer = Buffer.from(this.#buffers[index]?.subarray(0, this.#filled[index]) ?? [])
      const live: number[] = []
      for (let at = 0; at < buffer.length; at += bytesAt(buffer, at))
        if (this.#slotOfOffset(index * bufferBytes + at) !== undefined) live.push(at)
      for (const at of live) yield [keyAt(buffer, at), valueAt(buffer, at)]
    }
  }

  #bufferAt(offset: number): Buffer {
    return this.#buffers[Math.floor(offset / bufferBytes)]!
  }

  #hashAt(offset: number): number {
    return this.#bufferAt(offset).readUInt32LE(offset % bufferBytes)
  }

  /** Returns the slot of the key, or the free one where it would be. */
  #slotOf(key: string, hash: number): number {
    const mask = this.#table.length - 1
    let slot = hash & mask
    for (; this.#table[slot] !== 0; slot = (slot + 1) & mask) {
      const offset = this.#table[slot]! - 1
      if (this.#hashAt(offset) === hash && isKeyAt(this.#bufferAt(offset), offset % bufferBytes, key)) break
    }
    return slot
  }

  /** Returns undefined for an entry that was replaced or deleted. */
  #slotOfOffset(offset: number): number | undefined {
    const mask = this.#table.length - 1
    for (let slot = this.#hashAt(offset) & mask; this.#table[slot] !== 0; slot = (slot + 1) & mask)
      if (this.#table[slot] === offset + 1) return slot
    return undefined
  }

  #grow(): void {
    const offsets = this.#table.filter(offset => offset !== 0)
    this.#table = new Uint32Array(2 * this.#table.length)
    const mask = this.#table.length - 1
    for (const offset of offsets) {
      let slot = this.#hashAt(offset - 1) & mask
      while (this.#table[slot] !== 0) slot = (slot + 1) & mask
      this.#table[slot] = offset
    }
  }

  #remove(slot: number): void {
    const table = this.#table
    const offset = table[slot]! - 1
    this.#liveBytes -= bytesAt(this.#bufferAt(offset), offset % bufferBytes)
    this.#count--
    const mask = table.length - 1
    // Shift later entries back, so that no probe sequence has a gap.
    let free = slot
    for (let next = (slot + 1) & mask; table[next] !== 0; next = (next + 1) & mask) {
      const wanted = this.#hashAt(table[next]! - 1) & mask
      if (((next - wanted) & mask) < ((next - free) & mask)) continue
      table[free] = table[next]!
      free = next
    }
    table[free] = 0
  }

  /** Returns the index of a buffer with so many free bytes at its end. */
  #makeRoom(bytes: number): number {
    for (;;) {
      const newest = this.#order.at(-1)
      if (newest !== undefined && this.#filled[newest]! + bytes <= bufferBytes) return newest
      const count = this.#buffers.length
      const isSparse = count > 1 && this.#liveBytes < (count * bufferBytes) / 2
      if (isSparse || count === this.#buffersMax) this.#compactOldest(isSparse)
      else {
        this.#order.push(count)
        this.#buffers.push(Buffer.allocUnsafeSlow(bufferBytes))
        this.#filled.push(0)
      }
    }
  }

  /** With `keepsAll`, only the space of replaced and deleted entries becomes free. */
  #compactOldest(keepsAll: boolean): void {
    const index = this.#order.shift()!
    this.#order.push(index)
    const buffer = this.#buffers[index]!
    let end = 0
    for (let at = 0, bytes = 0; at < this.#filled[index]!; at += bytes) {
      bytes = bytesAt(buffer, at)
      const slot = this.#slotOfOffset(index * bufferBytes + at)
      if (slot === undefined) continue
      if (!keepsAll && buffer[at + usedAt] === 0) {
        this.#remove(slot)
        continue
      }
      if (!keepsAll) buffer[at + usedAt] = 0
      buffer.copyWithin(end, at, at + bytes)
      this.#table[slot] = index * bufferBytes + end + 1
      end += bytes
    }
    this.#filled[index] = end
  }
}

function isKeyAt(buffer: Buffer, at: number, key: string): boolean {
  if (buffer.readUInt16LE(at + 4) !== key.length) return false
  for (let i = 0; i < key.length; i++) if (buffer[at + headBytes + i] !== key.charCodeAt(i)) return false
  return true
}

function bytesAt(buffer: Buffer, at: number): number {
  return headBytes + buffer.readUInt16LE(at + 4) + buffer.readUIntLE(at + 6, 3)
}

function keyAt(buffer: Buffer, at: number): string {
  return buffer.toString('latin1', at + headBytes, at + headBytes + buffer.readUInt16LE(at + 4))
}

function valueAt(buffer: Buffer, at: number): Buffer {
  const start = at + headBytes + buffer.readUInt16LE(at + 4)
  return buffer.subarray(start, start + buffer.readUIntLE(at + 6, 3))
}
