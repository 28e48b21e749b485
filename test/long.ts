// `npm run test:long [NAME …]`: runs the suites that are too long for CI, one after the other, and prints their
// results. It needs root, and what CONTRIBUTING.md lists for each suite. The exit code is 1 if one fails.

import { spawnSync } from 'node:child_process'
import { root } from './groups.ts'
import { searchPath } from './tools.ts'

/** Each is a script of package.json, with its arguments. The short ones come first. */
const suites = [
  'upgrade -- --from 49330af7',
  'upgrade:team',
  'test:upgrade-clients',
  'test:behind-proxy',
  'dashboard',
  'test:team-dashboard',
  'rights',
  'test:sign-in',
  'test:recipes',
  'test:miniflare',
  'test:mission',
  'test:verdicts',
  'test:small-origin',
  'entrances',
  'redis-libraries',
  'file-stores',
  'domain-tools',
  'domain-moves',
  'test:capacity',
  'volumes',
  'test:applications',
  'frameworks',
  'platforms',
  'test:installation',
  'fuzz',
  'chaos',
  'soak',
  'soak -- --open --minutes 10',
]

const nameOf = (suite: string): string => suite.split(' ')[0]!
const names = [...new Set(suites.map(nameOf))]
const wanted = process.argv.slice(2)
const unknown = wanted.find(name => !names.includes(name))
if (unknown !== undefined) {
  console.error(`There is no suite ${unknown}. The suites are ${names.join(', ')}.`)
  process.exit(2)
}

const results: string[] = []
for (const suite of suites.filter(one => wanted.length === 0 || wanted.includes(nameOf(one)))) {
  const startedAt = performance.now()
  const env = { ...process.env, PATH: searchPath }
  const { status, signal } = spawnSync('npm', ['run', ...suite.split(' ')], {
    cwd: root,
    env,
    stdio: 'inherit',
  })
  const seconds = Math.round((performance.now() - startedAt) / 1000)
  results.push(`${status === 0 ? '✔' : '✖'} ${suite}, ${seconds} s`)
  if (status !== 0) process.exitCode = 1
  if (signal === 'SIGINT') break
}
console.log(`\n${results.join('\n')}`)
