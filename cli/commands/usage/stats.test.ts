import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { type TestContext, test } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import { Wallet } from 'ethers'
import * as v from 'valibot'
import { isFault } from '../../../base/fault.ts'
import { silentLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { siteStatistics } from '../../../client/usage/site-statistics.ts'
import { askForRanking } from '../../../client/usage/traffic-ranking.ts'
import type { Content, Routes } from '../../../edge/dependencies.ts'
import { createIngress } from '../../../edge/ingress.ts'
import { serveHttp } from '../../../edge/io/server.ts'
import { serve } from '../../../edge/serve-route.ts'
import { createGrantCheck } from '../../../services/access/check-grant.ts'
import { accessFor } from '../../../services/access/io/testing-access.ts'
import type { UsageResponse } from '../../../services/publish/api/publisher.ts'
import { publisherApi } from '../../../services/publish/api/publisher.ts'
import type { Usage } from '../../../services/usage/api/usage.ts'
import { openUsageStore } from '../../../services/usage/io/usage-store.ts'
import { createTrafficRoute } from '../../../services/usage/traffic-route.ts'
import { createUsageRoute, type UsageRouteOptions } from '../../../services/usage/usage-route.ts'
import { createTerminal } from '../../terminal.ts'
import { printCountries, printSite } from './stats.ts'

const now = Date.UTC(2026, 11, 23, 12)
const owner = Wallet.createRandom()
const stranger = Wallet.createRandom()
const signing = (wallet: typeof owner) => ({ sign: (text: string) => wallet.signMessage(text) })

const sum = (unit: string, amount: number): Usage => ({ service: 'traffic', site: 'mysite', unit, amount })

const usage: UsageRouteOptions['usage'] = {
  readVisitors: () => undefined,
  *readInSteps() {},
  days: () => ['2026-11-01', '2026-12-21', '2026-12-23'],
  read(day, site) {
    assert.equal(site, 'mysite')
    const cpu: Usage = { service: 'functions', site, unit: 'cpu-ms', amount: 1.5 }
    const from = day === '2026-12-21' ? [sum('requests-AT', 1), sum('requests-DE', 3)] : []
    return [
      sum('requests', day === '2026-12-21' ? 5 : 2),
      sum('bytes', 100),
      sum('cache-hits', 1),
      ...from,
      cpu,
    ]
  },
}

const honest: Routes = createUsageRoute(
  {
    access: accessFor(() => [owner]),
    usage,
    trafficDetails: { days: () => [], read: () => [], *readInSteps() {} },
    now: () => now,
  },
  createGrantCheck(
    {
      access: accessFor(label => (label === 'mysite' ? [owner] : undefined)),
      now: () => now,
    },
    { countSignature() {} },
  ),
)

function lying(answer: unknown): Routes {
  return serve(
    { ...publisherApi.usage, caller: 'anybody', action: undefined, response: v.unknown() },
    () => answer,
  )
}

const lie = (unit: string, amount: unknown, day = '2026-12-23'): UsageResponse =>
  ({ usage: [{ day, service: 'traffic', unit, amount }] }) as UsageResponse

const address = '127.0.0.1'

async function openEdge(t: TestContext, routes: Routes) {
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: [address],
    routes,
    meter: createMeter(),
    sites: { find: () => 'unknown' as const },
    content: {} as Content,
  })
  const server = await serveHttp({ address, port: 0, ingress, log: silentLog, meter: createMeter() })
  t.after(() => server.close(0))
  return { number: 1, address, httpPort: server.port, httpsPort: 0, dnsPort: 0, overlayPort: 0, pid: 0 }
}

test('sums the statistics of all edges for the owner, and names edges that cannot be counted', async t => {
  const liars = [null, { usage: 5 }, { usage: [null] }, lie('requests', -1), lie('requests', '7')]
  liars.push(lie('errors', 3), lie('requests', 1, '2027-01-01'), lie('requests', null))
  for (const wrong of [{ roundTripsMs: { DE: -1 } }, { place: { latitude: 91, longitude: 0 } }])
    liars.push({ usage: [], ...wrong })
  const edges = await Promise.all([honest, honest, ...liars.map(lying)].map(routes => openEdge(t, routes)))
  // Nothing listens on the port of a closed server.
  const gone = await serveHttp({
    address,
    port: 0,
    log: silentLog,
    meter: createMeter(),
    ingress: () => assert.fail('it is closed'),
  })
  await gone.close(0)
  edges.push({ ...edges[0]!, httpPort: gone.port })
  const request = { wallet: signing(owner), edges, name: 'mysite', days: 3, now }
  const { days, services, missingEdges, edges: counted } = await siteStatistics(request)
  const none = {
    requests: 0,
    bytes: 0,
    cacheHits: 0,
    functions: 0,
    blocked: 0,
    errors: 0,
    serverErrors: 0,
    visitors: 0,
    pageViews: 0,
    botViews: 0,
    referrers: [],
  }
  assert.deepEqual(days, [
    {
      day: '2026-12-21',
      ...none,
      requests: 10,
      bytes: 200,
      cacheHits: 2,
      countries: { DE: 6, AT: 2 },
    },
    { day: '2026-12-22', ...none, countries: {} },
    { day: '2026-12-23', ...none, requests: 4, bytes: 200, cacheHits: 2, countries: {} },
  ])
  assert.deepEqual(
    counted.map(({ requests }) => requests),
    [7, 7],
  )
  assert.deepEqual(services, [{ service: 'functions', unit: 'cpu-ms', amount: 6 }])
  assert.equal(missingEdges.length, liars.length + 1)
  for (const { why } of missingEdges.slice(0, -1)) assert.match(why, /impossible|the response of/)
  const refused = siteStatistics({ ...request, wallet: signing(stranger), edges: edges.slice(0, 1) })
  await assert.rejects(refused, error => isFault(error, 'access/denied'))
})

test('the ranking costs one request at each edge, however many sites there are', async t => {
  await using stack = new AsyncDisposableStack()
  const { path: folder } = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-ranking-')))
  const open = async (file: string) =>
    stack.adopt(
      await openUsageStore({ folder, file, log: silentLog, meter: createMeter(), now: () => now }),
      store => store.close(),
    )
  const [usage, trafficDetails] = [await open('usage.sqlite'), await open('traffic.sqlite')]
  const names = Array.from({ length: 300 }, (_, i) => `site${i}`)
  for (const [i, site] of names.entries()) {
    for (const [unit, amount] of Object.entries({ bytes: 10 + i, 'check-bytes': 10, 'edge-bytes': 7 }))
      usage.add({ ...sum(unit, amount), site })
    for (const [unit, amount] of Object.entries({ 'sent /a': 1, 'sent /film': 9, 'slow /search': 4 }))
      trafficDetails.add({ ...sum(unit, amount), site })
  }
  const records = { read: async () => 'statistics', version: async () => '' }
  const access = accessFor(label => (label === 'foreign' ? [stranger] : [owner, stranger]), { records })
  const options = { access, usage, trafficDetails, now: () => now }
  const [path, route] = Object.entries(
    createTrafficRoute(options, createGrantCheck(options, { countSignature() {} })),
  )[0]!
  const holder = { network: access.network, key: 'channel' }
  let requests = 0
  const counting: Routes = {
    [path]: {
      ...route,
      answer(request) {
        requests++
        return route.answer({ ...request, peer: holder.key })
      },
    },
  }
  // The third edge lacks the route.
  const edges = await Promise.all([counting, counting, honest].map(routes => openEdge(t, routes)))
  const request = { wallet: signing(owner), holder, edges, days: 3, now }
  let writes = 0
  trafficDetails.onCollect(() => writes++)
  const { sites, missingEdges } = await askForRanking(request, names)
  assert.ok(writes < 30, `each of the ${writes} writes visits all sites`)
  assert.deepEqual([requests, sites.length, missingEdges.length], [2, 300, 1])
  const edge = { address, bytes: 299, edgeBytes: 7 }
  const last = { name: 'site299', edges: [edge, edge], largestPath: '/film', slowestPath: '/search' }
  assert.deepEqual(sites.at(-1), last)
  const withoutLogs = await askForRanking({ ...request, wallet: signing(stranger) }, ['site299'])
  assert.deepEqual(withoutLogs.sites, [{ ...last, largestPath: undefined, slowestPath: undefined }])
  await assert.rejects(askForRanking(request, ['site1', 'foreign']), error => isFault(error, 'access/denied'))
})

test('advises placement if functions mostly wait for a distant store, until the site has it', async t => {
  const rows = (day: string, amounts: Record<string, number>) =>
    Object.entries(amounts).flatMap(([unit, amount]) => lie(unit, amount, day).usage)
  const waiting = { 'function-ms': 9000, 'distant-store-ms': 8000 }
  const cases = [
    [rows('2026-12-23', waiting), true],
    [rows('2026-12-23', { 'function-ms': 9000 }), false],
    [rows('2026-12-23', { 'function-ms': 9000, 'distant-store-ms': 4000 }), false],
    [rows('2026-12-23', { 'function-ms': 200, 'distant-store-ms': 160 }), false],
    [rows('2026-12-23', { ...waiting, placed: 1 }), false],
    [[...rows('2026-12-21', waiting), ...rows('2026-12-22', { placed: 1 })], false],
    [[...rows('2026-12-22', { placed: 1 }), ...rows('2026-12-23', waiting)], true],
  ] as const
  for (const [usage, isAdvised] of cases) {
    const edges = [await openEdge(t, lying({ usage }))]
    const { notes } = await siteStatistics({ wallet: signing(owner), edges, name: 'mysite', days: 3, now })
    for (const advice of ['"placement"', '"$schema": "inxt:placement"'])
      assert.equal(notes.join().includes(advice), isAdvised, JSON.stringify(usage))
  }
})

test('advises against placement if most calls use no store, until a day without it', async t => {
  const rows = (day: string, amounts: Record<string, number>) =>
    Object.entries({ 'function-ms': 90, ...amounts }).flatMap(
      ([unit, amount]) => lie(unit, amount, day).usage,
    )
  const moved = { placed: 100, moved: 60 }
  const cases = [
    [rows('2026-12-23', moved), true],
    [rows('2026-12-22', { ...moved, 'store-calls': 49 }), true],
    [rows('2026-12-23', { ...moved, 'store-calls': 100 }), false],
    [rows('2026-12-23', { placed: 100 }), false],
    [rows('2026-12-23', { placed: 5, moved: 5 }), false],
    [[...rows('2026-12-22', moved), ...rows('2026-12-23', {})], false],
  ] as const
  for (const [usage, isAdvised] of cases) {
    const edges = [await openEdge(t, lying({ usage }))]
    const { notes } = await siteStatistics({ wallet: signing(owner), edges, name: 'mysite', days: 3, now })
    assert.equal(notes.join().includes('Remove `placement`'), isAdvised, JSON.stringify(usage))
  }
})

test('shows the edges of each country with shares and round trips, also beside an edge of 0.8.0', async t => {
  const rows = (day: string, countries: Record<string, number>) =>
    Object.entries(countries).flatMap(([code, amount]) => lie(`requests-${code}`, amount, day).usage)
  const place = { latitude: 50, longitude: 9 }
  const current = {
    usage: [
      ...rows('2026-11-01', { FR: 7 }),
      ...rows('2026-12-22', { DE: 10 }),
      ...rows('2026-12-23', { DE: 20, JP: 5 }),
    ],
    roundTripsMs: { DE: 0.3, JP: 231.6, FR: 20, BR: 190 },
    place,
  }
  const earlier = { usage: rows('2026-12-23', { DE: 10, JP: 45, AT: 0, '\u001b[': 9 }) }
  const edges = await Promise.all([current, earlier].map(answer => openEdge(t, lying(answer))))
  const found = await siteStatistics({ wallet: signing(owner), edges, name: 'mysite', days: 3, now })
  assert.deepEqual(
    found.edges.map(edge => edge.place),
    [place, undefined],
  )
  assert.deepEqual(found.countries, [
    {
      country: 'JP',
      requests: 50,
      edges: [
        { address, requests: 45, share: 0.9 },
        { address, requests: 5, share: 0.1, roundTripMs: 231.6 },
      ],
    },
    {
      country: 'DE',
      requests: 40,
      edges: [
        { address, requests: 30, share: 0.75, roundTripMs: 0.3 },
        { address, requests: 10, share: 0.25 },
      ],
    },
  ])
  const printed = (countMax: number): string => {
    const stream = new PassThrough({ encoding: 'utf8' })
    printCountries(createTerminal(stream as never), found.countries, countMax)
    return stripVTControlCharacters(stream.read())
  }
  assert.deepEqual(printed(2).split('\n').slice(1, -1), [
    '  country  requests  edge       share  median round trip',
    '  JP       50        127.0.0.1  90 %   not measured',
    '                     127.0.0.1  10 %   232 ms',
    '  DE       40        127.0.0.1  75 %   1 ms',
    '                     127.0.0.1  25 %   not measured',
    '  Round-trip times cover recent weeks and all sites.',
    '  An edge lists a country once it has seen five IP addresses from it in a day.',
  ])
  assert.match(printed(1), /232 ms\n.* --details lists all 2 countries/)
})

test('shows the traffic of a WebSocket that is still open, and so not yet counted as a request', async t => {
  const edges = [await openEdge(t, lying(lie('bytes', 5 * 2 ** 30)))]
  const request = { wallet: signing(owner), name: 'mysite', edges, days: 3, now, details: true }
  const stream = new PassThrough({ encoding: 'utf8' })
  printSite(createTerminal(stream as never), await siteStatistics(request), false)
  assert.match(stripVTControlCharacters(stream.read()), /2026-12-23 +0 +5(\.0)? GiB/)
})
