// From the responder through the store and the routes of an edge to the sums of the client.

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { silentLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { queriesOfDomain, queriesOfDomains } from '../../../client/domains/domain-queries.ts'
import type { Content, Routes } from '../../../edge/dependencies.ts'
import { createIngress } from '../../../edge/ingress.ts'
import { serveHttp } from '../../../edge/io/server.ts'
import { serve } from '../../../edge/serve-route.ts'
import { Team } from '../../../registry-contract/names/team.ts'
import type { TeamChange } from '../../../registry-contract/names/team-change.ts'
import { countedZones, smallZone } from '../../../resolver/authoritative/testing-counted-zones.ts'
import { nameText } from '../../../resolver/wire/name.ts'
import { accessFor } from '../../../services/access/io/testing-access.ts'
import { queriesApi } from '../../../services/usage/api/queries.ts'
import { openUsageStore, queriesFile } from '../../../services/usage/io/usage-store.ts'
import { queryRoutes } from '../../../services/usage/query-routes.ts'
import { keyOfClaim, QueryUsage } from '../../../services/usage/query-usage.ts'

const people = { ada: '1', publisher: '2', viewer: '3', dnsKey: '4', statisticsKey: '5', stranger: '6' }
type Person = keyof typeof people
const walletOf = (person: Person) => new Wallet(`0x${people[person].repeat(64)}`)
const accountOf = (person: Person): string => walletOf(person).address.toLowerCase()

const reverse = '0/26.2.0.192.in-addr.arpa'
const domains = ['a.test', reverse]
const holder = { network: '1:0xaa', key: 'channel' }
const dayMs = 86_400_000

function foundTeam(): Team {
  const team = new Team()
  const change = (made: TeamChange) =>
    team.apply({ block: 1, kind: 'changed', by: accountOf('ada'), change: made })
  for (const name of ['ada', 'publisher', 'viewer'] as const)
    team.apply({
      block: 0,
      kind: 'joined',
      account: accountOf(name),
      name,
      isEdge: false,
      invitation: undefined,
    })
  change({ kind: 'founded', administrators: [accountOf('ada')] })
  change({ kind: 'domainsAdded', domains })
  change({ kind: 'granted', account: accountOf('publisher'), sites: [], domains: ['a.test'] })
  change({ kind: 'role', account: accountOf('viewer'), role: 'viewer', sites: 'all' })
  change({ kind: 'key', account: accountOf('dnsKey'), name: 'd', sites: 'all', domains: [], scopes: ['dns'] })
  const account = accountOf('statisticsKey')
  change({ kind: 'key', account, name: 's', sites: 'all', domains: [], scopes: ['statistics'] })
  return team
}

const team = foundTeam()
let addresses = 0

async function listen(t: TestContext, routes: Routes) {
  const address = `127.0.0.${++addresses}`
  const meter = createMeter()
  const sites = { find: () => 'unknown' as const }
  const own = { suffixes: ['inxt'] as const, ownHosts: [address], meter, sites, content: {} as Content }
  const ingress = createIngress({ ...own, routes })
  const overChannel: typeof ingress = request => ingress({ ...request, peer: holder.key })
  const server = await serveHttp({ address, port: 0, ingress: overChannel, log: silentLog, meter })
  t.after(() => server.close(0))
  return { address, httpPort: server.port }
}

async function startEdge(t: TestContext, isCounting = true) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-queries-'))
  const clock = { behindMs: 0 }
  const now = () => Date.now() - clock.behindMs
  const open = async () => {
    const store = await openUsageStore({ ...queriesFile, folder, log: silentLog, meter: createMeter(), now })
    return { store, usage: new QueryUsage(store, now) }
  }
  let run = await open()
  t.after(async () => {
    run.store.close()
    await rm(folder, { recursive: true })
  })
  const { ask, counter } = countedZones(domains.map(smallZone))
  const collect = async (owner = accountOf('ada')): Promise<void> => {
    for (const report of counter.take())
      run.usage.add(keyOfClaim({ name: nameText(report.apex).slice(0, -1), owner }), report)
  }
  const routes = queryRoutes({
    store: { readInSteps: (...read) => run.store.readInSteps(...read) },
    collect: isCounting ? collect : undefined,
    access: accessFor(() => undefined),
    registry: { claims: () => team.claims(), labelOf: () => undefined },
    team: () => team,
    privateSuffix: 'inxt',
    now: Date.now,
  })
  const restart = async (): Promise<void> => {
    await collect()
    run.store.close()
    run = await open()
  }
  return { ...(await listen(t, routes)), ask, clock, collect, restart, write: () => run.store.days() }
}

function wayOf(person: Person, ...edges: { address: string; httpPort: number }[]) {
  const wallet = { sign: (text: string) => walletOf(person).signMessage(text) }
  return { wallet, holder, edges: edges.map(({ address, httpPort }) => ({ address, httpPort })) }
}

test('sums the edges and the days, also after a restart, and shows nothing of another claim', async t => {
  const [one, two] = [await startEdge(t), await startEdge(t)]
  one.ask('secret.a.test', 'A', 9)
  await one.collect(accountOf('stranger'))
  one.clock.behindMs = dayMs
  one.ask('www.a.test', 'A', 4)
  await one.restart()
  one.clock.behindMs = 0
  one.ask('vpn.a.test', 'A', 2)
  one.ask(`5.${reverse}`, 'PTR')
  two.ask('VPN.a.test', 'AAAA')
  two.ask('a.test', 'MX', 2)
  two.ask('=1+\\027[2J\\.<b>\\032,\\".-x.a.test')
  const found = await queriesOfDomain(wayOf('ada', one, two), 'a.test', 3)
  assert.deepEqual(
    found.days.map(({ queries, missing }) => [queries, missing]),
    [
      [0, 0],
      [4, 0],
      [6, 6],
    ],
  )
  const pairs = (list: typeof found.types) => list.map(({ value, queries }) => `${value} ${queries}`)
  assert.deepEqual(pairs(found.types), ['A 7', 'MX 2', 'AAAA 1'])
  assert.deepEqual(pairs(found.responseCodes), ['NOERROR 6', 'NXDOMAIN 4'])
  assert.deepEqual(found.names, [{ name: 'www.a.test', queries: 4 }])
  assert.deepEqual(found.missingNames, [
    { name: 'vpn.a.test', types: ['A', 'AAAA'], exists: false, queries: 3 },
    { name: 'a.test', types: ['MX'], exists: true, queries: 2 },
    {
      name: '\\0611\\043\\027\\0912j\\046\\060b\\062\\032\\044\\034.\\045x.a.test',
      types: ['A'],
      exists: false,
      queries: 1,
    },
  ])
  assert.deepEqual((await queriesOfDomains(wayOf('ada', one, two), 1)).domains, [
    { domain: 'a.test', queries: 6, missing: 6 },
    { domain: reverse, queries: 1, missing: 1 },
    { domain: 'inxt', queries: 0, missing: 0 },
  ])
  const { missingNames } = await queriesOfDomain(wayOf('ada', one), reverse, 1)
  assert.deepEqual(missingNames, [{ name: `5.${reverse}`, types: ['PTR'], exists: false, queries: 1 }])
})

test('a long flood stores few names, and a name that is asked now and then leads the list', async t => {
  const edge = await startEdge(t)
  for (let interval = 0; interval < 60; interval++) {
    for (let i = 0; i < 200; i++) edge.ask(`x${interval}-${i}.a.test`)
    if (interval % 12 === 11) edge.ask('vpn.a.test')
    await edge.collect()
    if (interval % 6 === 0) edge.write()
  }
  const { missing, missingNames } = await queriesOfDomain(wayOf('ada', edge), 'a.test', 1)
  assert.equal(missing, 12_005)
  assert.deepEqual(missingNames[0], { name: 'vpn.a.test', types: ['A'], exists: false, queries: 4 })
  assert.equal(missingNames.length, 33)
})

test('members and keys see only their own domains', async t => {
  const edge = await startEdge(t)
  const all = ['inxt', reverse, 'a.test']
  const seen = { viewer: all, statisticsKey: all, publisher: ['a.test'], dnsKey: [], stranger: [] }
  for (const [person, own] of Object.entries<string[]>(seen)) {
    const way = wayOf(person as Person, edge)
    const listed = (await queriesOfDomains(way, 1)).domains.map(({ domain }) => domain)
    assert.deepEqual(listed, own, person)
    for (const domain of all.filter(one => !own.includes(one)))
      await assert.rejects(queriesOfDomain(way, domain, 1), { code: 'access/denied' })
    for (const domain of own) assert.equal((await queriesOfDomain(way, domain, 1)).queries, 0)
  }
  await assert.rejects(
    queriesOfDomain(wayOf('ada', edge), 'www.a.test', 1),
    /is not a domain of this network/,
  )
})

test('names the edges whose figures are missing, and fails if none has any', async t => {
  const lying = serve({ ...queriesApi.ofDomain, caller: 'anybody' }, () => ({
    days: [],
    names: [{ name: '=cmd()', queries: 1 }],
    missingNames: [],
  }))
  const old = await listen(t, {})
  const edges = [await startEdge(t), await startEdge(t, false), await listen(t, lying)]
  const { missingEdges } = await queriesOfDomain(wayOf('ada', ...edges), 'a.test', 1)
  const reasons = [/dns.statistics is off/, /must be an escaped name/]
  assert.equal(missingEdges.length, reasons.length)
  for (const [i, { why }] of missingEdges.entries()) assert.match(why, reasons[i]!)
  await assert.rejects(queriesOfDomains(wayOf('ada', old), 1), /queries is unknown there/)
})
