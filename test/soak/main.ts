// `npm run test:long -- soak [--servers N] [--minutes N] [--seed N] [--only PATTERN] [--sites N] [--names N]
// [--each] [--application] [--partner] [--small] [--keep-going]`: a team uses a private network while faults strike it.
// The exit code is 1 after a violation of rules.ts.
//
//   --only PATTERN   only these faults; with `--each --minutes 0`, each of them once
//   --sites N        sites with functions, values and a database
//   --names N        further names, with two publications each
//   --application    also an application with a volume
//   --partner        also a second team that keeps copies
//   --small          512 MiB of memory and a disk of 2 GiB; fills each limit at the end
//   --keep-going     go on after a failed visitor or a wrong error
//
// A change is confirmed when two edges have it, so only one disk is lost or rolled back between two checks.

import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { enterPrivateNetwork } from '../private-network.ts'
import { searchPath, toolsMissing } from '../tools.ts'
import { useBuild } from '../use-build.ts'
import { exitAfter, wholeNumber } from './command-line.ts'
import { soakMissing } from './network.ts'
import { runSoak } from './run.ts'

const { values } = parseArgs({
  options: {
    servers: { type: 'string', default: '3' },
    minutes: { type: 'string', default: '5' },
    seed: { type: 'string', default: `${randomInt(1_000_000)}` },
    only: { type: 'string', default: '' },
    each: { type: 'boolean', default: false },
    'keep-going': { type: 'boolean', default: false },
    application: { type: 'boolean', default: false },
    partner: { type: 'boolean', default: false },
    small: { type: 'boolean', default: false },
    sites: { type: 'string', default: '5' },
    names: { type: 'string', default: '0' },
  },
})
process.env['PATH'] = searchPath
enterPrivateNetwork()
await exitAfter(() => {
  const missing =
    soakMissing(values.application) || toolsMissing('nginx', ...(values.partner ? (['knotd'] as const) : []))
  if (missing) throw new Error(`The soak test ${missing}.`)
  useBuild()
  console.log(`Servers: ${values.servers}. Seed: ${values.seed}.`)
  return runSoak({
    seed: wholeNumber('seed', values.seed),
    spanMs: 60_000 * wholeNumber('minutes', values.minutes),
    only: new RegExp(values.only),
    triesEach: values.each,
    keepsGoing: values['keep-going'],
    writeLog: console.log,
    servers: wholeNumber('servers', values.servers),
    sites: wholeNumber('sites', values.sites),
    names: wholeNumber('names', values.names),
    hasRestores: !values.small,
    variesThreads: !values.small,
    awaitsDeletion: true,
    hasThefts: true,
    changesRules: true,
    breaksSites: !values.small,
    hasApplication: values.application,
    hasPartner: values.partner,
    isSmall: values.small,
  })
})
