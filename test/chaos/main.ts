// `npm run test:long -- chaos`: faults in an open network. The exit code is 1 if a visitor notices one.
//
//   [--minutes N] [--seed N] [--edges N] [--readers N] [--size SHARE]   edges die, freeze, lie and lose blocks
//   --operators [--minutes N] [--seed N] [--only PATTERN] [--keep-going]   operators are careless
//   --table [--only PATTERN]   three edges suffer one rare event after the other
//   --neighbours [--minutes N] [--quiet SHARE] [--only TEXT] [--rate FACTOR] [--costs]   other clients misuse edges

import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { enterPrivateNetwork } from '../private-network.ts'
import { checkedRun } from '../soak/checked-run.ts'
import { exitAfter, wholeNumber } from '../soak/command-line.ts'
import { useBuild } from '../use-build.ts'
import { runOperators } from './operators/run.ts'
import { openRun, runFaults, summaryOf } from './run.ts'
import { runTable } from './table/run.ts'

if (process.argv.includes('--neighbours')) {
  const words = process.argv.slice(2).filter(word => word !== '--neighbours')
  process.execve!(
    process.execPath,
    [process.execPath, `${import.meta.dirname}/neighbours/run.ts`, ...words],
    process.env,
  )
}
const { values } = parseArgs({
  options: {
    operators: { type: 'boolean', default: false },
    table: { type: 'boolean', default: false },
    minutes: { type: 'string' },
    seed: { type: 'string', default: `${randomInt(1_000_000)}` },
    only: { type: 'string', default: '' },
    'keep-going': { type: 'boolean', default: false },
    edges: { type: 'string', default: '8' },
    readers: { type: 'string', default: '10' },
    size: { type: 'string', default: '1' },
  },
})
/**
 * Enough for the assigned sites, three eighths on average, but not for all that visitors request, so edges evict and
 * fetch all the time.
 */
const storeShare = 0.9
enterPrivateNetwork()
useBuild()
await exitAfter(() => {
  // A pair of mistakes lasts over two minutes, and there are six kinds.
  const minutes = values.minutes ?? (values.operators ? '6' : '3')
  const options = {
    seed: wholeNumber('seed', values.seed),
    spanMs: 60_000 * wholeNumber('minutes', minutes),
    only: new RegExp(values.only),
    keepsGoing: values['keep-going'],
    writeLog: console.log,
  }
  if (values.table) return checkedRun(options, run => runTable(options.only, run))
  console.log(`Seed: ${options.seed}.`)
  if (values.operators) return runOperators(options)
  return checkedRun(options, async ({ stack, log: writeLog, report }) => {
    const interruption = new AbortController()
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interruption.abort())
    const edges = wholeNumber('edges', values.edges)
    const setup = await openRun({ edges, sizeShare: Number(values.size), storeShare, writeLog }, stack)
    const result = await runFaults(setup, {
      ...options,
      writeLog,
      readers: wholeNumber('readers', values.readers),
      publishEveryMs: 20_000,
      peaceMs: Math.min(20_000, options.spanMs / 4),
      signal: interruption.signal,
    })
    const problems = [...result.figures.failures, ...result.errors, ...setup.crashes]
    if (interruption.signal.aborted) problems.push('The run was interrupted.')
    for (const problem of problems) report(new Error(problem))
    return summaryOf(result)
  })
})
