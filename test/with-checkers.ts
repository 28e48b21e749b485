// `node test/with-checkers.ts PROGRAM [ARGUMENT…]`: runs a program with Biome, Knip, Forge and solhint in its PATH.
//
// Neither `npm start` nor `npm test` needs them, and they would add a third to a clone. So they are installed at first
// use, with the hashes of checkers/package-lock.json.

import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { isFault } from '../base/fault.ts'
import { installLocked } from '../base/io/optional-packages.ts'
import lock from './checkers/package-lock.json' with { type: 'json' }
import { testCache } from './tools.ts'

const prefix = join(testCache, 'packages', `checkers-${hash('sha256', JSON.stringify(lock)).slice(0, 12)}`)

try {
  if (!existsSync(prefix)) {
    console.error('Installing the linters and Forge once.')
    await installLocked('a linter or Forge', lock.packages, prefix)
  }
} catch (error) {
  if (!isFault(error)) throw error
  console.error(error.lines().join('\n'))
  process.exit(1)
}

const [program, ...args] = process.argv.slice(2)
const PATH = [join(prefix, 'node_modules', '.bin'), process.env['PATH']].join(delimiter)
const { status, error } = spawnSync(program!, args, { env: { ...process.env, PATH }, stdio: 'inherit' })
if (error !== undefined) throw error
process.exitCode = status ?? 1
