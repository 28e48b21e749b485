// `npm run sim -- audits [--seeds <count>] [--json]`
//
// What commitments change if some auditors repeat the results of others.

import { parseArgs } from 'node:util'
import { Fault } from '../../base/fault.ts'
import { simulateAudit } from '../trust/audits.ts'

export const usage = 'npm run sim -- audits [--seeds <count>] [--json]'

const lazyShares = [0, 0.3, 0.6]

export function run(args: readonly string[]): void {
  const { values } = parseArgs({
    args: [...args],
    options: { seeds: { type: 'string', default: '100' }, json: { type: 'boolean', default: false } },
  })
  const count = Number(values.seeds)
  if (!Number.isInteger(count) || count < 1 || count > 10_000)
    throw new Fault('input/invalid', '--seeds must be a whole number from 1 to 10000')
  const rows = [false, true].flatMap(isLiar =>
    lazyShares.flatMap(lazyShare =>
      [false, true].map(hasCommitments => rowOf({ isLiar, lazyShare, hasCommitments }, count)),
    ),
  )
  if (values.json) return void process.stdout.write(`${JSON.stringify(rows)}\n`)
  const lines = rows.map(row =>
    [
      (row.isLiar ? 'lies' : 'honest').padEnd(14),
      `${100 * row.lazyShare} %`.padStart(9),
      (row.hasCommitments ? 'yes' : 'no').padStart(13),
      `${row.excludedPercent.toFixed(0)} %`.padStart(10),
      `${row.excludedAfterS ?? '-'} s`.padStart(9),
      row.records.toFixed(1).padStart(9),
      row.bytes.toFixed(0).padStart(7),
    ].join(''),
  )
  const head = 'accused edge  auditors copy  commitments  excluded   after  records  bytes'
  process.stdout.write(`means of ${count} seeds\n${head}\n${lines.join('\n')}\n`)
}

function rowOf(scenario: Parameters<typeof simulateAudit>[0], count: number) {
  const outcomes = Array.from({ length: count }, (_, seed) => simulateAudit(scenario, seed + 1))
  const times = outcomes.flatMap(({ excludedAfterS }) => excludedAfterS ?? []).sort((a, b) => a - b)
  const mean = (of: 'records' | 'bytes'): number => outcomes.reduce((sum, one) => sum + one[of], 0) / count
  return {
    ...scenario,
    excludedPercent: (100 * times.length) / count,
    /** This is the median. */
    excludedAfterS: times[times.length >> 1] ?? null,
    records: mean('records'),
    bytes: mean('bytes'),
  }
}
