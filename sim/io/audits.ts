// `npm run sim -- audits [--seeds <count>] [--json]`
//
// What commitments change if some auditors repeat the results of others.

import { simulateAudit } from '../trust/audits.ts'
import { flag, readOptions, whole } from './options.ts'
import { printConclusion, printJson } from './output.ts'

export const usage = 'npm run sim -- audits [--seeds <count>] [--json]'

const lazyShares = [0, 0.3, 0.6] as const

export function run(args: readonly string[]): void {
  const { seeds: count, json } = readOptions(args, { seeds: whole(100, 1, 10_000), json: flag })
  const rows = [false, true].flatMap(isLiar =>
    lazyShares.flatMap(lazyShare =>
      [false, true].map(hasCommitments => rowOf({ isLiar, lazyShare, hasCommitments }, count)),
    ),
  )
  if (json) return void printJson(rows)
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
  const excluded = (lazyShare: number, hasCommitments: boolean): string => {
    const [honest, lying] = rows.filter(
      row => row.lazyShare === lazyShare && row.hasCommitments === hasCommitments,
    )
    const [ofLying, ofHonest] = [lying!, honest!].map(row => row.excludedPercent.toFixed(0))
    return `${ofLying} % of the lying edges and ${ofHonest} % of the honest ones`
  }
  const [, minority, majority] = lazyShares
  printConclusion(
    `If a minority of the auditors copies results, audits with commitments exclude ${excluded(minority, true)}. ` +
      `Without commitments, they exclude ${excluded(minority, false)}. If a majority copies, even audits with ` +
      `commitments exclude ${excluded(majority, true)}.`,
  )
}

function rowOf(scenario: Parameters<typeof simulateAudit>[0], count: number) {
  const outcomes = Array.from({ length: count }, (_, seed) => simulateAudit(scenario, seed + 1))
  const times = outcomes.flatMap(({ excludedAfterS }) => excludedAfterS ?? []).sort((a, b) => a - b)
  const mean = (of: 'records' | 'bytes'): number => outcomes.reduce((sum, one) => sum + one[of], 0) / count
  return {
    ...scenario,
    excludedPercent: (100 * times.length) / count,
    /** Median. */
    excludedAfterS: times[times.length >> 1] ?? null,
    records: mean('records'),
    bytes: mean('bytes'),
  }
}
