// `npm run sim -- lookups [--sizes 250,1000] [--names 100000] [--without-copies] [--connecting] [--seed 1] [--json]`
//
// Prints how look-ups in the P-Grid change as the network grows. The exit code is 1 if they take more than 1.6 hops
// on average or if one in a hundred takes longer than a second, as long as no peer fails. `--without-copies` stores no
// popular records at other edges. With `--connecting`, edges open connections when they need them.

import { seededRandom } from '../../base/random.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { queryTuning, structureTuning } from '../../overlay/protocol-options.ts'
import { domain } from '../grid/data-driven.ts'
import { type LookupFigures, recordKeysOf, simulateLookups } from '../growth/lookups.ts'
import { RecordPositions } from '../growth/record-positions.ts'
import { measuredRtts } from './latency.ts'
import { flag, networkSizes, readOptions, whole } from './options.ts'
import { printConclusion, printJson, rowUnder } from './output.ts'

export const usage =
  'npm run sim -- lookups [--sizes 250,1000] [--names 100000] [--without-copies] [--connecting] [--seed 1] [--json]'

/** Sites whose records are counted one by one; the others are distributed like them. */
const sampledMax = 100_000
const hopsMax = 1.6
const ms99Max = 1000
const lookupHeads = ['hops', 'median ms', '99 % ms', 'found %', 'frames']
const heads = ['edges', 'partitions', 'peers of each', ...lookupHeads, ...lookupHeads]

export function run(args: readonly string[]): void {
  const { sizes, names, seed, ...values } = readOptions(args, {
    sizes: networkSizes,
    names: whole(100_000, 1),
    'without-copies': flag,
    connecting: flag,
    seed: whole(1, 1),
    json: flag,
  })
  const { name, rttMs } = measuredRtts()
  const random = seededRandom(seed)
  const sites = Array.from({ length: names }, (_, i) => `${domain(random)}${i % 100}`)
  const records = new RecordPositions(sites.slice(0, sampledMax).flatMap(recordKeysOf), 2 * names)
  const settings = settingsFrom([])
  const queries = queryTuning(settings)
  if (values['without-copies']) queries.popularityIntervalMs = Number.MAX_SAFE_INTEGER
  const options = { structure: structureTuning(settings), queries, isConnecting: values.connecting }
  const title = `Look-ups with all edges, then after a tenth has failed; round trips: ${name}; ${names} names`
  if (!values.json) console.log(`${title}\n${rowUnder(heads)}`)
  const rows = sizes.map(size => {
    const growth = simulateLookups({ ...options, size, seed, sites, records, rttMs })
    const { healthy, partitions, peersMax, peersMin, reduced } = growth
    if (!(healthy.hopsMean <= hopsMax && healthy.ms99 <= ms99Max)) process.exitCode = 1
    const shape = [size, partitions, `${peersMin} to ${peersMax}`]
    if (values.json) printJson({ edges: size, names, ...growth })
    else console.log(rowUnder(heads, [...shape, ...figuresOf(healthy), ...figuresOf(reduced)]))
    return { size, healthy, reduced }
  })
  if (values.json) return
  const { size, healthy, reduced } = rows.at(-1)!
  printConclusion(
    `Among ${size} edges, a look-up takes ${healthy.hopsMean.toFixed(2)} hops on average, and ` +
      `${healthy.medianMs.toFixed(0)} ms in the median. After a tenth of the edges has failed, ` +
      `${reduced.foundPercent.toFixed(2)} % of the look-ups find their record.`,
  )
}

function figuresOf({ foundPercent, framesPerLookup, hopsMean, medianMs, ms99 }: LookupFigures): string[] {
  const times = [medianMs, ms99].map(ms => ms.toFixed(0))
  return [hopsMean.toFixed(2), ...times, foundPercent.toFixed(2), framesPerLookup.toFixed(1)]
}
