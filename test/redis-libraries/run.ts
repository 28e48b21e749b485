// `npm run test:long -- redis-libraries [--url URL]`: runs 21 usual uses of Redis with their real libraries against the
// store of a site, on a new devnet or at the given address. The exit code is 1 if one fails.

import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { inxt, ran } from '../harness/processes.ts'
import { installNpmPackages } from '../npm-packages.ts'

const packages = [
  '@keyv/redis@5',
  '@socket.io/redis-adapter@8',
  'bullmq@5',
  'connect-redis@9',
  'express-rate-limit@8',
  'express-session@1',
  'express@5',
  'ioredis@5',
  'keyv@5',
  'rate-limit-redis@4',
  'rate-limiter-flexible@7',
  'redis@5',
  'redlock@4',
  'socket.io@4',
]
const usesWanted = 21
const { values } = parseArgs({ options: { url: { type: 'string' } } })
const folder = installNpmPackages('redis-libraries', packages)

await using stack = new AsyncDisposableStack()
const urls = values.url === undefined ? await startNetwork() : [values.url]
const [first, second = first, third = first] = urls as [string, ...string[]]
const cli = await ran('redis-cli', ['--no-auth-warning', '-u', third, 'eval', 'return 6 * 7', '0'])
const lines = [cli.stdout.trim() === '42' ? 'works redis-cli' : `FAILS redis-cli: ${cli.stdout}${cli.stderr}`]
for (const [program, file, ...rest] of [
  [process.execPath, 'uses.mjs', folder],
  ['/usr/bin/python3', 'uses.py'],
] as const) {
  const { stdout, stderr } = await ran(program, [join(import.meta.dirname, file), first, second, ...rest])
  lines.push(...stdout.trim().split('\n'))
  process.stderr.write(stderr)
}
const working = lines.filter(line => line.startsWith('works')).length
console.log(`${lines.join('\n')}\n${working} of ${usesWanted} uses work`)
process.exitCode = working === usesWanted ? 0 : 1

async function startNetwork(): Promise<string[]> {
  const place = stack.use(await reservePlace())
  stack.use(await startDevnet(place))
  const { stdout } = await inxt(['redis', 'welcome', '--data', join(place.folder, '.inxt'), '--json'])
  return JSON.parse(stdout).urls
}
