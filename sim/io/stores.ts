// `npm run sim -- stores`: checks the histories of a store under faults, and prints how soon writes resume.

import { parseArgs } from 'node:util'
import { Fault } from '../../base/fault.ts'
import { simulateHistories } from '../services/store-histories.ts'

export const usage = 'npm run sim -- stores [--seeds <count>] [--seconds <count>]'

export async function run(args: readonly string[]): Promise<void> {
  const options = {
    seeds: { type: 'string', default: '20' },
    seconds: { type: 'string', default: '120' },
  } as const
  const { values } = parseArgs({ args: [...args], options })
  const [seeds, seconds] = [Number(values.seeds), Number(values.seconds)]
  if (![seeds, seconds].every(count => Number.isInteger(count) && count > 0 && count <= 10_000))
    throw new Fault('input/invalid', '--seeds and --seconds must be whole numbers from 1 to 10000')
  console.log(
    ['seed', 'edges', 'confirmed', 'failed', 'violations', 'resumed ms']
      .map(word => word.padStart(12))
      .join(''),
  )
  for (let seed = 1; seed <= seeds; seed++) {
    const edges = seed % 2 === 0 ? 3 : 5
    const { confirmed, failed, violations, resumedMs } = await simulateHistories({ seed, edges, seconds })
    const row = [seed, edges, confirmed, failed, violations.length, resumedMs]
    console.log(row.map(value => value.toFixed(0).padStart(12)).join(''))
    for (const violation of violations) console.log(violation)
    if (violations.length > 0) process.exitCode = 1
  }
}
