// `node test/dashboard/picture.ts` takes docs/images/dashboard.png. A private network of one server gets generated
// requests, while its clock is stepped through the last seven days.

import assert from 'node:assert/strict'
import { appendFile, cp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { delay } from '../../base/io/clock.ts'
import { writeWhole } from '../../base/io/file.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { withRegisteredEdges } from '../../client/edges/registry-from-edges.ts'
import { findNetwork } from '../../client/io/find-network.ts'
import { readStatistics } from '../../client/usage/site-statistics.ts'
import { inspect, visit } from '../e2e/owner-pages.ts'
import {
  invitationFor,
  resumePrivateEdge,
  runInxt,
  startInxt,
  startPrivateEdge,
} from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, projectRoot, stopProcess, until } from '../harness/processes.ts'
import { loadPage } from '../harness/visitor.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { useBuild } from '../use-build.ts'

enterPrivateNetwork()
assert.ok(isNetworkPrivate(), 'the edge needs a network namespace, which needs root')
useBuild()

const hourMs = 3_600_000
const dayMs = 24 * hourMs
const address = '127.0.77.2'
const suffix = 'cdn.example.org'
const site = 'docs'
const paths = ['/', '/style.css', '/app.js', '/favicon.svg', '/images/name.svg', '/images/blocks.svg']
const headers = { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0' }
/** The messages of later versions, by the hours since the start. */
const updates = new Map([
  [62, 'Correct the examples'],
  [135, 'Add the installation guide'],
])
const random = seededRandom(1)

await using stack = new AsyncDisposableStack()
const folder = await temporaryFolder('picture', stack)
const clockFile = join(folder, 'clock')
const realNow = Date.now
const startAt = (Math.floor(realNow() / dayMs) - 6) * dayMs

async function setClock(at: number): Promise<void> {
  const shiftMs = at - realNow()
  // This process signs requests, so it needs the edge's time too.
  Date.now = () => realNow() + shiftMs
  await writeWhole(clockFile, `${shiftMs}`)
  // Each thread reads the file every 200 ms.
  await delay(300)
}

async function runAs(member: string, ...words: string[]): Promise<void> {
  outputOf(await runInxt(words, { home: join(folder, member), cwd: folder }))
}

async function publish(message: string): Promise<void> {
  await appendFile(join(folder, site, 'index.html'), `<!-- ${message} -->\n`)
  await runAs('ci', 'publish', site, site, '--message', message, '--yes')
}

/** Most visitors come in the afternoon of a working day. */
function visitorsAt(time: Date): number {
  const daylight = (1 + Math.cos(((time.getUTCHours() - 14) / 12) * Math.PI)) / 2
  const peak = [0, 6].includes(time.getUTCDay()) ? 28 : 50
  return Math.round((4 + peak * daylight ** 1.5) * (0.8 + 0.4 * random.next()))
}

async function browseSite(): Promise<void> {
  const localAddress = `127.1.${integerBelow(random, 256)}.${1 + integerBelow(random, 254)}`
  const request = { address, host: `${site}.${suffix}`, localAddress, headers }
  if (random.next() < 0.02) await loadPage({ ...request, path: '/old-link' })
  for (const path of paths) assert.equal((await loadPage({ ...request, path })).status, 200)
}

const clockModule = join(projectRoot, 'test', 'bed', 'shift-clock.mjs')
Object.assign(process.env, { INXT_TEST_CLOCK: clockFile, NODE_OPTIONS: `--import=${clockModule}` })
await setClock(startAt - hourMs)

const data = join(folder, 'edge')
// No parent zone exists here, and the checks expect none for a name server at another port than 53.
const set = ['dns.port=15353', 'domains.roots=127.0.77.9', 'http.port=80', 'http.tlsPort=0']
const create = `network create --domain ${suffix} --authority none --as server`
const edge = stack.use(await startPrivateEdge(create, { address, data, set, home: join(folder, 'server') }))
await runAs('ci', 'network', 'join', await invitationFor('publisher', edge), '--as', 'ci')
await runAs('laptop', 'network', 'join', await invitationFor('administrator', edge), '--as', 'laptop')
await cp(join(projectRoot, 'examples', 'sites', 'welcome'), join(folder, site), { recursive: true })
await publish('Publish the manual')
const network = await withRegisteredEdges(await findNetwork({ data }))

/** Reading the figures makes the edge store them. It refuses until it has checked its new time. */
async function storeLatestHour(): Promise<number | undefined> {
  const [statistics] = await until('the edge accepts its clock', 60_000, () =>
    readStatistics({ network, sites: [site], days: 1, details: true }),
  )
  return statistics?.details?.hours.at(-1)?.at
}

for (let at = startAt; at < realNow(); at += hourMs) {
  await setClock(at)
  await Promise.all(Array.from({ length: visitorsAt(new Date(at)) }, browseSite))
  assert.equal(await storeLatestHour(), at)
  const message = updates.get((at - startAt) / hourMs)
  if (message !== undefined) await publish(message)
}
await setClock(realNow())
await storeLatestHour()

// The edge would warn of the simulated clock jumps for an hour.
await stopProcess(edge.child)
await rm(join(data, 'clock.json'))
stack.use(await resumePrivateEdge(data, { home: join(folder, 'server') }))
await storeLatestHour()

const dashboard = stack.use(startInxt(['dashboard'], { home: join(folder, 'laptop'), cwd: folder }))
const browser = stack.use(
  await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] }),
)
const page = await browser.newPage({
  viewport: { width: 1280, height: 720 },
  colorScheme: 'light',
  reducedMotion: 'reduce',
  timezoneId: 'UTC',
})
page.setDefaultTimeout(120_000)
await page.goto((await dashboard.printed(/http:\S+code=\S+(?=\s)/))[0])
await page.getByRole('heading', { name: site }).waitFor()
await visit(page, `sites/${site}`)
for (const text of ['edges store all of it', 'send the start page', 'Show as a table'])
  await page.getByText(text).waitFor()
assert.deepEqual(await page.locator('.checks .advised').allTextContents(), [])
process.env['SCREENSHOTS'] = join(projectRoot, 'docs', 'images')
await inspect(page, 'dashboard')
