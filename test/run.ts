// `npm test`: runs the tests and prints one line for each file, every failure in full, and the slowest tests.
//
//   npm test                           the tests that need neither root nor further programs
//   npm run test:system                the others, except those of long suites; installs their programs first
//   npm run test:system -- --shard 2/4 the second quarter of them, for CI on several machines
//   npm test -- overlay edge/cache     folders or files, of both sorts
//   npm test -- --changed [COMMIT]     those that a change since the commit can affect; the default is HEAD
//   npm test -- -t "a lost frame"      tests whose name contains or matches the text
//   npm test -- unit | e2e             only those beside the sources, or only those of the running program
//   npm run test:watch -- overlay      runs a file again when it or one of its imports changes
//   npm run test:coverage -- overlay   line, branch and function coverage of the TypeScript sources

import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { availableParallelism, cpus } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { run } from 'node:test'
import { parseArgs } from 'node:util'
import { delay } from '../base/io/clock.ts'
import { affectedTests, readDependents } from './changed/affected.ts'
import { changedSince } from './changed/changed-files.ts'
import {
  cpuTimesFile,
  durationsFile,
  failedFile,
  isSystemTest,
  type Kind,
  kindOf,
  lastCpuTimes,
  lastDurations,
  processesOf,
  root,
  shardOf,
  testFiles,
} from './groups.ts'
import { isInLongSuite } from './long/suites.ts'
import { createReport, type Report, type Totals } from './report.ts'
import { useTemporaryHome } from './temporary-home.ts'
import { searchPath } from './tools.ts'
import { useBuild } from './use-build.ts'

const testMs = 600_000
/**
 * Idle share of the cores, over a few seconds, above which more than one process per core starts. A running network
 * uses CPU time even while its test waits, so on busy cores another one makes the whole run longer.
 */
const idleShareMin = 0.15
const processesPerCoreMax = 3
/** Ends a run that hangs. On two slow cores, the system tests can take over 45 minutes. */
const runMs = 70 * 60_000

/** parseArgs has no option whose value may be left out. */
const args = process.argv.slice(2).map((arg, i, all) => {
  const hasValue = /^[^-]/.test(all[i + 1] ?? '')
  return arg === '--changed' && !hasValue ? '--changed=HEAD' : arg
})
const { values, positionals } = parseArgs({
  args,
  allowPositionals: true,
  options: {
    name: { type: 'string', short: 't', multiple: true },
    changed: { type: 'string' },
    system: { type: 'boolean', default: false },
    shard: { type: 'string', default: '1/1' },
    watch: { type: 'boolean' },
    coverage: { type: 'boolean' },
  },
})
const kinds = positionals.filter((word): word is Kind => word === 'unit' || word === 'e2e')
const paths = positionals.filter(word => !kinds.includes(word as Kind))
const candidates = testFiles(paths)
  .filter(file => kinds.length === 0 || kinds.includes(kindOf(file)))
  .filter(file => paths.length > 0 || !isInLongSuite(file))
  .filter(file => isSystemTest(file) === values.system || (paths.length > 0 && !values.system))
const files = values.changed === undefined ? candidates : affectedSince(values.changed)

process.env['PATH'] = searchPath
// In the job of a pull request, the tests' publications would become previews.
for (const name of ['GITHUB_REF', 'GITHUB_HEAD_REF']) delete process.env[name]
useTemporaryHome()

if (candidates.length === 0) {
  console.error(
    `No test file is at ${paths.join(', ')}. Name a folder or a file, for example: npm test -- overlay`,
  )
  process.exitCode = 1
} else if (files.length > 0)
  process.exitCode = values.watch || values.coverage ? runByNode() : await runGroups()

function affectedSince(commit: string): string[] {
  try {
    const affected = affectedTests(candidates, changedSince(root, commit), readDependents(root))
    console.log(
      `The changes since ${commit} can affect ${affected.length} of ${candidates.length} test files.`,
    )
    return affected
  } catch (error) {
    console.error(`--changed ${commit}: ${(error as Error).message}`)
    process.exit(2)
  }
}

/** Node's own command line has watch mode and coverage, both for one process a file. */
function runByNode(): number {
  const sources = [
    '--experimental-test-coverage',
    '--test-coverage-exclude=**/*.test.ts',
    '--test-coverage-exclude=test/**',
  ]
  const options = values.watch ? ['--watch'] : sources
  const names = (values.name ?? []).map(name => `--test-name-pattern=${name}`)
  const { status } = spawnSync(process.execPath, ['--test', ...options, ...names, ...files], {
    cwd: root,
    stdio: 'inherit',
  })
  return status ?? 1
}

async function runGroups(): Promise<number> {
  const signal = AbortSignal.timeout(runMs)
  // Tests that still lack a program afterwards are listed as skipped.
  if (values.system)
    spawnSync(process.execPath, [join(root, 'test', 'install-tools.ts')], { stdio: 'inherit' })
  if (files.some(file => kindOf(file) === 'e2e')) {
    // The program as it is installed: an edge starts with three quarters of the CPU time.
    useBuild()
  }
  const processes = shardOf([...processesOf(files, 'unit'), ...processesOf(files, 'e2e')], values.shard)
  // Each cache of a test has large, mostly untouched tables. Without a fixed threshold, glibc comes to take them from
  // its heap and fills them with zeros, and V8 does not count shared memory as a reason to collect.
  process.env['MALLOC_MMAP_THRESHOLD_'] = `${1024 * 1024}`
  const totals = await runProcesses(processes, signal)
  mkdirSync(dirname(failedFile), { recursive: true })
  writeFileSync(failedFile, JSON.stringify(totals.failedFiles))
  if (!values.name) {
    writeFileSync(cpuTimesFile, JSON.stringify({ ...lastCpuTimes(), ...totals.cpuMs }))
    writeFileSync(durationsFile, JSON.stringify({ ...lastDurations(), ...totals.durationsMs }))
  }
  if (signal.aborted) console.log(`The run was stopped after ${runMs / 60_000} minutes.`)
  return totals.isGood && !signal.aborted ? 0 : 1
}

async function runProcesses(processes: readonly (readonly string[])[], signal: AbortSignal): Promise<Totals> {
  const report = createReport(
    text => process.stdout.write(text),
    file => relative(root, file),
  )
  const cores = availableParallelism()
  const running = new Set<Promise<unknown>>()
  const hasRoom = async (): Promise<boolean> =>
    running.size < cores ||
    (running.size < processesPerCoreMax * cores && (await idleShare()) >= idleShareMin)
  for (const files of processes) {
    while (!(await Promise.race([hasRoom(), Promise.race(running).then(() => false)])))
      if (running.size >= processesPerCoreMax * cores) await Promise.race(running)
    // The report then ends with the files that were running, one of which may hang.
    if (signal.aborted) break
    const one: Promise<unknown> = runProcess(files, report, signal).finally(() => running.delete(one))
    running.add(one)
  }
  await Promise.all(running)
  return report.end(process.env['CI'] === 'true')
}

async function idleShare(): Promise<number> {
  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length
  const [idleBefore, startedAt] = [idleMs(), performance.now()]
  await delay(3000)
  return (idleMs() - idleBefore) / (performance.now() - startedAt)
}

async function runProcess(files: readonly string[], report: Report, signal: AbortSignal): Promise<void> {
  const events = run({
    files: [join(import.meta.dirname, 'group.ts')],
    argv: [...files],
    // Hundreds of files in one process: a larger young generation saves a sixth of the CPU time. Both cores are
    // busy, so helper threads for it only take time from other tests.
    execArgv: ['--max-semi-space-size=64', '--min-semi-space-size=64', '--single-threaded-gc'],
    cwd: root,
    timeout: testMs,
    forceExit: true,
    signal,
    ...(values.name && { testNamePatterns: values.name }),
  })
  for await (const event of events) report.add(files[0]!, event)
  // A file without a test of the wanted name reports nothing.
  report.endProcess(files[0]!, values.name ? [] : files)
}
