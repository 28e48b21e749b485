// What visitors in twelve cities notice while the edge nearest to some of them dies, while another one falsifies one in
// a hundred responses, and while a third one gets more requests than it should have.
//
//     npm run bench -- regions
//
// Twelve edges in network namespaces have the round trips of cities. In each city a visitor loads a page four times a
// second. Takes three minutes.

import { type ChildProcess, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { publishSites } from '../../test/bed/distant-sites.ts'
import { testbedRtts } from '../../test/bed/matrix.ts'
import { openTestbedNetwork } from '../../test/bed/network.ts'
import { openTestbed } from '../../test/bed/testbed.ts'
import type { PageLoad, VisitorTask } from '../../test/bed/visitor-process.ts'
import { edgeView } from '../../test/e2e/edge-view.ts'
import { until } from '../../test/harness/processes.ts'
import { enterPrivateNetwork } from '../../test/private-network.ts'

enterPrivateNetwork()

const size = 12
const everyMs = 250
/** Interval between page requests of the crowd in one city. */
const crowdEveryMs = 25
const requestsPerSMax = 30
const liesEvery = 100
/** Pages per phase: what all visitors load in half a minute. */
const pagesEach = (size * 30_000) / everyMs
const deadlineMs = 240_000
const { rtts } = testbedRtts(size)

interface Visit extends PageLoad {
  readonly city: number
}

await using stack = new AsyncDisposableStack()
const machines = await openTestbed(rtts)
stack.defer(() => machines.close())
const log = (text: string): void => console.error(`${new Date().toISOString().slice(11, 19)}  ${text}`)
log(`starting ${size} edges`)
const network = await openTestbedNetwork(machines, size, stack, {
  'clients.requestsPerSMax': requestsPerSMax,
})
const { edges } = network
const names = edges.map((_, i) => `city-${i + 1}`)
const sites = await publishSites(network, Object.fromEntries(names.map(name => [name, 20_000])))
const pages = sites.map(({ name, page }) => ({
  name: `${name}.${network.suffix}`,
  sha256: createHash('sha256').update(page).digest('hex'),
}))
await until('every edge sees every other', deadlineMs, async () => {
  const views = await Promise.all(edges.map(edgeView))
  return views.every(({ serving }) => serving.length === size) || undefined
})

const visits: Visit[] = []
const numberOf = new Map(edges.map(({ address, number }) => [address, number]))
const rttMs = (city: number, address: string): number => rtts[city - 1]![numberOf.get(address)! - 1]!

function startReader(city: number, everyMs: number): ChildProcess {
  const near = edges.toSorted((a, b) => rttMs(city, a.address) - rttMs(city, b.address))
  const task: VisitorTask = { servers: near.slice(0, 3).map(({ address }) => address), everyMs, sites: pages }
  const inside = [
    ...machines.inside(city),
    process.execPath,
    join(import.meta.dirname, '../../test/bed/visitor-process.ts'),
  ]
  const [program, ...words] = [...inside, JSON.stringify(task)]
  const reader = spawn(program!, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  createInterface({ input: reader.stdout }).on('line', line => {
    visits.push({ ...(JSON.parse(line) as PageLoad), city })
  })
  return reader
}

const loaded = (count: number): Promise<true> => {
  const end = visits.length + count
  return until(`readers load ${count} pages`, deadlineMs, async () => visits.length >= end || undefined)
}

const count = (from: number, result: PageLoad['result']): number =>
  visits.filter(visit => visit.at >= from && visit.result === result).length
const rows: object[] = []
/** Adds what visitors noticed since `from`. */
function report(what: string, from: number, figures: object): void {
  const own = visits.filter(({ at }) => at >= from).length
  const row = { what, pages: own, lost: count(from, 'lost'), wrong: count(from, 'wrong'), ...figures }
  rows.push(row)
  log(JSON.stringify(row))
}

/** Seconds from `from` to the last answer that named the address, in any city. */
function namedForS(address: string, from: number): number {
  const last = visits.findLast(({ at, named }) => at >= from && named.includes(address))
  return last === undefined ? 0 : Math.round((last.at - from) / 100) / 10
}

for (const { number } of edges) startReader(number, everyMs)
await until('readers everywhere load pages', deadlineMs, async () => {
  const cities = new Set(visits.filter(({ result }) => result === 'good').map(({ city }) => city))
  return cities.size === size || undefined
})
let startedAt = Date.now()
await loaded(pagesEach)
const nearMs = visits
  .filter(({ at, named }) => at >= startedAt && named.length > 0)
  .map(({ city, named }) => Math.min(...named.map(address => rttMs(city, address))))
const answers = new Set(
  visits.filter(({ at }) => at >= startedAt).map(({ named }) => named.toSorted().join()),
)
report('nothing fails', startedAt, {
  differentAnswers: answers.size,
  medianMsToNearestNamed: nearMs.toSorted((a, b) => a - b)[nearMs.length >> 1],
})

const sum = (of: readonly number[]): number => of.reduce((all, one) => all + one, 0)
const central = edges.slice(1).toSorted((a, b) => sum(rtts[a.number - 1]!) - sum(rtts[b.number - 1]!))
const [dying, lying, busy] = central as [NetworkEdge, NetworkEdge, NetworkEdge]

startedAt = Date.now()
process.kill(dying.pid, 'SIGKILL')
await loaded(pagesEach)
report('an edge is killed', startedAt, { namedForS: namedForS(dying.address, startedAt) })

const relayWords = [join(import.meta.dirname, '../../test/bed/lying-relay.ts'), lying.address, `${liesEvery}`]
const [program, ...words] = [...machines.inside(lying.number), process.execPath, ...relayWords]
const relay = spawn(program!, words, { stdio: ['ignore', 'pipe', 'inherit'] })
await once(relay.stdout!, 'data')
startedAt = Date.now()
const others = edges.filter(edge => edge !== dying && edge !== lying)
const isHolderAt = async (edge: NetworkEdge): Promise<boolean> => {
  const responses = sites.map(({ root }) =>
    callEdge(edge, edgeApi.holders, { params: { cid: root }, timeoutMs: 10_000 }),
  )
  return (await Promise.all(responses)).some(({ holders }) =>
    holders.some(({ address }) => address === lying.address),
  )
}
await until('the lying edge has left all answers and provider lists', deadlineMs, async () => {
  const views = await Promise.all(others.map(edgeView))
  if (views.some(({ serving }) => serving.includes(lying.address))) return undefined
  return (await Promise.all(others.map(isHolderAt))).every(isHolder => !isHolder) || undefined
})
const leftOutAfterS = Math.round((Date.now() - startedAt) / 100) / 10
report('an edge falsifies one response in a hundred', startedAt, { leftOutAfterS })

startedAt = Date.now()
const crowd = startReader(busy.number, crowdEveryMs)
await loaded(5 * pagesEach)
crowd.kill()
const firstShare = (from: number, to: number): number => {
  const own = visits.filter(
    ({ at, city, named }) => at >= from && at < to && city === busy.number && named[0],
  )
  return Math.round((100 * own.filter(({ named }) => named[0] === busy.address).length) / own.length)
}
report('ten times as many visitors in one city', startedAt, {
  firstNamedPercentAtFirst: firstShare(startedAt, startedAt + 10_000),
  firstNamedPercentAtLast: firstShare(Date.now() - 20_000, Date.now()),
})
if (process.argv.includes('--json')) console.log(JSON.stringify(rows))
else for (const row of rows) console.log(row)
