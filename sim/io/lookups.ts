// `npm run sim -- lookups [--sizes 250,1000] [--names 100000] [--without-copies] [--connecting] [--seed 1] [--json]`
//
// Prints how look-ups in the P-Grid change as the network grows. The exit code is 1 if they take more than 1.6 hops
// on average or if one in a hundred takes longer than a second, as long as no peer fails. `--without-copies` stores no
// popular records at other edges. With `--connecting`, edges open connections when they need them.

import { parseArgs } from 'node:util'
import { Fault } from '../../base/fault.ts'
import { seededRandom } from '../../base/random.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { queryTuning, structureTuning } from '../../overlay/protocol-options.ts'
import { domain } from '../grid/data-driven.ts'
import { type LookupFigures, recordKeysOf, simulateLookups } from '../growth/lookups.ts'
import { RecordPositions } from '../growth/record-positions.ts'
import { measuredRtts } from './latency.ts'

export const usage =
  'npm run sim -- lookups [--sizes 250,1000] [--names 100000] [--without-copies] [--connecting] [--seed 1] [--json]'

/** Sites whose records are counted one by one; the others are distributed like them. */
const sampledMax = 100_000
const hopsMax = 1.6
const ms99Max = 1000
const lookupHeads = ['hops', 'median ms', '99 % ms', 'found %', 'frames']
const heads = ['edges', 'partitions', 'peers of each', ...lookupHeads, ...lookupHeads]

export function run(args: readonly string[]): void {
  const { values } = parseArgs({
    args: [...args],
    options: {
      sizes: { type: 'string', default: '250,1000' },
      names: { type: 'string', default: '100000' },
      'without-copies': { type: 'boolean', default: false },
      connecting: { type: 'boolean', default: false },
      seed: { type: 'string', default: '1' },
      json: { type: 'boolean', default: false },
    },
  })
  const sizes = values.sizes.split(',').map(Number)
  const [names, seed] = [Number(values.names), Number(values.seed)]
  if (!sizes.every(size => Number.isInteger(size) && size >= 2 && size <= 20_000))
    throw new Fault('input/invalid', '--sizes must be whole numbers from 2 to 20000')
  if (![names, seed].every(value => Number.isInteger(value) && value > 0))
    throw new Fault('input/invalid', '--names and --seed must be whole numbers above 0')
  const { name, rttMs } = measuredRtts()
  const random = seededRandom(seed)
  const sites = Array.from({ length: names }, (_, i) => `${domain(random)}${i % 100}`)
  const records = new RecordPositions(sites.slice(0, sampledMax).flatMap(recordKeysOf), 2 * names)
  const settings = settingsFrom([])
  const queries = queryTuning(settings)
  if (values['without-copies']) queries.popularityIntervalMs = Number.MAX_SAFE_INTEGER
  const options = { structure: structureTuning(settings), queries, isConnecting: values.connecting }
  if (!values.json)
    process.stdout.write(
      `Look-ups with all edges, then after a tenth has failed; round trips: ${name}; ${names} names\n${row(heads)}`,
    )
  for (const size of sizes) {
    const growth = simulateLookups({ ...options, size, seed, sites, records, rttMs })
    const { healthy, partitions, peersMax, peersMin, reduced } = growth
    if (!(healthy.hopsMean <= hopsMax && healthy.ms99 <= ms99Max)) process.exitCode = 1
    const shape = [size, partitions, `${peersMin} to ${peersMax}`]
    process.stdout.write(
      values.json
        ? `${JSON.stringify({ edges: size, names, ...growth })}\n`
        : row([...shape, ...figuresOf(healthy), ...figuresOf(reduced)]),
    )
  }
}

function figuresOf({ foundPercent, framesPerLookup, hopsMean, medianMs, ms99 }: LookupFigures): string[] {
  const times = [medianMs, ms99].map(ms => ms.toFixed(0))
  return [hopsMean.toFixed(2), ...times, foundPercent.toFixed(2), framesPerLookup.toFixed(1)]
}

function row(cells: readonly (string | number)[]): string {
  return `${cells.map((cell, i) => String(cell).padStart(heads[i]!.length + 2)).join('')}\n`
}
