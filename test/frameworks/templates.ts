// `npm run test:long -- templates FOLDER [NAME ...]`: publishes Cloudflare's templates unchanged to a devnet, and runs
// their own browser tests there. FOLDER is a checkout of github.com/cloudflare/templates after `pnpm install`.
//
// A template works, or the command refuses it. One that is published and fails its tests is an error.
// `--no-build` uses the builds of an earlier run.

import { existsSync } from 'node:fs'
import { cp, mkdtemp, readdir, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { inxt, type Ran, ran } from '../harness/processes.ts'
import { enterPrivateNetwork, withRegistries } from '../private-network.ts'
import { writeFiles } from './sample-project.ts'

// Builds, functions and pages of the templates call services on the internet.
enterPrivateNetwork()

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { 'no-build': { type: 'boolean' } },
})
const [typed = '.', ...chosen] = positionals
const folder = resolve(typed)
const timeoutMs = 1_200_000
const workingMin = 18
for (const name of ['NEXT', 'ASTRO']) process.env[`${name}_TELEMETRY_DISABLED`] = '1'
process.env['WRANGLER_SEND_METRICS'] = 'false'

await using stack = new AsyncDisposableStack()
const place = stack.use(await reservePlace(1))
const devnet = stack.use(await startDevnet(place))
const { localhostPort } = await devnet.network()
const data = ['--data', join(place.folder, '.inxt')]

// The tests import their address from fixtures.ts, so they run in a copy that has another one.
const tests = stack.adopt(await mkdtemp(join(folder, 'inxt-tests-')), path => rm(path, { recursive: true }))
await cp(join(folder, 'playwright-tests'), tests, { recursive: true })
// One template loads this version from a CDN and checks its hash. The tests have no route to the CDN.
const swagger = ['--prefix', join(tests, 'cdn'), '--ignore-scripts', 'swagger-ui-dist@5.17.14']
await ran(...withRegistries('npm', ['install', ...swagger]))
const swaggerFolder = join(tests, 'cdn', 'node_modules', 'swagger-ui-dist')
await writeFiles(tests, {
  'fixtures.ts': `import { basename } from 'node:path'
    import { test as base } from '@playwright/test'
    export { expect } from '@playwright/test'
    // Only browsers resolve names below localhost by themselves.
    const dns = require('node:dns').promises
    const { lookup } = dns
    dns.lookup = (name, options) => lookup(name.endsWith('.localhost') ? '127.0.0.1' : name, options)
    export const test = base.extend({
      page: async ({ page }, use) => {
        await page.route(/jsdelivr.*swagger-ui-dist/, route =>
          route.fulfill({ path: ${JSON.stringify(swaggerFolder)} + '/' + basename(route.request().url()) }))
        await use(page)
      },
      templateUrl: ({}, use, { file }) => use('http://' + basename(file, '.spec.ts') + '.localhost:${localhostPort}'),
    })`,
  'playwright.config.ts': `export default {
    workers: 1, timeout: 60_000, expect: { timeout: 15_000 }, reporter: 'line', outputDir: 'results',
    use: { launchOptions: { executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] } },
  }`,
})

async function publish(name: string): Promise<Ran> {
  const cwd = join(folder, name)
  const started = await inxt(['init', name, '--force'], { cwd })
  if (started.code !== 0) return started
  await publishPartners(join(cwd, 'e2e'))
  const words = ['publish', '--production', ...data, ...(values['no-build'] ? ['--no-build'] : [])]
  const published = await inxt(words, { cwd, timeoutMs })
  if (published.code !== 0 || !existsSync(join(cwd, '.dev.vars.example'))) return published
  return inxt(['secret', 'import', '.dev.vars.example', ...data], { cwd })
}

/** The tests of a template may need other Workers, which its service bindings call. */
async function publishPartners(partners: string): Promise<void> {
  for (const file of existsSync(partners) ? await readdir(partners) : []) {
    const [, name] = /^(.+)\.wrangler\.jsonc$/.exec(file) ?? []
    if (name === undefined) continue
    const copy = join(place.folder, name)
    await cp(partners, copy, { recursive: true })
    await cp(join(partners, file), join(copy, 'wrangler.jsonc'))
    const { code, stderr } = await inxt(['publish', '.', name, ...data], { cwd: copy })
    if (code !== 0) console.log(`${name} is not published: ${stderr}`)
  }
}

function runTests(name: string): Promise<Ran> {
  const program = join(folder, 'node_modules', '@playwright', 'test', 'cli.js')
  return ran(process.execPath, [program, 'test', `/${name}.spec.ts`], { cwd: tests, timeoutMs })
}

const names = (await readdir(folder)).filter(
  name => name.endsWith('-template') && (chosen.length === 0 || chosen.some(one => name.startsWith(one))),
)
const counts = { WORKS: 0, REFUSED: 0, FAILED: 0, BROKEN: 0 }
for (const name of names) {
  const published = await publish(name)
  const refusals = published.stderr.match(/(?<=edges cannot run ).*?(?=\. [A-Z]|$)/gm)
  const last = published.code === 0 ? await runTests(name) : published
  const result =
    published.code === 0 ? (last.code === 0 ? 'WORKS' : 'BROKEN') : refusals ? 'REFUSED' : 'FAILED'
  counts[result]++
  const details =
    result === 'REFUSED' ? refusals!.join('; ') : `\n${(last.stdout + last.stderr).slice(-2500)}`
  console.log(`${result} ${name} ${result === 'WORKS' ? '' : details}`)
}
console.log(
  `Of ${names.length} templates, ${counts.WORKS} work, ${counts.REFUSED} are refused by name, ` +
    `${counts.FAILED} stop with another error, and ${counts.BROKEN} are published but fail their tests`,
)
process.exitCode = counts.BROKEN === 0 && counts.WORKS >= (chosen.length === 0 ? workingMin : 1) ? 0 : 1
