// Compression of the names in a message (RFC 1035 §4.1.4): a suffix that was written before becomes a pointer.
//
// A hash table finds a written label by its octets and the offset of its parent, so a name is matched from its last
// label to its first. The table works on the octets of the message. A Map of suffixes would create and hash a string
// for each label, which took longer than the rest of an answer. Only labels in the same case match, so that no spelling
// is lost.

export const pointerOffsetMax = 0x3fff
/** Parent offset of a top-level label. */
const root = -1

/** Pointers reach the first 16 kB of a message, which rarely hold a quarter as many different labels. */
const slotCount = 4096
/** Compression is optional, so labels that were made to collide are written in full. */
const probesMax = 8
/** Range of the message number, which a slot stores above its 14-bit offset. */
const messagesMax = 2 ** 16

export class NameCompression {
  readonly #message: Uint8Array
  readonly #slots = new Int32Array(slotCount)
  readonly #labelsAt = new Int32Array(128)
  /** Slots of earlier messages count as empty. */
  #messageNumber = 1
  #count = 0
  #firstStart = 0
  #firstEnd = 0
  /** Offset of the longest suffix that `add` found. */
  suffixAt = root

  constructor(message: Uint8Array) {
    this.#message = message
  }

  reset(): void {
    this.#count = 0
    if (++this.#messageNumber < messagesMax) return
    this.#slots.fill(0)
    this.#messageNumber = 1
  }

  /**
   * Takes the name whose labels were just written from `start` to `end`. Returns where its longest known suffix begins,
   * or `end` if there is none. The caller must write the pointer or the closing zero there.
   */
  add(start: number, end: number): number {
    // Most messages have one name, which nothing is compared with.
    if (this.#count++ === 0) {
      this.#firstStart = start
      this.#firstEnd = end
      return end
    }
    if (this.#count === 2) this.#match(this.#firstStart, this.#firstEnd)
    return this.#match(start, end)
  }

  #match(start: number, end: number): number {
    const labelsAt = this.#labelsAt
    let left = 0
    for (let at = start; at < end; at += 1 + this.#message[at]!) labelsAt[left++] = at
    let ownEnd = end
    let parentAt = root
    for (; left > 0; left--) {
      const knownAt = this.#find(labelsAt[left - 1]!, parentAt)
      if (knownAt < 0) break
      ownEnd = labelsAt[left - 1]!
      parentAt = knownAt
    }
    this.suffixAt = parentAt
    for (; left > 0; left--) {
      this.#insert(labelsAt[left - 1]!, parentAt)
      parentAt = labelsAt[left - 1]!
    }
    return ownEnd
  }

  #find(labelAt: number, parentAt: number): number {
    const hash = this.#hashOf(labelAt, parentAt)
    for (let probe = 0; probe < probesMax; probe++) {
      const slot = this.#slots[(hash + probe) & (slotCount - 1)]!
      if (slot >>> 14 !== this.#messageNumber) break
      if (this.#isSame(slot & pointerOffsetMax, labelAt, parentAt)) return slot & pointerOffsetMax
    }
    return -1
  }

  #insert(labelAt: number, parentAt: number): void {
    if (labelAt > pointerOffsetMax) return
    const hash = this.#hashOf(labelAt, parentAt)
    for (let probe = 0; probe < probesMax; probe++) {
      const index = (hash + probe) & (slotCount - 1)
      if (this.#slots[index]! >>> 14 === this.#messageNumber) continue
      this.#slots[index] = (this.#messageNumber << 14) | labelAt
      return
    }
  }

  #isSame(knownAt: number, labelAt: number, parentAt: number): boolean {
    const message = this.#message
    const bytes = 1 + message[labelAt]!
    for (let i = 0; i < bytes; i++) if (message[knownAt + i] !== message[labelAt + i]) return false
    const nextAt = knownAt + bytes
    const next = message[nextAt]!
    if (next === 0) return parentAt === root
    return parentAt === (next < 0xc0 ? nextAt : ((next & 0x3f) << 8) | message[nextAt + 1]!)
  }

  /** FNV-1a. */
  #hashOf(labelAt: number, parentAt: number): number {
    const message = this.#message
    let hash = parentAt
    for (let at = labelAt + message[labelAt]!; at >= labelAt; at--)
      hash = Math.imul(hash ^ message[at]!, 0x01000193)
    return (hash ^ (hash >>> 15)) & (slotCount - 1)
  }
}
