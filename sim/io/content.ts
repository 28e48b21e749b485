// `npm run sim -- content [--seeds N]`: prints a table of cold starts and runs N reads with misbehaving
// providers.

import { readWithFaults } from '../content/chaos.ts'
import { boundMs, coldStart, type Preparation } from '../content/cold-start.ts'
import { readOptions, whole } from './options.ts'
import { printConclusion } from './output.ts'

export const usage = 'npm run sim -- content [--seeds <count>]'
const variants: readonly (readonly [name: string, preparation: Preparation])[] = [
  ['one stream', { isWarm: true, supportsCar: true }],
  ['block by block', { isWarm: true, supportsCar: false }],
  ['cold', { isWarm: false, supportsCar: true }],
]

/** A failed check ends the process with an error that names the seed. */
export async function run(args: readonly string[]): Promise<void> {
  const { seeds } = readOptions(args, { seeds: whole(100) })
  console.log(
    'first byte of a page of 60 kB two folders deep, 100 Mbit/s, four providers; ms of virtual time',
  )
  console.log(['nearest', 'bound', ...variants.map(([name]) => name)].map(word => word.padStart(15)).join(''))
  for (const rttMs of [10, 40, 80, 200]) {
    const row = [rttMs, boundMs(rttMs)]
    for (const [, preparation] of variants) {
      const { firstByteMs } = await coldStart({ rttMs, fileBytes: 60_000, folders: 2 }, preparation)
      row.push(firstByteMs)
    }
    console.log(row.map(ms => ms.toFixed(0).padStart(15)).join(''))
  }
  const large = { rttMs: 80, fileBytes: 8_000_000, folders: 0 }
  const { firstByteMs, wholeMs } = await coldStart(large, { isWarm: true, supportsCar: true })
  console.log(`8 MB at 80 ms: first byte ${firstByteMs.toFixed(0)} ms, whole ${wholeMs.toFixed(0)} ms`)
  let requests = 0
  let blocks = 0
  let mismatches = 0
  let longestMs = 0
  for (let seed = 1; seed <= seeds; seed++) {
    const result = await readWithFaults(seed, seed % 2 === 0)
    requests += result.requests
    blocks += result.blocks
    mismatches += result.mismatches
    longestMs = Math.max(longestMs, result.ms)
  }
  const perBlock = (requests / blocks).toFixed(2)
  console.log(
    `${seeds} reads with faults: no wrong byte, ${mismatches} false blocks, ` +
      `${perBlock} requests per block, ${longestMs} ms at most`,
  )
  printConclusion(
    `An edge that lacks a large file sends its first byte after ${firstByteMs.toFixed(0)} ms if the nearest ` +
      `holder is ${large.rttMs} ms away. Hashes exposed ${mismatches} false blocks, ` +
      'and no wrong byte reached a reader.',
  )
}
