// `npm run sim -- coordinates [--matrix FILE] [--seed <first>] [--seeds <count>] [--full] [--json]`
//
// Prints how well each system predicts round trips, beside the reference figures. Without a matrix it uses the
// PlanetLab measurements in INXT_MATRICES, otherwise a synthetic matrix. `--json` prints a single object.

import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { Fault } from '../../base/fault.ts'
import {
  coldStart,
  type Row,
  smallNetwork,
  steadiness,
  systems,
  withLiars,
} from '../coordinates/experiments.ts'
import { type Matrix, parseMatrix, syntheticMatrix } from '../coordinates/matrix.ts'
import { meanOfEach } from '../scenario.ts'
import { matrixPath } from './measured-matrices.ts'
import { flag, readOptions, seedsFrom, text, whole } from './options.ts'
import { printConclusion, printJson } from './output.ts'

export const usage =
  'npm run sim -- coordinates [--matrix FILE] [--seed <first>] [--seeds <count>] [--full] [--json]'
/** Size of the matrix for the additional experiments, unless `--full` is given. */
const partMax = 200

export function run(args: readonly string[]): void {
  const values = readOptions(args, {
    matrix: text,
    seed: whole(undefined),
    seeds: whole(undefined, 1),
    full: flag,
    json: flag,
  })
  const matrix = matrixOf(values.matrix)
  const most = values.full ? 5 : seedsFor(matrix.size, values.json)
  const seeds = seedsFrom(values.seed ?? 1, values.seeds ?? (values.seed === undefined ? most : 1))
  if (values.json) printJson(headline(matrix, seeds))
  else print(matrix, seeds, values.full)
}

/**
 * Returns as many seeds as take less than a minute on one core. For 490 peers that is three with `--json`, or else two.
 */
function seedsFor(size: number, isHeadline: boolean): number {
  const most = isHeadline ? 3 : 2
  return size < 300 ? 5 : Math.max(1, Math.min(most, Math.floor(most * (500 / size) ** 2)))
}

/**
 * The given file, the PlanetLab measurements if available, or a synthetic matrix. Throws `config/unreadable` or
 * `input/invalid`.
 */
export function matrixOf(path: string | undefined): Matrix {
  const file = path ?? matrixPath('planetlab490_median.csv')
  return file === undefined ? syntheticMatrix(490, 1) : parseMatrix(basename(file), read(file))
}

export function read(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch (cause) {
    throw new Fault('config/unreadable', `${path} cannot be read`, { cause })
  }
}

type Headline = { [system: string]: Pick<Row, 'median' | 'p90' | 'hit20' | 'samples'> }

function headline(matrix: Matrix, seeds: readonly number[]): Headline {
  const names = ['vivaldi', 'pharos', 'pcoord', 'pharosPcoord'] as const
  return Object.fromEntries(
    names.map(name => {
      const { median, p90, hit20, samples } = meanOfEach(seeds.map(seed => systems[name](matrix, seed)))
      return [name, { median, p90, hit20, samples }]
    }),
  )
}

/** Reference figures on PlanetLab-490: median, p90, short links, best of 20, samples. */
const reference: { readonly [name: string]: string } = {
  'Vivaldi, 32 neighbours': '.097 .605 .361 .37, 1000',
  'Pharos, 16 + 16': '.091 .473 .238 .53, 2000',
  'PCoord, 32': '.063 .345 .183 .50, 512',
  'Pharos × PCoord, 16 + 16 fixed': '.063 .320 .138 .61, 512',
  'the product': '.063 .320 .138 .61, 512',
}

function print(matrix: Matrix, seeds: readonly number[], isFull: boolean): void {
  const small = isFull || matrix.size <= partMax ? matrix : matrix.part([...Array(partMax).keys()])
  const mean = (simulate: (seed: number) => Row): Row => meanOfEach(seeds.map(simulate))
  process.stdout.write(`${matrix.name}: ${matrix.size} peers; means of seeds ${seeds.join(', ')}\n`)
  console.log(
    'Relative errors: median, 90th percentile, and median below 50 ms. hit20: picks the nearest of 20.',
  )
  const rows = Object.entries(reference).map(([name, figures], i) => {
    const simulate = Object.values(systems)[i]!
    return [name, mean(seed => simulate(matrix, seed)), figures] as const
  })
  section('Prediction, all pairs', rows)
  section('Cold start: PCoord, 10 updates of 10 references', [
    ['cold start', mean(seed => coldStart(matrix, seed)), '.11'],
  ])
  const kinds = ['random', 'repulsion'] as const
  const shares = isFull ? [0.05, 0.1, 0.2, 0.3] : [0.2]
  const liars = shares.flatMap(share =>
    kinds.map(kind => {
      const row = withLiars(small, seeds[0]!, kind, share)
      return [`${100 * share} % ${kind}`, row, share === 0.2 ? '.109, .096' : ''] as const
    }),
  )
  section(`The product among liars, honest pairs of ${small.name}, seed ${seeds[0]}`, liars)
  if (matrix.size >= 12)
    section('The product, 12 peers after 60 s at a probe each 400 ms', [
      ['12 peers', mean(seed => smallNetwork(matrix, seed, 12)), '.15'],
    ])
  printSteadiness(small, seeds[0]!)
  const [vivaldi, product] = [rows[0]![1], rows.at(-1)![1]]
  const percent = (share: number): string => `${(100 * share).toFixed(0)} %`
  printConclusion(
    `INXT's coordinates predict round trips with a median error of ${percent(product.median)}, and pick the nearest ` +
      `of 20 edges in ${percent(product.hit20)} of the cases. Vivaldi, the usual algorithm, has ` +
      `${percent(vivaldi.median)} and ${percent(vivaldi.hit20)}.`,
  )
}

function printSteadiness(matrix: Matrix, seed: number): void {
  const off = { latencyWindow: 1, updateShare: 1 }
  const choices = [
    ['no filter', off],
    ['latency filter', { ...off, latencyWindow: 4 }],
    ['update filter', { ...off, updateShare: 0.5 }],
    ['both, as in the product', { latencyWindow: 4, updateShare: 0.5 }],
  ] as const
  const part = matrix.size > 60 ? matrix.part([...Array(60).keys()]) : matrix
  const rows = choices.map(([name, filters]) => {
    const row = steadiness(part, seed, filters)
    return [name, row, `${row.movementMsPerS.toFixed(2)} ms/s`] as const
  })
  section(`Synthetic jitter on ${part.name}, last column: movement`, rows)
}

function section(title: string, rows: readonly (readonly [name: string, row: Row, note: string])[]): void {
  const width = Math.max(...rows.map(([name]) => name.length))
  const lines = rows.map(([name, row, note]) => {
    const figures = [row.median.toFixed(4), row.p90.toFixed(3), row.short.toFixed(3), row.hit20.toFixed(3)]
    return `  ${name.padEnd(width)}  ${figures.join('  ')}  ${row.samples.toFixed(0).padStart(7)}  ${note}`
  })
  const head = `  ${''.padEnd(width)}  median   p90    <50ms  hit20  samples  reference`
  process.stdout.write(`\n${title}\n${head}\n${lines.join('\n')}\n`)
}
