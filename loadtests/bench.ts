// Runs the benchmarks: every `*.bench.ts`, or those that the argument names, each in its own process,
// one after the other. They print figures and ratios to a peer of the same run. Only a benchmark that is missing or
// crashes fails the run.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { findBenchmarks } from './find-benchmarks.ts'

const root = join(import.meta.dirname, '..')
const [wanted = '', ...rest] = process.argv.slice(2)
const files = findBenchmarks(wanted)
if (files.length === 0) {
  console.error(`no benchmark has "${wanted}" in its path`)
  process.exitCode = 2
}
for (const file of files) {
  if (!rest.includes('--json')) console.log(`\n${file}`)
  const { status } = spawnSync(process.execPath, ['--expose-gc', join(root, file), ...rest], {
    stdio: 'inherit',
  })
  if (status !== 0) process.exitCode = 1
}
