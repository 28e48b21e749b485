// `npm run load -- pages`: when a first visitor sees a page from an edge, beside nginx, Caddy and H2O.
//
//   npm run load -- pages [--json] [--row shop-mobile] [--row '*-cold'] [--peer h2o] [--peer none] [--rounds 5]
//                         [--against CHECKOUT] [--waterfall]
//
// Needs root, for a test bed. `--against` adds the edge of another built checkout beside the peers, and `--waterfall`
// prints the times of each response.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join, matchesGlob, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { isBuildCurrent } from '../cli/current-build.mjs'
import { testbedMissing } from '../test/bed/testbed.ts'
import { projectRoot } from '../test/harness/processes.ts'
import { enterPrivateNetwork } from '../test/private-network.ts'
import { toolsMissing } from '../test/tools.ts'
import { hasNginxBrotli } from './http-servers.ts'
import { startFirefox } from './pages/firefox.ts'
import { machineOf, openMachines, peerNames, prioritiseRelay } from './pages/machines.ts'
import { copyToPeers, startPeers } from './pages/peers.ts'
import { printSummary, printWaterfalls, summaryOf, type Visits } from './pages/report.ts'
import { type Row, rows, warmUpLink } from './pages/rows.ts'
import { sites } from './pages/sites.ts'
import { VisitedEdge } from './pages/visited-edge.ts'
import { download, startBrowser, type Target, type Visit, visitPage } from './pages/visitor.ts'
import { isInstalled } from './server-process.ts'

enterPrivateNetwork()

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    row: { type: 'string', multiple: true, default: ['*'] },
    peer: { type: 'string', multiple: true, default: [...peerNames] },
    rounds: { type: 'string', default: '5' },
    against: { type: 'string' },
    waterfall: { type: 'boolean', default: false },
  },
})
const rounds = Number(flags.rounds)
const selected = rows.filter(({ name }) => flags.row.some(pattern => matchesGlob(name, pattern)))
const peers = selected.every(row => row.state) ? [] : peerNames.filter(name => flags.peer.includes(name))
const needsFirefox = selected.some(row => row.browser === 'firefox')

function invalidFlag(): string | undefined {
  const row = flags.row.find(pattern => !rows.some(({ name }) => matchesGlob(name, pattern)))
  if (row !== undefined) return `--row ${row} matches none of ${rows.map(({ name }) => name).join(', ')}`
  const peer = flags.peer.find(name => ![...peerNames, 'none'].includes(name))
  if (peer !== undefined) return `--peer needs ${peerNames.join(', ')} or none, not ${peer}`
  if (!/^[1-9]\d?$/.test(flags.rounds)) return `--rounds needs a number from 1 to 99, not ${flags.rounds}`
  if (flags.against !== undefined && !existsSync(join(flags.against, 'cli', 'inxt.mjs')))
    return `--against needs the folder of a built checkout, not ${flags.against}`
  return flags.json && flags.waterfall ? '--waterfall cannot be combined with --json' : undefined
}

function missingTool(): string | false {
  if (peers.includes('nginx') && !hasNginxBrotli())
    return "needs Debian's nginx and libnginx-mod-http-brotli-static"
  if (peers.includes('h2o') && !isInstalled('h2o')) return "needs Debian's h2o"
  if (peers.some(name => name.startsWith('caddy')) && !isInstalled('caddy')) return 'needs Caddy 2.7 or later'
  if (!isInstalled('chromium-headless-shell')) return "needs Debian's chromium-headless-shell"
  if (needsFirefox && !isInstalled('firefox-esr')) return "needs Debian's firefox-esr"
  return testbedMissing() || toolsMissing('certutil', 'curl')
}

const missing = missingTool()
const refusal = invalidFlag() ?? (missing && `The benchmark cannot run: ${missing}.`)
if (refusal) {
  console.error(refusal)
  process.exit(2)
}

// The bundled program is the one that a package installs.
if (process.env['INXT_BUILT'] === undefined && !isBuildCurrent())
  execFileSync(process.execPath, [join(projectRoot, 'deploy', 'build.ts')])
process.env['INXT_BUILT'] ??= 'on'

const stack = new AsyncDisposableStack()
let interrupted: Promise<void> | undefined
process.once('SIGINT', () => {
  interrupted = stack.disposeAsync().finally(() => process.exit(130))
})
// An interruption fails the running step, whose error must not end the process before the clean-up.
await using _cleanUp = { [Symbol.asyncDispose]: () => interrupted ?? stack.disposeAsync() }
const setup = await openMachines(stack)
const edge = new VisitedEdge(
  setup,
  'inxt',
  projectRoot,
  selected.some(row => row.state),
)
const edges = flags.against ? [edge, new VisitedEdge(setup, 'baseline', resolve(flags.against))] : [edge]
const filesOf = new Map([...new Set(selected.map(row => row.site))].map(site => [site, sites[site]()]))
for (const one of edges) await one.start()
for (const [site, files] of filesOf) {
  for (const one of edges) await one.add(site, files)
  if (peers.length > 0) copyToPeers(setup, site, files)
}
await startPeers(setup, peers, edge.authority)
const browser = await startBrowser(
  setup,
  edges.map(one => one.authority),
)
const firefox = needsFirefox ? await startFirefox(setup) : undefined
const warmed = new Set<string>()

/** In one round, each server loses the packets at the same positions. */
async function visit(
  target: Target & Pick<Row, 'browser'>,
  link: Row['link'],
  round: number,
  prepare = async () => {},
): Promise<Visit> {
  await setup.bed.shape(machineOf('visitor'), link, round)
  using _ = link === warmUpLink ? undefined : prioritiseRelay(setup.bed)
  if (target.browser === 'firefox') return await firefox!.visit(target)
  return target.site === 'download'
    ? await download(setup, target)
    : await visitPage(browser, target, prepare)
}

async function warmUp(target: Target & Pick<Row, 'browser'>): Promise<void> {
  await edges.find(one => one.name === target.server)?.compress(target.site, target.files)
  const key = `${target.server} ${target.site} ${target.browser}`
  if (!warmed.has(key)) await visit(target, warmUpLink, 0)
  warmed.add(key)
}

async function compareServers({ site, link, browser }: Row): Promise<Visits> {
  // Debian's curl lacks HTTP/3, and Firefox uses it only with a trusted certificate.
  const hasHttp3 = site !== 'download' && browser === undefined
  const servers = [...edges.map(one => one.name), ...peers.filter(name => hasHttp3 || name !== 'caddy-h3')]
  const targets = servers.map(server => ({
    server,
    site,
    files: filesOf.get(site)!,
    ...(browser && { browser }),
  }))
  const visits = new Map(servers.map(server => [server, [] as Visit[]]))
  for (const target of targets) await warmUp(target)
  for (let round = 1; round <= rounds; round++) {
    for (const target of targets) visits.get(target.server)!.push(await visit(target, link, round))
    targets.push(targets.shift()!)
  }
  return visits
}

async function inRounds<T>(run: (round: number) => Promise<T>): Promise<T[]> {
  const results: T[] = []
  for (let round = 1; round <= rounds; round++) results.push(await run(round))
  return results
}

async function compareWithWarm({ site, link, state }: Row): Promise<Visits> {
  const target = { server: edge.name, site, files: filesOf.get(site)! }
  const elsewhere = state === 'cold' ? await inRounds(() => edge.addElsewhere(sites[site])) : []
  await warmUp(target)
  const warm = await inRounds(round => visit(target, link, round))
  const first = await inRounds(round => {
    if (state === 'restarted') return visit(target, link, round, () => edge.restart())
    const { root, ...cold } = elsewhere[round - 1]!
    return visit({ ...target, ...cold }, link, round, async () => {
      assert.ok(!(await edge.stores(root)), 'the edge has copied the site before its first visitor')
    })
  })
  if (state === 'restarted') warmed.clear()
  return new Map([
    [state!, first],
    ['warm', warm],
  ])
}

if (!flags.json) {
  const congestionControl = readFileSync('/proc/sys/net/ipv4/tcp_congestion_control', 'utf8').trim()
  const browsers = `Chromium ${browser.version()}${firefox ? `, Firefox ${firefox.version}` : ''}`
  console.log(`${browsers}, TCP with ${congestionControl}. Times in ms: median (range).`)
}
for (const row of selected) {
  const visits = await (row.state ? compareWithWarm(row) : compareServers(row))
  if (flags.json) console.log(JSON.stringify(summaryOf(row, visits)))
  else printSummary(summaryOf(row, visits))
  if (flags.waterfall) printWaterfalls(visits)
}
