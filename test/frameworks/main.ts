// `npm run test:long -- frameworks`: publishes sample projects unchanged to a devnet, and uses each in Chromium.
// Arguments name single projects, and `--shard I/N` selects every Nth.
//
// The projects stay in the temporary folder, and are built again only after a change. Inside the repository, their
// tools would find its packages. `--install-only` does the part that needs npm's registry.

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { type Browser, chromium } from 'playwright-core'
import { readOptionalText } from '../../base/io/file.ts'
import type { Network } from '../../client/network/network-profile.ts'
import { startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { inxt, type Ran, ran } from '../harness/processes.ts'
import { frameworkProjects } from './framework-projects.ts'
import { hostProjects } from './host-projects.ts'
import { checkPublished, type SampleProject, writeFiles } from './sample-project.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    folder: { type: 'string', default: join(tmpdir(), 'inxt-frameworks') },
    shard: { type: 'string', default: '1/1' },
    'install-only': { type: 'boolean' },
  },
})
const timeoutMs = 1_200_000
for (const name of ['NEXT', 'ASTRO', 'NUXT']) process.env[`${name}_TELEMETRY_DISABLED`] = '1'
process.env['WRANGLER_SEND_METRICS'] = 'false'

function outputOf({ code, stdout, stderr }: Ran): string {
  assert.ok(code === 0, stdout + stderr)
  return stdout
}

/** Writes a project that is new or has changed, and installs its packages. */
async function install({ name, files }: SampleProject): Promise<void> {
  const cwd = join(values.folder, name)
  const [stampFile, stamp] = [`${cwd}.installed`, hash('sha256', JSON.stringify(files))]
  if ((await readOptionalText(stampFile)) === stamp) return
  for (const path of [cwd, `${cwd}.built`]) await rm(path, { recursive: true, force: true })
  await writeFiles(cwd, files)
  if ('package.json' in files)
    outputOf(await ran('npm', ['install', '--no-audit', '--no-fund'], { cwd, timeoutMs }))
  await writeFile(stampFile, stamp)
  console.log(`installed ${name}`)
}

/** Returns the root of the site. */
async function publish({ name }: SampleProject, data: string): Promise<string> {
  const cwd = join(values.folder, name)
  const isBuilt = existsSync(`${cwd}.built`)
  outputOf(await inxt(['init', name, '--force'], { cwd }))
  const words = ['publish', '--data', data, '--json', ...(isBuilt ? ['--no-build'] : [])]
  const { root } = JSON.parse(outputOf(await inxt(words, { cwd, timeoutMs })))
  await writeFile(`${cwd}.built`, '')
  return root
}

async function visit(project: SampleProject, browser: Browser, { localhostPort }: Network): Promise<void> {
  await using page = await browser.newPage()
  const errors: string[] = []
  page.on('pageerror', error => errors.push(error.message))
  await page.goto(`http://${project.name}.localhost:${localhostPort}/`, { waitUntil: 'networkidle' })
  await project.visit(page)
  assert.deepEqual(errors, [])
}

assert.match(values.shard, /^[1-9]\/[1-9]$/, '--shard must look like 1/2')
const [shard, shardCount] = values.shard.split('/').map(Number) as [number, number]
const projects = [...frameworkProjects, ...hostProjects].filter(({ name }, i) =>
  positionals.length > 0 ? positionals.includes(name) : i % shardCount === shard - 1,
)
for (const project of projects) await install(project)
if (values['install-only']) process.exit()
await using stack = new AsyncDisposableStack()
const place = stack.use(await reservePlace(1))
const devnet = stack.use(await startDevnet(place))
const network = await devnet.network()
const browser = stack.use(
  await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] }),
)
let passed = 0
for (const project of projects) {
  try {
    await checkPublished(project, network, await publish(project, join(place.folder, '.inxt')))
    await visit(project, browser, network)
    passed++
    console.log(`PASS ${project.name}`)
  } catch (error) {
    console.log(`FAIL ${project.name}: ${(error as Error).message}`)
  }
}
console.log(`${passed} of ${projects.length} projects work unchanged`)
process.exitCode = passed === projects.length && passed > 0 ? 0 : 1
