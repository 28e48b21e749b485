// `npm run sim -- stores`: checks the histories of a store under faults, and prints how soon writes resume.

import { simulateHistories } from '../services/store-histories.ts'
import { readOptions, whole } from './options.ts'
import { printConclusion } from './output.ts'

export const usage = 'npm run sim -- stores [--seeds <count>] [--seconds <count>]'

export async function run(args: readonly string[]): Promise<void> {
  const { seeds, seconds } = readOptions(args, {
    seeds: whole(20, 1, 10_000),
    seconds: whole(120, 1, 10_000),
  })
  console.log(
    ['seed', 'edges', 'confirmed', 'failed', 'violations', 'resumed ms']
      .map(word => word.padStart(12))
      .join(''),
  )
  const total = { confirmed: 0, violations: 0, resumedMsMax: 0 }
  for (let seed = 1; seed <= seeds; seed++) {
    const edges = seed % 2 === 0 ? 3 : 5
    const { confirmed, failed, violations, resumedMs } = await simulateHistories({ seed, edges, seconds })
    const row = [seed, edges, confirmed, failed, violations.length, resumedMs]
    console.log(row.map(value => value.toFixed(0).padStart(12)).join(''))
    for (const violation of violations) console.log(violation)
    if (violations.length > 0) process.exitCode = 1
    total.confirmed += confirmed
    total.violations += violations.length
    total.resumedMsMax = Math.max(total.resumedMsMax, resumedMs)
  }
  printConclusion(
    `Under faults, the stores confirmed ${total.confirmed} operations, with ${total.violations} violations of ` +
      `consistency. After the leader was killed, writes resumed within ${(total.resumedMsMax / 1000).toFixed(1)} s.`,
  )
}
