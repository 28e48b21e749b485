// `npm run sim -- clients [--matrix FILE] [--edges 16] [--liars 0] [--seed <first>] [--seeds <count>] [--json]`
//
// Prints how often clients are sent to the best edge or nearly the best one, if 1, 2, 3 or 5 edges have
// measured them.

import { Fault } from '../../base/fault.ts'
import { type Choice, chooseFor, type Method, methods } from '../coordinates/clients.ts'
import { meanOfEach } from '../scenario.ts'
import { matrixOf } from './coordinates.ts'
import { flag, readOptions, seedsFrom, text, whole } from './options.ts'
import { printConclusion, printJson } from './output.ts'

export const usage =
  'npm run sim -- clients [--matrix FILE] [--edges 16] [--liars 0] [--seed <first>] [--seeds <count>] [--json]'
const observerCounts = [1, 2, 3, 5]

export function run(args: readonly string[]): void {
  const values = readOptions(args, {
    matrix: text,
    edges: whole(16, 5),
    liars: whole(0),
    seed: whole(1),
    seeds: whole(5, 1, 1000),
    json: flag,
  })
  const { edges: edgeCount, liars, seed: first, seeds: count } = values
  const matrix = matrixOf(values.matrix)
  if (edgeCount >= matrix.size) throw new Fault('input/invalid', `--edges must be 5 to ${matrix.size - 1}`)
  const figures = observerCounts.map(observers => {
    const runs = seedsFrom(first, count).map(seed => chooseFor(matrix, seed, { edgeCount, observers, liars }))
    return {
      observers,
      methods: methods.map(method => ({ method, ...meanOfEach(runs.map(choices => choices[method])) })),
    }
  })
  if (values.json) return void printJson(figures)
  process.stdout.write(
    `${matrix.name}: ${edgeCount} edges, ${matrix.size - edgeCount} clients, ` +
      `means of ${count} seeds from ${first}\n\n` +
      `${'seen by'.padEnd(28)}  <10 ms   best  median ms  p90 ms\n`,
  )
  for (const { observers, methods } of figures)
    for (const { method, ...choice } of methods)
      process.stdout.write(`${`${observers} of ${edgeCount}, ${method}`.padEnd(28)}  ${rowOf(choice)}\n`)
  const last = figures.at(-1)!
  const good = (wanted: Method): string =>
    `${(100 * last.methods.find(({ method }) => method === wanted)!.good).toFixed(0)} %`
  printConclusion(
    `After ${last.observers} edges have measured them, coordinates send ${good('fit')} of the clients to an edge ` +
      `within 10 ms of the best one. The edge that they happened to ask is that near for ${good('queried edge')}.`,
  )
}

function rowOf({ good, best, medianMs, p90Ms }: Choice): string {
  const shares = [good, best].map(share => share.toFixed(3).padStart(6))
  return [...shares, medianMs.toFixed(1).padStart(9), p90Ms.toFixed(1).padStart(6)].join('  ')
}
