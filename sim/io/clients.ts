// `npm run sim -- clients`
//
// Prints the mean round trip of visitors to the edges that they get, at first and after some visits from each city.
// The places of the rows of FILE.csv are in FILE.labels.json.

import { Fault } from '../../base/fault.ts'
import { parseJsonText } from '../../base/text/json-with-comments.ts'
import { meanOfEach } from '../scenario.ts'
import { methods, steer } from '../selection/steering.ts'
import { measuredWorld, syntheticWorld, type World } from '../selection/world.ts'
import { matrixOf, read } from './coordinates.ts'
import { matrixPath } from './measured-matrices.ts'
import { flag, readOptions, seedsFrom, text, whole } from './options.ts'
import { printConclusion, printJson } from './output.ts'

export const usage =
  'npm run sim -- clients [--matrix FILE] [--edges 50] [--liars 0] [--visits 200] ' +
  '[--seed <first>] [--seeds <count>] [--json]'

export function run(args: readonly string[]): void {
  const values = readOptions(args, {
    matrix: text,
    edges: whole(50, 2),
    liars: whole(0),
    visits: whole(200, 0, 10_000),
    seed: whole(1),
    seeds: whole(3, 1, 1000),
    json: flag,
  })
  const { edges: edgeCount, liars, visits, seed: first, seeds: count } = values
  const world = worldOf(values.matrix ?? matrixPath('wonder242_min.csv'))
  const { name, size } = world.matrix
  if (edgeCount >= size) throw new Fault('input/invalid', `--edges must be 2 to ${size - 1}`)
  const means = meanOfEach(
    seedsFrom(first, count).map(seed => steer(world, seed, { edgeCount, liars, visits })),
  )
  if (values.json) return void printJson(means)
  const rows = methods.map(method => `${method.padEnd(24)}${means[method].toFixed(1).padStart(6)} ms\n`)
  process.stdout.write(
    `${name}: ${edgeCount} edges, ${size - edgeCount} cities, ` +
      `means of ${count} seeds from ${first}\n\n${rows.join('')}`,
  )
  const lossOf = (method: (typeof methods)[number]): string =>
    (means[method] - means['nearest edge']).toFixed(1)
  printConclusion(
    `After ${visits} visits from each city, visitors are ${lossOf('after the visits')} ms farther from their edge ` +
      'than from the nearest one. With the distance on the globe alone, they are ' +
      `${lossOf('distance on the globe')} ms farther.`,
  )
}

function worldOf(file: string | undefined): World {
  if (file === undefined) return syntheticWorld(1)
  return measuredWorld(matrixOf(file), parseJsonText(read(file.replace(/(\.\w+)?$/, '.labels.json'))))
}
