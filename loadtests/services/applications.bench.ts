// What visitors notice when a machine that runs applications is killed: how long it takes until the third one runs
// them, which requests are lost, and which data.
//
//     npm run bench -- applications
//
// Three edges in network namespaces have the round trips of cities, and run containers. One application runs on two of
// them; another one has a volume, so it runs on one. Visitors ask for both below the name of a site, over HTTPS, at
// every edge. Takes two minutes.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { delay, realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { openLocalAuthority } from '../../edge/io/tls/local-authority.ts'
import { hostingApi } from '../../features/containers/api.ts'
import { runningFolder } from '../../features/containers/service/privileged/container-podman.ts'
import { compose, writeImage } from '../../test/e2e/container-image.ts'
import { publish } from '../../test/e2e/edge-view.ts'
import { inxt, until } from '../../test/harness/processes.ts'
import { loadPage, pageText } from '../../test/harness/visitor.ts'
import { enterPrivateNetwork } from '../../test/private-network.ts'
import { log, openCities, openMachines, openOwnerFolder } from '../../test/volumes/machines.ts'

enterPrivateNetwork()

const deadlineMs = 120_000
const pauseMs = 400
/** While everything works, and again when the applications have moved. */
const visitsEach = 200
const site = 'front'
const paths = { api: '/api/hello', web: '/cgi-bin/visits' }
type Name = keyof typeof paths
const names = ['api', 'web'] as const

const onTwo = `
services:
  api: { image: "docker-archive:./web.tar", ports: ["8000"], mem_limit: 32m, cpus: 0.1 }
x-inxt: { count: 2, health: /api/hello }`

await using stack = new AsyncDisposableStack()
const folder = await openOwnerFolder(stack)
await writeImage(folder)
const localFolder = join(folder, 'authority')
const authority = await openLocalAuthority({
  folder: localFolder,
  suffixes: ['inxt'],
  ownNames: ['localhost'],
  clock: realClock,
  serves: () => false,
})

const bed = await openCities(stack)
const network = await openMachines(stack, folder, bed, {
  http: { port: 80, tlsPort: 443 },
  certificates: { authority: 'local', localFolder },
  hosting: { run: 'on' },
})
const { edges } = network

const ask = <T>(call: (edge: NetworkEdge) => Promise<T>, of: readonly NetworkEdge[] = edges): Promise<T> =>
  Promise.any(of.map(call))

const inxtTrustingAll = (words: readonly string[]) => inxt([...words, '--edges', 'all'])

async function deploy(name: Name, file: string): Promise<string[]> {
  await writeFile(join(folder, `${name}.yaml`), file)
  const startedAt = performance.now()
  const words = ['app', 'deploy', join(folder, `${name}.yaml`), name, '--data', folder, '--json']
  const { code, stdout, stderr } = await inxtTrustingAll(words)
  assert.equal(code, 0, stderr)
  const { machines } = JSON.parse(stdout) as { machines: string[] }
  log(`${name} runs on ${machines.join(' and ')} after ${secondsSince(startedAt)} s`)
  return machines
}

function secondsSince(startedAt: number): number {
  return Math.round((performance.now() - startedAt) / 100) / 10
}

const hosts = { api: await deploy('api', onTwo), web: await deploy('web', compose) }
await mkdir(join(folder, 'site'))
await writeFile(join(folder, 'site', 'index.html'), 'page')
await writeFile(join(folder, 'site', '_redirects'), `/api/* app:api\n/cgi-bin/* app:web\n`)
await publish(folder, join(folder, 'site'), site, inxtTrustingAll)

interface Visit {
  readonly name: Name
  readonly at: number
  readonly endedAt: number
  /** Undefined if the request was lost. */
  readonly body: string | undefined
}

async function load({ address, httpsPort: port }: NetworkEdge, path: string): Promise<string> {
  const at = { address, port, host: `${site}.${network.suffix}`, path }
  const page = await loadPage({ ...at, scheme: 'https', ca: authority.root, timeout: 10_000 })
  if (page.status !== 200) throw new Error(pageText(page))
  return `${page.body}`
}

const visits: Visit[] = []
const killed = new Set<NetworkEdge>()
const reasons = new Set<string>()
let isOver = false
async function visit(edge: NetworkEdge, name: Name): Promise<void> {
  while (!isOver && !killed.has(edge)) {
    const at = performance.now()
    const [body, why] = await load(edge, paths[name]).then(
      page => [page, ''] as const,
      error => [undefined, `${error.message}`] as const,
    )
    if (killed.has(edge)) return
    visits.push({ name, at, endedAt: performance.now(), body })
    if (body === undefined && !reasons.has(why)) log(`lost at edge ${edge.number}: ${why}`)
    reasons.add(why)
    await delay(pauseMs)
  }
}

for (const edge of edges)
  for (const name of names)
    await until(`${name} answers at edge ${edge.number}`, deadlineMs, () => load(edge, paths[name]))
log('both answer at every edge over HTTPS')
const visitors = edges.flatMap(edge => names.map(name => visit(edge, name)))
stack.defer(async () => {
  isOver = true
  await Promise.all(visitors)
})
const loaded = (count: number): Promise<true> => {
  const end = visits.length + count
  return until(`visitors ask ${count} times`, deadlineMs, async () => visits.length >= end || undefined)
}
const lostOf = (name: Name): Visit[] => visits.filter(one => one.name === name && one.body === undefined)

await until('another machine has the data', deadlineMs, async () => {
  const { machines } = await ask(edge => callEdge(edge, hostingApi.application, { params: { name: 'web' } }))
  return machines.some(({ state, snapshot }) => state !== 'running' && snapshot !== undefined) || undefined
})
await loaded(visitsEach)

const host = edges.find(({ address }) => address === hosts.web[0])!
const left = edges.filter(edge => edge !== host)
const killedAt = performance.now()
killed.add(host)
process.kill(host.pid, 'SIGKILL')
log(`killed edge ${host.number}, ${host.address}`)
const movedAfterS = async (name: Name): Promise<number> => {
  const others = hosts[name].filter(address => address !== host.address)
  await until(`the third machine runs ${name}`, deadlineMs, async () => {
    const { machines } = await ask(edge => callEdge(edge, hostingApi.application, { params: { name } }), left)
    const running = machines.filter(one => one.state === 'running' && one.edge !== host.address)
    return running.length === hosts[name].length || undefined
  })
  const seconds = secondsSince(killedAt)
  log(`${name} runs again on ${hosts[name].length} of ${others.length + 1} after ${seconds} s`)
  return seconds
}
const moved = await Promise.all(names.map(movedAfterS))
await loaded(visitsEach)
// Throws if it has ended: without it, no edge is reached, and the figures mean nothing.
process.kill(bed.relayPid, 0)

const rows = names.map((name, i) => {
  const againAt = killedAt + 1000 * moved[i]!
  const lost = lostOf(name)
  const meanwhile = lost.filter(({ at, endedAt }) => endedAt >= killedAt && at < againAt)
  return {
    application: name,
    machines: hosts[name].length,
    hadKilledOne: hosts[name].includes(host.address),
    runsOnThirdAfterS: moved[i],
    lostBefore: lost.filter(({ endedAt }) => endedAt < killedAt).length,
    lostMeanwhile: meanwhile.length,
    lostAfterwards: lost.filter(({ at }) => at >= againAt).length,
  }
})
// Each visit adds one to the count that it gets, so a count that two visits got was lost once.
const counts = visits.flatMap(({ name, body, at }) => (name === 'web' && body ? [{ at, count: +body }] : []))
const before = counts.filter(({ at }) => at < killedAt)
const after = counts.filter(({ at }) => at >= killedAt)
const kept = Math.min(...after.map(({ count }) => count)) - 1
const lostWrites = before.filter(({ count }) => count > kept)
const lostMs = Math.max(0, ...lostWrites.map(({ at }) => killedAt - at))
const lostLater = after.length - new Set(after.map(({ count }) => count)).size
const data = {
  writes: before.length,
  lostWrites: lostWrites.length,
  lostS: Math.round(lostMs / 100) / 10,
  lostLater,
  isAsDocumented: kept > 0 && lostWrites.length === 0 && lostLater === 0,
}
const state = runningFolder(join(dirname(dirname(network.walletFiles[0]!)), `edge-${host.number}`, 'hosting'))
await until('nothing is left of the containers', deadlineMs, async () => !existsSync(state) || undefined)
if (process.argv.includes('--json')) console.log(JSON.stringify({ applications: rows, data }))
else {
  console.table(rows)
  console.log(data)
}
