// Draws ranks with a Zipf distribution, as names are requested (Beehive, NSDI 2004 §4; CoDoNS).

import type { Random } from '../../base/random.ts'

export const exponent = 0.91

export class ZipfRanks {
  /** Each element is the sum of the weights up to its rank. */
  readonly #sums: Float64Array
  readonly #random: Random

  constructor(count: number, random: Random) {
    this.#random = random
    this.#sums = new Float64Array(count)
    for (let i = 0; i < count; i++) this.#sums[i] = (this.#sums[i - 1] ?? 0) + (i + 1) ** -exponent
  }

  /** Rank 0 is the most frequent one. */
  next(): number {
    const wanted = this.#random.next() * this.#sums.at(-1)!
    let low = 0
    let high = this.#sums.length - 1
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#sums[middle]! < wanted) low = middle + 1
      else high = middle
    }
    return low
  }
}
