// Who deals with whom, and how much: read from a file, or made up with the shape that the PowerTrust paper found on
// eBay, where the amount of feedback follows a power law.
//
// A file has one line "from to weight" for each pair, separated by spaces, tabs, commas or semicolons. Lines that begin
// with "#" or "%" are comments. Ids are any text; the weight is 1 if absent, and further columns are ignored. A
// negative weight is a bad experience.

import { firstIndex } from '../../base/binary-search.ts'
import { Fault } from '../../base/fault.ts'
import { integerBelow, type Random, seededRandom } from '../../base/random.ts'

export interface Graph {
  readonly name: string
  readonly size: number
  readonly from: Int32Array
  readonly to: Int32Array
  /** Counts from 1 to `transactionsMax`; negative if `from` was not satisfied. */
  readonly transactions: Int16Array
}

export const edgesMax = 5_000_000
const transactionsMax = 20
/** Number of transactions for the median weight of a file. */
const transactionsMedian = 5
const idLengthMax = 256

/** Reads a file line by line. Throws `input/invalid` with the number of the line. */
export class GraphReader {
  readonly #name: string
  readonly #nodes = new Map<string, number>()
  readonly #from: number[] = []
  readonly #to: number[] = []
  readonly #weights: number[] = []
  #lines = 0
  #hasData = false

  constructor(name: string) {
    this.#name = name
  }

  add(line: string): void {
    this.#lines++
    const text = (this.#lines === 1 ? line.replace(/^\uFEFF/, '') : line).trim()
    // Files of SNAP may end with the line "end".
    if (text === '' || text === 'end' || text.startsWith('#') || text.startsWith('%')) return
    const isFirst = !this.#hasData
    this.#hasData = true
    const [from, to, weightText = ''] = text
      .split(/\s*[,;]\s*|\s+/, 3)
      .map(cell => cell.replace(/^"(.*)"$/, '$1'))
    const weight = weightText === '' ? 1 : Number(weightText)
    // The first line may name the columns.
    if (isFirst && Number.isNaN(weight)) return
    if (!from || !to) throw this.#error('has no two ids; expected "from to weight"')
    if (from.length > idLengthMax || to.length > idLengthMax)
      throw this.#error(`has an id of more than ${idLengthMax} characters`)
    if (!Number.isFinite(weight))
      throw this.#error(`has the weight "${weightText.slice(0, 40)}", which is not a number`)
    if (this.#from.length === edgesMax)
      throw new Fault('input/invalid', `${this.#name} has more than ${edgesMax} lines with ratings`)
    this.#from.push(this.#node(from))
    this.#to.push(this.#node(to))
    this.#weights.push(weight)
  }

  end(): Graph {
    if (this.#nodes.size === 0) throw new Fault('input/invalid', `${this.#name} has no line "from to weight"`)
    const median = medianOf(this.#weights.map(Math.abs).filter(weight => weight > 0))
    const transactions = Int16Array.from(this.#weights, weight => {
      const amount = Math.round((transactionsMedian * Math.abs(weight)) / median)
      return weight === 0 ? 0 : Math.sign(weight) * Math.min(transactionsMax, Math.max(1, amount))
    })
    const [from, to] = [Int32Array.from(this.#from), Int32Array.from(this.#to)]
    return { name: this.#name, size: this.#nodes.size, from, to, transactions }
  }

  #node(id: string): number {
    const known = this.#nodes.get(id)
    if (known !== undefined) return known
    this.#nodes.set(id, this.#nodes.size)
    return this.#nodes.size - 1
  }

  #error(what: string): Fault {
    return new Fault('input/invalid', `line ${this.#lines} of ${this.#name} ${what}`)
  }
}

function medianOf(values: number[]): number {
  return Float64Array.from(values).sort()[values.length >> 1] ?? 1
}

/** Mean and maximum number of peers that a peer rates. */
const degreeMean = 20
const degreeMax = 200

/** A peer rates 20 others on average and 200 at most, preferring popular ones; both follow a power law. */
export function powerLawGraph(size: number, seed: number): Graph {
  const random = seededRandom(seed)
  const popularity = cumulative(Array.from({ length: size }, () => pareto(random)))
  const pairs: [from: number, to: number][] = []
  for (let from = 0; from < size; from++) {
    const degree = Math.min(size - 1, degreeMax, Math.round((degreeMean / 2) * pareto(random)))
    for (let i = 0; i < degree; i++) pairs.push([from, pick(popularity, random)])
  }
  return {
    name: `power law ${size}`,
    size,
    from: Int32Array.from(pairs, ([from]) => from),
    to: Int32Array.from(pairs, ([, to]) => to),
    transactions: Int16Array.from(pairs, () => 1 + integerBelow(random, 2 * transactionsMedian - 1)),
  }
}

/** Pareto with exponent 2 and mean 2, at least 1. */
function pareto(random: Random): number {
  return 1 / Math.sqrt(1 - random.next())
}

export function cumulative(weights: readonly number[]): Float64Array {
  let sum = 0
  return Float64Array.from(weights, weight => (sum += weight))
}

/** An index with a probability in proportion to its weight. */
export function pick(sums: Float64Array, random: Random): number {
  const wanted = random.next() * sums.at(-1)!
  return firstIndex(sums.length - 1, i => sums[i]! > wanted)
}
