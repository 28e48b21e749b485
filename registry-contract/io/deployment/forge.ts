// `npm run contracts`: checks and tests the contracts, with the programs of test/checkers/.
//
// solhint checks the sources. forge runs unit, fuzz and invariant tests on the contracts as they are deployed, and then
// some again on contracts without the optimizer, to count lines and branches. A line or branch without a test ends the
// run with an error, so a gap must be explained in `gaps` below. Invariant tests do not count for the coverage,
// since they reach lines only by chance.

import { spawn } from 'node:child_process'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { delimiter, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isFault } from '../../../base/fault.ts'
import { gapsOf } from '../../deployment/coverage-report.ts'
import { compileContracts } from './compile.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const lcovFile = join(root, '.inxt', 'forge', 'lcov.info')

/** Gaps that cannot be closed, as `file:line`, each with its reason. */
const gaps: ReadonlyMap<string, string> = new Map()

/** Resolves with the exit code. The program writes to our output. */
function run(program: string, words: readonly string[], more: Record<string, string> = {}): Promise<number> {
  // forge starts the compiler through `env node`, which must find the Node that runs this file.
  const PATH = `${dirname(process.execPath)}${delimiter}${process.env['PATH'] ?? ''}`
  const env = { ...process.env, PATH, ...more }
  const child = spawn(program, words, { cwd: root, env, stdio: 'inherit' })
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('exit', code => resolve(code ?? 1))
  })
}

/** Writes each compiled contract to a file, as `vm.getCode` reads it, and returns the folder relative to the root. */
async function writeContracts(): Promise<string> {
  const folder = '.inxt/forge/deployed'
  await mkdir(join(root, folder), { recursive: true })
  for (const [name, { abi, bytecode }] of Object.entries(await compileContracts())) {
    const artifact = { abi, bytecode: { object: bytecode } }
    await writeFile(join(root, folder, `${name}.json`), JSON.stringify(artifact))
  }
  return folder
}

async function checkCoverage(): Promise<number> {
  const found = gapsOf(await readFile(lcovFile, 'utf8')).filter(gap => !gaps.has(gap))
  for (const gap of found) console.error(`not covered: ${gap}`)
  if (found.length === 0) console.log('Every line and branch of the contracts is covered.')
  return found.length === 0 ? 0 : 1
}

async function main(): Promise<number> {
  const linted = await run('solhint', [
    '--noPoster',
    '--disc',
    '--max-warnings',
    '0',
    'registry-contract/contracts/*.sol',
  ])
  if (linted !== 0) return linted
  const INXT_CONTRACTS = await writeContracts()
  const tested = await run('forge', ['test', '--root', root], { FOUNDRY_OPTIMIZER: 'false', INXT_CONTRACTS })
  if (tested !== 0) return tested
  const counted = await run(
    'forge',
    [
      'coverage',
      '--root',
      root,
      '--no-match-contract',
      'Invariants',
      '--no-match-coverage',
      'test/',
      // It hashes the block in Solidity, which takes longer than all others.
      '--no-match-test',
      'block_of_256_KiB',
      '--report',
      'summary',
      '--report',
      'lcov',
      '--report-file',
      lcovFile,
    ],
    // Random values count for the coverage no more than the invariants do.
    { FOUNDRY_FUZZ_RUNS: '8' },
  )
  return counted !== 0 ? counted : checkCoverage()
}

try {
  process.exitCode = await main()
} catch (error) {
  if (!isFault(error)) throw error
  console.error(error.lines().join('\n'))
  process.exitCode = 1
}
