// `npm run test:long -- [NAME …]`: runs the suites that are too long for CI (test/long/suites.ts), by default all. It
// needs root, and installs their packages. The exit code is 1 if a suite fails or skips a test.
//
//   NAME ARGUMENT …    passes arguments to a single suite
//   --changed COMMIT   selects the suites that cover what has changed since the commit
//   --continue         leaves out those that passed the last time
//   --jobs N           runs so many at once, each with a log file
//   --list [--json]    shows the selected suites and their durations, and runs none

import { execFileSync, spawnSync } from 'node:child_process'
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { changedSince } from './changed/changed-files.ts'
import { root } from './groups.ts'
import { lastResult, remember, resultsFolder } from './long/results.ts'
import { runSuite } from './long/run-suite.ts'
import { coversChange, type Selection, selectByName } from './long/selection.ts'
import { suites } from './long/suites.ts'
import { useTemporaryHome } from './temporary-home.ts'
import { searchPath } from './tools.ts'
import { useBuild } from './use-build.ts'

const options = {
  changed: { type: 'string' },
  continue: { type: 'boolean' },
  jobs: { type: 'string' },
  list: { type: 'boolean' },
  json: { type: 'boolean' },
} as const
const logLinesShown = 40

/** Separates the options above from the names of suites and their arguments. */
function parseCommandLine(args: readonly string[]) {
  const { tokens } = parseArgs({ args: [...args], options, strict: false, tokens: true })
  const own = new Set<number>()
  for (const token of tokens) {
    if (token.kind !== 'option' || !Object.hasOwn(options, token.name)) continue
    own.add(token.index)
    if (token.inlineValue === false) own.add(token.index + 1)
  }
  const { values } = parseArgs({ args: args.filter((_, i) => own.has(i)), options })
  if (!/^[1-9]\d?$/.test(values.jobs ?? '1')) throw new Error('--jobs must be a number from 1 to 99.')
  return { values, words: args.filter((_, i) => !own.has(i)) }
}

function git(...words: string[]): string {
  return execFileSync('git', words, { encoding: 'utf8', stdio: 'pipe' })
}

function coveringChangesSince(commit: string, names: readonly string[]): string[] {
  const changed = changedSince(root, commit)
  const read = (path: string) => (existsSync(path) ? readFileSync(path, 'utf8') : undefined)
  return names.filter(name => coversChange(suites[name]!, changed, read))
}

function durationText(seconds: number | undefined): string {
  return seconds === undefined ? '-' : `${Math.floor(seconds / 60)}:${`${seconds % 60}`.padStart(2, '0')}`
}

function list(names: readonly string[], asJson = false): void {
  const rows = names.map(name => {
    const { summary, usualS } = suites[name]!
    return { name, summary, usualS, ...lastResult(name) }
  })
  if (asJson) {
    console.log(JSON.stringify(rows))
    return
  }
  console.log(`${'suite'.padEnd(23)} usual   here`)
  for (const { name, summary, usualS, tookS } of rows)
    console.log(
      `${name.padEnd(23)}${durationText(usualS).padStart(6)} ${durationText(tookS).padStart(6)}  ${summary}`,
    )
}

function succeeds(words: readonly string[]): boolean {
  return spawnSync(process.execPath, words, { stdio: 'inherit' }).status === 0
}

/** Returns the suites that cannot start, with the reason. */
function prepare(names: readonly string[]): Map<string, string> {
  const problems = new Map<string, string>()
  const installation = (wanted: readonly string[]): string[] => [
    'test/install-tools.ts',
    ...wanted.flatMap(name => suites[name]!.debian ?? []).map(name => `--debian=${name}`),
    ...wanted.flatMap(name => suites[name]!.conda ?? []).map(name => `--conda=${name}`),
  ]
  const isInstalled = succeeds(installation(names))
  for (const name of names) {
    const { preparation } = suites[name]!
    if (!isInstalled && !succeeds(installation([name]))) problems.set(name, 'lacks a package')
    else if (preparation && !succeeds(preparation.split(' '))) problems.set(name, 'could not be prepared')
  }
  useBuild()
  return problems
}

/** Returns why the suite has not passed. */
async function runLogged(name: string, args: readonly string[], signal: AbortSignal) {
  const file = join(resultsFolder, `${name}.log`)
  console.log(`> ${name}, see ${file}`)
  const log = openSync(file, 'w')
  const problem = await runSuite(suites[name]!, { args, stdio: ['ignore', log, log], signal })
  closeSync(log)
  if (problem) console.log(readFileSync(file, 'utf8').split('\n').slice(-logLinesShown).join('\n'))
  return problem
}

async function run({ names, args }: Selection, jobs: number): Promise<boolean> {
  const commit = git('rev-parse', '--short', 'HEAD').trim()
  // With other arguments, a run says nothing about the suite of the table.
  const isUsual = args.length === 0
  if (isUsual) for (const name of names) remember(name, { passedOn: undefined })
  const unprepared = prepare(names)
  const lines = new Map(names.map(name => [name, `✖ ${name} ${unprepared.get(name) ?? 'did not run'}`]))
  const waiting = names.filter(name => !unprepared.has(name))
  const terminated = new AbortController()
  // The terminal sends SIGINT to the suites too, and they clean up before they end.
  process.on('SIGINT', () => waiting.splice(0))
  process.on('SIGTERM', () => terminated.abort(waiting.splice(0)))
  let passedCount = 0
  const runOne = async (name: string): Promise<void> => {
    const { signal } = terminated
    const startedAt = performance.now()
    const isLogged = jobs > 1 && names.length > 1
    if (!isLogged) console.log(`\n> ${[name, ...args].join(' ')}`)
    const problem = await (isLogged
      ? runLogged(name, args, signal)
      : runSuite(suites[name]!, { args, stdio: 'inherit', signal }))
    const tookS = Math.round((performance.now() - startedAt) / 1000)
    lines.set(name, `${problem ? `✖ ${name} ${problem}` : `✔ ${name}`}, ${durationText(tookS)}`)
    console.log(lines.get(name))
    if (problem) return
    passedCount++
    if (isUsual) remember(name, { passedOn: commit, tookS })
  }
  const work = async (): Promise<void> => {
    while (waiting.length > 0) await runOne(waiting.shift()!)
  }
  await Promise.all(Array.from({ length: jobs }, work))
  if (names.length > 1 || unprepared.size > 0) console.log(`\n${[...lines.values()].join('\n')}`)
  console.log(`${passedCount} of ${names.length} passed`)
  return passedCount === names.length
}

function withoutPassed(names: readonly string[]): string[] {
  for (const name of names) {
    const { passedOn } = lastResult(name)
    if (passedOn !== undefined) console.error(`${name} has passed on ${passedOn}`)
  }
  return names.filter(name => lastResult(name).passedOn === undefined)
}

async function main(): Promise<void> {
  const { values, words } = parseCommandLine(process.argv.slice(2))
  const selection = selectByName(suites, words)
  let { names } = selection
  if (values.changed !== undefined) names = coveringChangesSince(values.changed, names)
  if (values.continue) names = withoutPassed(names)
  if (values.list || values.json) return list(names, values.json)
  if (names.length === 0) return console.log('No suite is left to run.')
  process.env['PATH'] = searchPath
  useTemporaryHome()
  process.exitCode = (await run({ ...selection, names }, Number(values.jobs ?? 1))) ? 0 : 1
}

process.chdir(root)
await main().catch(({ message }: Error) => {
  console.error(message)
  process.exitCode = 2
})
