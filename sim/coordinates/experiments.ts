// The coordinate experiments as functions of matrix and seed, so that tests can run small versions of what the
// command prints.

import { sample, seededRandom } from '../../base/random.ts'
import { type CoordinatesTuning, wideTuning } from '../../overlay/coordinates/coordinates-options.ts'
import { devnetCoordinates } from '../devnet-tuning.ts'
import { type Accuracy, accuracyOf } from './accuracy.ts'
import { CoordinateGroup } from './coordinate-world.ts'
import { jitter } from './jitter.ts'
import { lies } from './lies.ts'
import type { Matrix } from './matrix.ts'
import { pcoord, pharos, pharosPcoord, type Trial, vivaldi } from './systems.ts'

export type Row = Accuracy & {
  /** Mean number of probes per peer. */
  readonly samples: number
}

/** The budget of the reference measurement: 16 rounds of 32 probes. */
export const samplesPerPeer = 512
const periodMs = 1000
/** Limits the coordinates known by all peers together to about a gigabyte. */
const pairsMax = 1_000_000

export const systems = {
  vivaldi: (matrix, seed) => evaluated(matrix, seed, vivaldi(matrix, seed)),
  pharos: (matrix, seed) => evaluated(matrix, seed, pharos(matrix, seed)),
  pcoord: (matrix, seed) => evaluated(matrix, seed, pcoord(matrix, seed)),
  pharosPcoordFixed: (matrix, seed) => evaluated(matrix, seed, pharosPcoord(matrix, seed)),
  /** The product's full algorithm, including clusters. */
  pharosPcoord: (matrix, seed) => {
    const peersMax = Math.min(wideTuning.peersMax, Math.floor(pairsMax / matrix.size))
    const group = new CoordinateGroup({ matrix, seed, tuning: { ...wideTuning, peersMax }, periodMs })
    group.runSamples(samplesPerPeer)
    return rowOf(matrix, seed, group)
  },
} as const satisfies Record<string, (matrix: Matrix, seed: number) => Row>

/** PCoord from a cold start: 10 updates with 10 random references each. */
export function coldStart(matrix: Matrix, seed: number): Row {
  return evaluated(matrix, seed, pcoord(matrix, seed, { references: 10, rounds: 10, areFixed: false }))
}

/** The product with lying peers; the figures cover honest pairs. */
export function withLiars(matrix: Matrix, seed: number, kind: 'random' | 'repulsion', share: number): Row {
  const liars = Math.round(matrix.size * share)
  const order = sample(seededRandom(seed), [...Array(matrix.size).keys()], matrix.size)
  const mixed = matrix.part(order)
  const group = new CoordinateGroup({
    matrix: mixed,
    seed,
    tuning: wideTuning,
    periodMs,
    lies: lies(kind, liars),
  })
  group.runSamples(samplesPerPeer)
  const honest = [...Array(matrix.size).keys()].slice(liars)
  return rowOf(mixed, seed, group, honest)
}

/** `count` peers of the matrix with a period of 400 ms, as in the devnet, for `seconds`. */
export function smallNetwork(matrix: Matrix, seed: number, count: number, seconds = 60): Row {
  const members = sample(seededRandom(seed), [...Array(matrix.size).keys()], count)
  const part = matrix.part(members)
  const group = new CoordinateGroup({ matrix: part, seed, tuning: devnetCoordinates, periodMs: 400 })
  group.run(Math.floor((1000 * seconds) / 400))
  return rowOf(part, seed, group)
}

export type Filters = Pick<CoordinatesTuning, 'latencyWindow' | 'updateShare'>

/** Movement and error of the published coordinates on jittering routes, over the second half of `periods`. */
export function steadiness(
  matrix: Matrix,
  seed: number,
  filters: Filters,
  periods = 600,
): Row & { movementMsPerS: number } {
  const tuning = { ...wideTuning, ...filters }
  const group = new CoordinateGroup({ matrix, seed, tuning, periodMs, jitter })
  group.run(periods / 2)
  let movedMs = 0
  let before = group.points()
  for (let period = 0; period < periods / 2; period++) {
    group.period()
    const after = group.points()
    after.forEach((point, i) => {
      movedMs += Math.hypot(...point.map((value, d) => value - before[i]![d]!))
    })
    before = after
  }
  const movementMsPerS = movedMs / matrix.size / ((periods / 2) * (periodMs / 1000))
  return { ...rowOf(matrix, seed, group), movementMsPerS }
}

function evaluated(matrix: Matrix, seed: number, { predict, samplesPerPeer: samples }: Trial): Row {
  return { ...accuracyOf(matrix, predict, seededRandom(seed)), samples }
}

function rowOf(matrix: Matrix, seed: number, group: CoordinateGroup, peers?: readonly number[]): Row {
  const accuracy = accuracyOf(matrix, group.predict(), seededRandom(seed), peers)
  return { ...accuracy, samples: group.samplesPerPeer() }
}
