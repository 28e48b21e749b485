// `npm run test:long -- [NAME [ARGUMENT …]]`: runs a suite that is too long for CI, or all of them in turn. It needs
// root, and what CONTRIBUTING.md lists for each suite. The exit code is 1 if one fails.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { searchPath } from './tools.ts'

interface Suite {
  /** Arguments of Node.js, ending with the suite's file. */
  readonly node: string
  readonly env?: NodeJS.ProcessEnv
  /** Arguments of each of its runs when no suite is named. Default: one run without arguments. */
  readonly runs?: readonly string[]
}

/** Shortest first. */
export const suites: Readonly<Record<string, Suite>> = {
  upgrade: { node: 'test/upgrade.ts' },
  'upgrade-team': { node: 'test/upgrade-team.ts' },
  'upgrade-clients': { node: 'test/upgrade-clients.ts' },
  'behind-proxy': { node: 'test/behind-proxy.ts' },
  dashboard: { node: '--test test/dashboard-tour.ts' },
  'team-dashboard': { node: '--test test/team-dashboard.ts' },
  rights: { node: 'test/run.ts test/e2e/rights.test.ts', env: { INXT_RIGHTS: 'all' } },
  'sign-in': { node: '--test test/sign-in.ts' },
  recipes: { node: '--test test/recipes.ts' },
  miniflare: { node: 'test/bindings/main.ts' },
  mission: { node: 'test/mission.ts' },
  verdicts: { node: 'test/verdicts.ts' },
  'small-origin': { node: 'test/small-origin/main.ts' },
  entrances: { node: 'test/entrances/main.ts' },
  'redis-libraries': { node: 'test/redis-libraries/run.ts' },
  'file-stores': { node: '--test test/file-stores.ts' },
  'domain-tools': { node: '--test test/domain-tools.ts' },
  'domain-moves': { node: '--test test/domain-moves.ts' },
  capacity: { node: 'test/capacity/main.ts' },
  volumes: { node: 'test/volumes/main.ts' },
  applications: { node: 'test/applications/main.ts' },
  frameworks: { node: 'test/frameworks/main.ts' },
  platforms: { node: 'test/platforms/main.ts' },
  installation: { node: 'test/installation/main.ts' },
  fuzz: { node: 'test/fuzz/main.ts' },
  chaos: { node: 'test/chaos/main.ts' },
  soak: { node: 'test/soak/main.ts', runs: ['', '--open --minutes 10'] },
  templates: { node: 'test/frameworks/templates.ts', runs: [] },
}

function commandOf(name: string, args: readonly string[]) {
  const { node, env } = suites[name]!
  return { words: [...node.split(' '), ...args], env: { ...process.env, ...env, PATH: searchPath } }
}

function runAll(): void {
  const runs = Object.entries(suites).flatMap(([name, { runs = [''] }]) =>
    runs.map(args => `${name} ${args}`.trim()),
  )
  const results: string[] = []
  for (const run of runs) {
    const [name, ...args] = run.split(' ')
    const { words, env } = commandOf(name!, args)
    console.log(`\n> ${run}`)
    const startedAt = performance.now()
    const { status, signal } = spawnSync(process.execPath, words, { env, stdio: 'inherit' })
    results.push(
      `${status === 0 ? '✔' : '✖'} ${run}, ${Math.round((performance.now() - startedAt) / 1000)} s`,
    )
    if (status !== 0) process.exitCode = 1
    if (signal === 'SIGINT') break
  }
  console.log(`\n${results.join('\n')}`)
}

if (import.meta.main) {
  process.chdir(join(import.meta.dirname, '..'))
  const [name, ...args] = process.argv.slice(2)
  if (name === undefined) runAll()
  else if (Object.hasOwn(suites, name)) {
    // The suite replaces this process, so that it receives signals and can clean up.
    const { words, env } = commandOf(name, args)
    process.execve!(process.execPath, [process.execPath, ...words], env)
  } else {
    console.error(`There is no suite ${name}. The suites are ${Object.keys(suites).join(', ')}.`)
    process.exitCode = 2
  }
}
