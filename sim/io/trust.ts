// `npm run sim -- trust [--graph FILE] [--attack <name>] [--share <percent>] [--size <peers>] [--seed <first>]
// [--seeds <count>] [--json]`
//
// Compares the reputation of the product with published algorithms while some peers are malicious. Without a file it
// uses a synthetic network. `--json` prints a single object for one attack and one share.

import { createReadStream } from 'node:fs'
import { basename } from 'node:path'
import { Fault, isFault } from '../../base/fault.ts'
import { type Attack, attacks } from '../trust/attacks.ts'
import { type Comparison, compare, type Row } from '../trust/comparison.ts'
import { type Graph, GraphReader, powerLawGraph } from '../trust/graph.ts'
import { flag, readOptions, seedsFrom, text, whole } from './options.ts'
import { printConclusion, printJson } from './output.ts'

export const usage =
  `npm run sim -- trust [--graph FILE] [--attack ${attacks.join('|')}] [--share <percent>] [--size <peers>]\n` +
  '  [--seed <first>] [--seeds <count>] [--json]'

const shares = [5, 10, 20, 30, 40]
const defaultShare = 30
const lineLengthMax = 10_000

export async function run(args: readonly string[]): Promise<void> {
  const values = readOptions(args, {
    graph: text,
    attack: text,
    share: percentOf,
    size: whole(1000, 2, 100_000),
    seed: whole(1, 0, 2 ** 31),
    seeds: whole(undefined, 1, 1000),
    json: flag,
  })
  const { share, size, seed: first } = values
  const attack = attacks.find(name => name === values.attack)
  if (values.attack !== undefined && attack === undefined)
    throw new Fault('input/invalid', `--attack must be ${attacks.join(', ')}`)
  const graph = values.graph === undefined ? powerLawGraph(size, first) : await readGraph(values.graph)
  const seeds = seedsFrom(first, values.seeds ?? seedsFor(graph))
  if (values.json) printFigures(compare(graph, attack ?? 'independent', (share ?? defaultShare) / 100, seeds))
  else print(graph, attack ? [attack] : attacks, share === undefined ? shares : [share], seeds)
}

/** Returns as many seeds as take some seconds. */
function seedsFor({ from }: Graph): number {
  return Math.max(1, Math.min(5, Math.floor(200_000 / from.length)))
}

function percentOf(given: string | undefined, option: string): number | undefined {
  if (given === undefined) return undefined
  const value = Number(given)
  if (given.trim() !== '' && value >= 0 && value <= 100) return value
  throw new Fault('input/invalid', `${option} must be a number from 0 to 100`)
}

/** Throws `config/unreadable` or `input/invalid`. */
async function readGraph(path: string): Promise<Graph> {
  const name = basename(path)
  const reader = new GraphReader(name)
  let rest = ''
  try {
    for await (const chunk of createReadStream(path, 'utf8')) {
      const lines = (rest + chunk).split('\n')
      rest = lines.pop()!
      for (const line of lines) reader.add(line)
      if (rest.length > lineLengthMax)
        throw new Fault('input/invalid', `${name} has a line of more than ${lineLengthMax} characters`)
    }
    reader.add(rest)
    return reader.end()
  } catch (cause) {
    if (isFault(cause)) throw cause
    throw new Fault('config/unreadable', `${path} cannot be read: ${(cause as Error).message}`, { cause })
  }
}

function printFigures(comparison: Comparison): void {
  const rows = Object.entries(comparison).map(([name, { capturedPercent: _, ...figures }]) => [name, figures])
  printJson(Object.fromEntries(rows))
}

function print(
  graph: Graph,
  chosen: readonly Attack[],
  percents: readonly number[],
  seeds: readonly number[],
): void {
  process.stdout.write(
    `${graph.name}: ${graph.size} peers, ${graph.from.length} ratings; means of seeds ${seeds.join(', ')}\n`,
  )
  const results = []
  for (const attack of chosen)
    for (const percent of percents) {
      const comparison = compare(graph, attack, percent / 100, seeds)
      const lines = Object.entries(comparison).map(([name, row]) => `  ${name.padEnd(10)}${cells(row)}`)
      const head = '            rounds  ranking error  malicious: share  top tenth  power nodes  success'
      process.stdout.write(`\n${percent} % malicious, ${attack}\n${head}\n${lines.join('\n')}\n`)
      results.push({ attack, percent, ...comparison })
    }
  const worst = results.reduce((a, b) => (b.ours.successPercent < a.ours.successPercent ? b : a))
  const success = ({ successPercent }: Row): string => `${successPercent.toFixed(1)} %`
  printConclusion(
    `In the worst case for INXT's reputation ("ours"), which is ${worst.percent} % malicious peers with the attack ` +
      `"${worst.attack}", ${success(worst.ours)} of the downloads succeed. ` +
      `Without reputation, ${success(worst.none)} do, and with the published PowerTrust ${success(worst.powerTrust)}.`,
  )
}

function cells(row: Row): string {
  const percent = (value: number | undefined, width: number): string =>
    (value === undefined ? '-' : `${value.toFixed(1)} %`).padStart(width)
  return [
    row.iterations.toFixed(1).padStart(8),
    row.rankingError.toFixed(3).padStart(15),
    percent(row.maliciousSharePercent, 18),
    percent(row.maliciousTopTenthPercent, 11),
    percent(row.capturedPercent, 13),
    percent(row.successPercent, 9),
  ].join('')
}
