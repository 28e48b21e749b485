// `node test/changed/median.ts [--list]`: measures `npm test -- --changed` for the median of the last 100 commits.
//
// It selects the present tests for the files of each commit, and sorts the commits by the CPU time that these tests
// took in their last run, so `npm test` must have run before. Then it builds the program again, as after a change, and
// runs the tests of the median commit. With `--list` it runs nothing.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { forgetBuild } from '../../cli/current-build.mjs'
import { isSystemTest, lastCpuTimes, root, testFiles } from '../groups.ts'
import { affectedTests, readDependents } from './affected.ts'
import { gitList } from './changed-files.ts'

const commitCount = 100

const { values } = parseArgs({ options: { list: { type: 'boolean' } } })
const tests = testFiles().filter(file => !isSystemTest(file))
const cpuMs = lastCpuTimes()
const unmeasured = tests.filter(file => cpuMs[file] === undefined)
if (unmeasured.length > 0) {
  console.error(
    `${unmeasured.length} files have no CPU time yet, such as ${unmeasured[0]}. Run npm test first.`,
  )
  process.exit(2)
}
const cpuSecondsOf = (files: readonly string[]): number =>
  files.reduce((sum, file) => sum + cpuMs[file]!, 0) / 1000

const readingAt = performance.now()
const dependents = readDependents(root)
const readingMs = performance.now() - readingAt
const commits = gitList(root, 'log', '--no-merges', `--max-count=${commitCount}`, '--format=%h %s')
  .map(title => {
    const [commit] = title.split(' ')
    const changed = gitList(root, 'show', '--name-only', '--no-renames', '--format=', commit!)
    const files = affectedTests(tests, changed, dependents)
    return { title, files, cpuS: cpuSecondsOf(files) }
  })
  .sort((a, b) => a.cpuS - b.cpuS)
const median = commits[Math.floor(commits.length / 2)]!
const row = (fileCount: number, cpuS: number, title: string): string =>
  `${`${fileCount}`.padStart(5)} files ${cpuS.toFixed(0).padStart(4)} s of CPU time  ${title}`
for (const { files, cpuS, title } of commits) console.log(row(files.length, cpuS, title))
console.log(`\n${row(tests.length, cpuSecondsOf(tests), 'all tests')}`)
console.log(row(median.files.length, median.cpuS, `the median: ${median.title}`))

if (!values.list) {
  forgetBuild()
  const runningAt = performance.now()
  const { status } = spawnSync(process.execPath, [join(root, 'test', 'run.ts'), ...median.files], {
    stdio: 'inherit',
  })
  const elapsedS = (readingMs + performance.now() - runningAt) / 1000
  console.log(`The median commit took ${elapsedS.toFixed(0)} s, with the selection and the build.`)
  process.exitCode = status ?? 1
}
