// `npm run soak -- [--servers N] [--minutes N] [--seed N] [--only PATTERN] [--names N] [--application] [--continue]`:
// a team uses a private network while faults strike it (docs/internals/soak.md). The exit code is 1 after a violation.

import { execFileSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { commitOf } from '../../base/io/version.ts'
import { isBuildCurrent } from '../../cli/current-build.mjs'
import { root } from '../groups.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { searchPath } from '../tools.ts'
import { soakMissing } from './network.ts'
import { runSoak } from './run.ts'

const { values } = parseArgs({
  options: {
    servers: { type: 'string', default: '3' },
    minutes: { type: 'string', default: '20' },
    seed: { type: 'string', default: `${randomInt(1_000_000)}` },
    only: { type: 'string', default: '' },
    continue: { type: 'boolean', default: false },
    application: { type: 'boolean', default: false },
    names: { type: 'string', default: '0' },
  },
})
process.env['PATH'] = searchPath
enterPrivateNetwork()
try {
  const missing = soakMissing(values.application)
  if (missing) throw new Error(`The soak test ${missing}.`)
  const [servers, minutes, seed, names] = (['servers', 'minutes', 'seed', 'names'] as const).map(name => {
    if (!/^\d+$/.test(values[name])) throw new Error(`--${name} must be a whole number.`)
    return Number(values[name])
  }) as [number, number, number, number]
  if (!isBuildCurrent(commitOf(root)))
    execFileSync(process.execPath, [join(root, 'deploy', 'build.ts')], { stdio: 'inherit' })
  console.log(`Servers: ${servers}. Seed: ${seed}.`)
  const only = new RegExp(values.only)
  console.log(
    await runSoak({
      servers,
      seed,
      spanMs: 60_000 * minutes,
      only,
      names,
      hasApplication: values.application,
      goesOn: values.continue,
      writeLog: console.log,
    }),
  )
  process.exit(0)
} catch (error) {
  console.log((error as Error).message)
  process.exit(1)
}
