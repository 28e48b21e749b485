// A matrix of measured round trips, to which coordinates are fitted and with which they are compared.
//
// The file has rows of milliseconds (matrix-text.ts), of which the two directions are averaged. Without a measured
// matrix a synthetic one is used: clusters in a plane, heights, and noise that violates the triangle inequality like
// real routes. Its name says that it is synthetic, because its results do not apply to the Internet.

import { Fault } from '../../base/fault.ts'
import { integerBelow, type Random, seededRandom } from '../../base/random.ts'
import { readRows } from './matrix-text.ts'

export class Matrix {
  readonly name: string
  readonly size: number
  readonly #rttsMs: Float64Array

  /** `rttMs` is called once per pair and returns NaN if the pair was not measured. */
  constructor(name: string, size: number, rttMs: (i: number, j: number) => number) {
    this.name = name
    this.size = size
    this.#rttsMs = new Float64Array(size * size).fill(Number.NaN)
    for (let i = 0; i < size; i++)
      for (let j = 0; j < i; j++) this.#rttsMs[i * size + j] = this.#rttsMs[j * size + i] = rttMs(i, j)
  }

  /** Returns NaN for a pair that was not measured, and for a peer with itself. */
  rttMs(i: number, j: number): number {
    return this.#rttsMs[i * this.size + j]!
  }

  /** Returns the peers that can be measured from `i`. */
  others(i: number): number[] {
    return Array.from({ length: this.size }, (_, j) => j).filter(j => this.rttMs(i, j) > 0)
  }

  scaled(factor: number): Matrix {
    const name = `${this.name} × ${factor.toPrecision(2)}`
    return new Matrix(name, this.size, (i, j) => factor * this.rttMs(i, j))
  }

  part(members: readonly number[]): Matrix {
    return new Matrix(`${members.length} of ${this.name}`, members.length, (i, j) =>
      this.rttMs(members[i]!, members[j]!),
    )
  }
}

export const sizeMax = 2000

/** Throws `input/invalid` unless the text has a row and a column for each of 5 to 2000 hosts, and a round trip. */
export function parseMatrix(name: string, text: string): Matrix {
  const rows = readRows(name, text, sizeMax)
  if (rows.every((row, i) => row.every((rttMs, j) => i === j || Number.isNaN(rttMs))))
    throw new Fault('input/invalid', `${name} has no round trip above 0 between two hosts`)
  return new Matrix(name, rows.length, (i, j) => {
    const [there = Number.NaN, back = there] = [rows[i]![j]!, rows[j]![i]!].filter(rttMs => rttMs > 0)
    return (there + back) / 2
  })
}

/**
 * Five continents about 80 ms apart and 15 ms wide; heights up to 20 ms; a tenth of the routes take up to twice
 * as long.
 */
export function syntheticMatrix(size: number, seed: number): Matrix {
  const random = seededRandom(seed)
  const spot = (widthMs: number): [number, number] => [gauss(random) * widthMs, gauss(random) * widthMs]
  const centres = Array.from({ length: 5 }, () => spot(80))
  const peers = Array.from({ length: size }, () => {
    const centre = centres[integerBelow(random, centres.length)]!
    const [x, y] = spot(15)
    return { x: centre[0] + x, y: centre[1] + y, heightMs: 0.5 + 20 * random.next() ** 3 }
  })
  return new Matrix(`synthetic ${size}`, size, (i, j) => {
    const [a, b] = [peers[i]!, peers[j]!]
    const detour = random.next() < 0.1 ? 1 + random.next() : Math.exp(0.07 * gauss(random))
    return (Math.hypot(a.x - b.x, a.y - b.y) + a.heightMs + b.heightMs) * detour
  })
}

/** Box–Muller transform. */
function gauss(random: Random): number {
  return Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next())
}
