// A group of real `Coordinates` state machines that probe each other over a matrix, as membership does.
//
// In each period every peer probes the next one in its round robin and the one that its coordinates request.
// Every answered probe counts as a sample, including those used to form clusters. Predictions are evaluated by
// an observer that receives the published coordinates of all peers and predicts as any peer would.

import { createHash } from 'node:crypto'
import { type Random, seededRandom, shuffle } from '../../base/random.ts'
import { decodeCoordinate, type Point } from '../../overlay/coordinates/coordinate.ts'
import type { CoordinatesTuning } from '../../overlay/coordinates/coordinates-options.ts'
import { Coordinates } from '../../overlay/coordinates/update-coordinates.ts'
import { type PeerId, peerIdOf } from '../../overlay/peer-id.ts'
import { devnetCoordinates } from '../devnet-tuning.ts'
import type { Predict } from './accuracy.ts'
import type { Lies } from './lies.ts'
import type { Matrix } from './matrix.ts'

export type CommunityOptions = {
  matrix: Matrix
  seed: number
  tuning: CoordinatesTuning
  periodMs: number
  /** The peers with the lowest numbers lie. */
  lies?: Lies
  /** Returns the time that a probe measures on a route with this round trip. */
  jitter?: (rttMs: number, random: Random) => number
}

/** The coordinates of the peers of a matrix after 120 probes, when they have settled. */
export function settledPoints(matrix: Matrix, seed: number): Point[] {
  const group = new CoordinateGroup({ matrix, seed, tuning: devnetCoordinates, periodMs: 400 })
  group.run(120)
  return group.points()
}

export class CoordinateGroup {
  now = 1_000_000
  readonly nodes: readonly Coordinates[]
  readonly samples: number[]
  readonly #options: CommunityOptions
  readonly #random: Random
  readonly #ids: readonly PeerId[]
  readonly #indexes: ReadonlyMap<PeerId, number>
  readonly #orders: readonly number[][]
  readonly #positions: number[]

  constructor(options: CommunityOptions) {
    const { matrix, seed, tuning } = options
    const peers = Array.from({ length: matrix.size }, (_, i) => i)
    this.#options = options
    this.#random = seededRandom(seed)
    this.#ids = peers.map(i => peerIdOf(createHash('sha256').update(`${seed} ${i}`).digest()))
    this.#indexes = new Map(this.#ids.map((id, i) => [id, i]))
    this.nodes = this.#ids.map(
      (self, i) => new Coordinates({ tuning, random: seededRandom(seed * 4096 + i), self }),
    )
    this.samples = peers.map(() => 0)
    this.#orders = peers.map(i => shuffle(this.#random, matrix.others(i)))
    this.#positions = peers.map(() => 0)
  }

  /** Runs one period. No peer takes more than `samplesMax` samples in total. */
  period(samplesMax = Number.POSITIVE_INFINITY): void {
    this.now += this.#options.periodMs
    for (const i of shuffle(this.#random, [...this.samples.keys()])) {
      const next = this.#next(i)
      if (next !== undefined && this.samples[i]! < samplesMax) this.#probe(i, next)
      const wanted = this.samples[i]! < samplesMax ? this.nodes[i]!.nextToMeasure(this.now) : undefined
      if (wanted !== undefined) this.#probe(i, this.#indexes.get(wanted)!)
    }
  }

  run(periods: number, samplesMax?: number): void {
    for (let period = 0; period < periods; period++) this.period(samplesMax)
  }

  /** Runs until every peer that can measure another has taken this number of samples. */
  runSamples(samples: number): void {
    for (let period = 0; period < samples; period++) this.period(samples)
  }

  points(): Point[] {
    return this.nodes.map(node => decodeCoordinate(node.own()).base.point)
  }

  samplesPerPeer(): number {
    return this.samples.reduce((sum, count) => sum + count, 0) / this.samples.length
  }

  /** Returns the current predictions of the observer. */
  predict(): Predict {
    const tuning = { ...this.#options.tuning, peersMax: this.nodes.length }
    const self = peerIdOf(createHash('sha256').update('onlooker').digest())
    const observer = new Coordinates({ tuning, random: this.#random, self })
    const now = this.now
    this.nodes.forEach((node, i) => {
      observer.place(this.#ids[i]!, node.own(), now)
    })
    return (i, j) => observer.between(this.#ids[i]!, this.#ids[j]!, now)
  }

  /** Returns every peer once in random order, and then again in another order, as membership does. */
  #next(i: number): number | undefined {
    const order = this.#orders[i]!
    if (this.#positions[i]! >= order.length) {
      shuffle(this.#random, order)
      this.#positions[i] = 0
    }
    return order[this.#positions[i]!++]
  }

  #probe(i: number, j: number): void {
    const { matrix, lies, jitter } = this.#options
    const rttMs = matrix.rttMs(i, j)
    if (!(rttMs > 0)) return
    this.samples[i]!++
    const isLiar = lies !== undefined && j < lies.liars
    const tookMs = (jitter ? jitter(rttMs, this.#random) : rttMs) + (isLiar ? lies.delayMs(this.#random) : 0)
    this.nodes[j]!.place(this.#ids[i]!, this.#claimed(i, j), this.now)
    this.nodes[i]!.observe(this.#ids[j]!, tookMs, this.#claimed(j, i), this.now)
  }

  /** Returns the coordinate that `from` sends to `to`. */
  #claimed(from: number, to: number): Uint8Array {
    const own = this.nodes[from]!.own()
    const { lies } = this.#options
    return lies && from < lies.liars
      ? lies.coordinate(from, this.nodes[to]!.own(), this.now, this.#random)
      : own
  }
}
