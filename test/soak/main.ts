// `npm run test:long -- soak [--servers N] [--minutes N] [--seed N] [--only PATTERN] [--sites N] [--names N]
// [--application] [--continue]`: a team uses a private network while faults strike it (docs/internals/soak.md). With
// `--open`, careless operators run an open network instead. The exit code is 1 after a violation.

import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { enterPrivateNetwork } from '../private-network.ts'
import { searchPath } from '../tools.ts'
import { useBuild } from '../use-build.ts'
import { soakMissing } from './network.ts'
import { openSoakMissing, runOpenSoak } from './open/run.ts'
import { runSoak } from './run.ts'

const { values, tokens } = parseArgs({
  tokens: true,
  options: {
    open: { type: 'boolean', default: false },
    servers: { type: 'string', default: '3' },
    minutes: { type: 'string', default: '20' },
    seed: { type: 'string', default: `${randomInt(1_000_000)}` },
    only: { type: 'string', default: '' },
    continue: { type: 'boolean', default: false },
    application: { type: 'boolean', default: false },
    sites: { type: 'string', default: '30' },
    names: { type: 'string', default: '0' },
  },
})
process.env['PATH'] = searchPath
enterPrivateNetwork()
try {
  const missing = values.open ? openSoakMissing() : soakMissing(values.application)
  if (missing) throw new Error(`The soak test ${missing}.`)
  const [servers, minutes, seed, sites, names] = (
    ['servers', 'minutes', 'seed', 'sites', 'names'] as const
  ).map(name => {
    if (!/^\d+$/.test(values[name])) throw new Error(`--${name} must be a whole number.`)
    return Number(values[name])
  }) as [number, number, number, number, number]
  if (
    values.open &&
    tokens.some(
      token => token.kind === 'option' && ['servers', 'sites', 'names', 'application'].includes(token.name),
    )
  )
    throw new Error('--servers, --sites, --names and --application do not apply to --open.')
  useBuild()
  console.log(`${values.open ? 'An open network' : `Servers: ${servers}`}. Seed: ${seed}.`)
  const options = {
    seed,
    spanMs: 60_000 * minutes,
    only: new RegExp(values.only),
    goesOn: values.continue,
    writeLog: console.log,
  }
  console.log(
    await (values.open
      ? runOpenSoak(options)
      : runSoak({
          ...options,
          servers,
          sites,
          names,
          hasRestores: true,
          variesThreads: true,
          hasThefts: true,
          changesRules: true,
          hasApplication: values.application,
        })),
  )
  process.exit(0)
} catch (error) {
  console.log((error as Error).message)
  process.exit(1)
}
