// Draws ranks with a Zipf distribution, as names are requested (Beehive, NSDI 2004 §4; CoDoNS).

import type { Random } from '../../base/random.ts'
import { cumulative, pick } from '../trust/graph.ts'

export const exponent = 0.91

export class ZipfRanks {
  /** Cumulative weights by rank. */
  readonly #sums: Float64Array
  readonly #random: Random

  constructor(count: number, random: Random) {
    this.#random = random
    this.#sums = cumulative(Array.from({ length: count }, (_, i) => (i + 1) ** -exponent))
  }

  /** Rank 0 is the most frequent one. */
  next(): number {
    return pick(this.#sums, this.#random)
  }
}
