// `npm run sim -- selection [--matrix FILE] [--seeds <count>] [--json]`
//
// Compares the selection of edges with a central optimum and simple rules. `--json` prints the worst run.

import type { Matrix } from '../coordinates/matrix.ts'
import { mean } from '../scenario.ts'
import { type Assignment, type Comparison, compare, react, tolerances } from '../selection/comparison.ts'
import { matrixOf } from './coordinates.ts'
import { flag, readOptions, seedsFrom, text, whole } from './options.ts'
import { printConclusion, printJson } from './output.ts'

export const usage = 'npm run sim -- selection [--matrix FILE] [--seeds <count>] [--json]'

/** The median of measured matrices is 130 to 160 ms. */
const usualMs = 140

export function run(args: readonly string[]): void {
  const values = readOptions(args, { matrix: text, seeds: whole(undefined, 1, 100), json: flag })
  const matrix = inMs(matrixOf(values.matrix))
  const seeds = seedsFrom(1, values.seeds ?? (matrix.size > 600 ? 1 : 3))
  const runs = new Map(
    tolerances.map(tolerance => [tolerance, seeds.map(seed => compare(matrix, seed, tolerance))]),
  )
  if (values.json) printJson(headline([...runs.values()].flat()))
  else print(matrix, seeds, runs)
}

/** Only ratios matter for the selection, but coordinates need ms. A file in s or µs has another magnitude. */
function inMs(matrix: Matrix): Matrix {
  const firstHalf = matrix.size >> 1
  const all = [...Array(matrix.size).keys()]
  const rtts = all.flatMap(i => all.slice(0, Math.min(i, firstHalf)).map(j => matrix.rttMs(i, j)))
  const known = rtts.filter(rttMs => rttMs > 0).sort((a, b) => a - b)
  const median = known[known.length >> 1] ?? usualMs
  return median > usualMs / 30 && median < usualMs * 30 ? matrix : matrix.scaled(usualMs / median)
}

function headline(all: readonly Comparison[]) {
  const worst = (figure: (run: Comparison) => number): number => Math.max(...all.map(figure))
  return {
    costOverOptimumPercent: percent(worst(({ costOverOptimum }) => costOverOptimum)),
    rounds: worst(({ rounds }) => rounds),
    splitErrorPercent: percent(worst(({ ours }) => ours.splitError)),
  }
}

function print(
  matrix: Matrix,
  seeds: readonly number[],
  runs: ReadonlyMap<number, readonly Comparison[]>,
): void {
  const lines = [`${matrix.name}: ${matrix.size} hosts; means of seeds ${seeds.join(', ')}`, '']
  const methods = {
    'central optimum': 'optimum',
    'the product, 10 rounds': 'ours',
    'nearest edge': 'nearest',
    'weighted random': 'weightedRandom',
    'round robin': 'roundRobin',
  } as const
  for (const [tolerance, all] of runs) {
    const head = `weights ± ${percent(tolerance)} % of the traffic`
    lines.push(`${head.padEnd(34)}mean ms  outside the limits`)
    for (const [name, method] of Object.entries(methods)) {
      const rows: Assignment[] = all.map(run => run[method])
      const costMs = mean(rows.map(row => row.costMs))
      const error = mean(rows.map(row => row.splitError))
      lines.push(
        `  ${name.padEnd(30)}${costMs.toFixed(1).padStart(9)}${percent(error).toFixed(2).padStart(10)} %`,
      )
    }
    const { costOverOptimumPercent, rounds } = headline(all)
    lines.push(
      `  worst run: ${costOverOptimumPercent} % over the optimum, accurate after ${rounds} rounds`,
      '',
    )
  }
  const reactions = seeds.map(seed => react(matrix, seed))
  const worst = (of: 'deadEdge' | 'crowd'): string =>
    `${Math.max(...reactions.map(reaction => reaction[of]))}`
  lines.push(
    `rounds until no edge is overloaded after an edge died: ${worst('deadEdge')}`,
    `rounds until no edge is overloaded after a tenfold flash crowd: ${worst('crowd')}`,
  )
  process.stdout.write(`${lines.join('\n')}\n`)
  const all = [...runs.values()].flat()
  const meanMs = (method: 'ours' | 'optimum' | 'roundRobin'): string =>
    `${mean(all.map(run => run[method].costMs)).toFixed(0)} ms`
  printConclusion(
    `Although each edge decides for itself, DNS sends clients to edges that are ${meanMs('ours')} away on average. ` +
      `A central planner with the same limits on load achieves ${meanMs('optimum')}, ` +
      `and round robin ${meanMs('roundRobin')}.`,
  )
}

function percent(share: number): number {
  return Math.round(100_000 * share) / 1000
}
