// Estimates the number of distinct visitors: HyperLogLog (Flajolet et al., 2007), with linear counting for few.
//
// The union of two sketches counts a visitor who is in both once. The standard error is 1.04 / √4096, or 1.6 %.

const indexBits = 12
const registerCount = 2 ** indexBits
/** A rank has four bits, which is enough for tens of millions of visitors. */
const rankMax = 15
const denseBytes = registerCount / 2

export const sketchBytesMax = denseBytes

export class VisitorSketch {
  /** Ranks by register. A map, because most sites use few registers. */
  readonly #ranks = new Map<number, number>()

  /** `hash` is a uniform 32-bit number. */
  add(hash: number): void {
    this.#raise(hash >>> (32 - indexBits), Math.min(rankMax, Math.clz32(hash << indexBits) + 1))
  }

  /** Adds the result of `toBytes`. Any bytes are safe. */
  merge(bytes: Uint8Array): this {
    if (bytes.length >= denseBytes)
      for (let i = 0; i < registerCount; i++) this.#raise(i, (bytes[i >> 1]! >> (4 * (i % 2))) & rankMax)
    else
      for (let at = 0; at + 1 < bytes.length; at += 2)
        this.#raise((bytes[at]! << 4) | (bytes[at + 1]! >> 4), bytes[at + 1]! & rankMax)
    return this
  }

  /** Returns two bytes for each used register, or four bits for every register if that is no longer. */
  toBytes(): Uint8Array {
    if (2 * this.#ranks.size < denseBytes) {
      // The order of arrival would tell when a visitor came.
      const used = [...this.#ranks].sort(([a], [b]) => a - b)
      return Uint8Array.from(used.flatMap(([i, rank]) => [i >> 4, ((i % 16) << 4) | rank]))
    }
    const bytes = new Uint8Array(denseBytes)
    for (const [i, rank] of this.#ranks) bytes[i >> 1]! |= rank << (4 * (i % 2))
    return bytes
  }

  estimate(): number {
    const unused = registerCount - this.#ranks.size
    const linear = registerCount * Math.log(registerCount / unused)
    // The raw estimate is biased up to about three visitors a register.
    if (linear <= 3 * registerCount) return Math.round(linear)
    const sum = [...this.#ranks.values()].reduce((total, rank) => total + 2 ** -rank, unused)
    return Math.round((0.7213 * registerCount ** 2) / sum)
  }

  #raise(register: number, rank: number): void {
    if (rank > (this.#ranks.get(register) ?? 0)) this.#ranks.set(register, rank)
  }
}
