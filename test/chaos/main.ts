// `npm run test:long -- chaos [--minutes N] [--seed N] [--edges N] [--readers N] [--size SHARE]`: injects faults into a
// network of real edges under load and reports what readers noticed. The same seed gives the same sequence of faults.
// The exit code is 1 if a reader met a failure or a wrong byte, or if an edge ended by itself.
//
// `npm run test:long -- chaos --neighbours [--minutes N] [--quiet SHARE] [--only TEXT] [--rate FACTOR] [--costs]`:
// other clients misuse the edges instead (neighbours/run.ts).
//
// `npm run test:long -- chaos --table [--only PATTERN]`: three edges with the `internet` preset meet the faults of an
// operator, one after the other (table/events.ts).

import { parseArgs } from 'node:util'
import { enterPrivateNetwork } from '../private-network.ts'
import { reportText } from './report.ts'
import { openRun, runFaults } from './run.ts'

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '10' },
    seed: { type: 'string', default: '1' },
    edges: { type: 'string', default: '8' },
    readers: { type: 'string', default: '10' },
    size: { type: 'string', default: '1' },
    neighbours: { type: 'boolean', default: false },
    table: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
    rate: { type: 'string', default: '1' },
    quiet: { type: 'string', default: '0.2' },
    costs: { type: 'boolean', default: false },
  },
})
if (values.table) {
  enterPrivateNetwork()
  const { runTable } = await import('./table/run.ts')
  process.exit((await runTable(new RegExp(values.only))) ? 0 : 1)
}
if (values.neighbours) {
  const words = process.argv.slice(2).filter(word => word !== '--neighbours')
  process.execve!(
    process.execPath,
    [process.execPath, `${import.meta.dirname}/neighbours/run.ts`, ...words],
    process.env,
  )
}
/**
 * Enough for the assigned sites, three eighths on average, but not for all that readers request, so edges evict and
 * fetch all the time.
 */
const storeShare = 0.9
const interruption = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interruption.abort())
const startedAt = performance.now()
const writeLog = (line: string): void =>
  console.log(`${((performance.now() - startedAt) / 1000).toFixed(1).padStart(7)} s  ${line}`)
const spanMs = 60_000 * Number(values.minutes)
await using stack = new AsyncDisposableStack()
const setup = await openRun(
  { edges: Number(values.edges), sizeShare: Number(values.size), storeShare, writeLog },
  stack,
)
const report = await runFaults(setup, {
  seed: Number(values.seed),
  readers: Number(values.readers),
  spanMs,
  writeLog,
  publishEveryMs: 20_000,
  peaceMs: Math.min(60_000, spanMs / 4),
  signal: interruption.signal,
})
const failures = Object.values(report.phases).flatMap(({ failures }) => failures)
const problems = [...failures, ...report.errors, ...setup.crashes]
console.log([reportText(report), '', ...problems].join('\n'))
process.exitCode = problems.length > 0 ? 1 : 0
