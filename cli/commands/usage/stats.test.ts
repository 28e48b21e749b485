import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers'
import * as v from 'valibot'
import { isFault } from '../../../base/fault.ts'
import { silentLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { siteStatistics } from '../../../client/usage/site-statistics.ts'
import type { Content, Routes } from '../../../edge/dependencies.ts'
import { createIngress } from '../../../edge/ingress.ts'
import { serveHttp } from '../../../edge/io/server.ts'
import { serve } from '../../../edge/serve-route.ts'
import { createGrantCheck } from '../../../services/access/check-grant.ts'
import { accessFor } from '../../../services/access/io/testing-access.ts'
import type { UsageResponse } from '../../../services/publish/api/publisher.ts'
import { publisherApi } from '../../../services/publish/api/publisher.ts'
import type { Usage } from '../../../services/usage/api/usage.ts'
import { createUsageRoute, type UsageRouteOptions } from '../../../services/usage/usage-route.ts'

const now = Date.UTC(2026, 11, 23, 12)
const owner = Wallet.createRandom()
const stranger = Wallet.createRandom()
const signing = (wallet: typeof owner) => ({ sign: (text: string) => wallet.signMessage(text) })

const sum = (unit: string, amount: number): Usage => ({ service: 'traffic', site: 'mysite', unit, amount })

const usage: UsageRouteOptions['usage'] = {
  readVisitors: () => undefined,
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

test('sums the statistics of all edges for the owner, and names edges that cannot be counted', async t => {
  const address = '127.0.0.1'
  const open = async (routes: Routes) => {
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
  const liars = [null, { usage: 5 }, { usage: [null] }, lie('requests', -1), lie('requests', '7')]
  liars.push(lie('errors', 3), lie('requests', 1, '2027-01-01'), lie('requests', null))
  const edges = await Promise.all([honest, honest, ...liars.map(lying)].map(open))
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
  const { days, services, missingEdges, notes, edges: counted } = await siteStatistics(request)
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
    unclassified: 0,
  }
  assert.deepEqual(days, [
    {
      day: '2026-12-21',
      ...none,
      requests: 10,
      unclassified: 10,
      bytes: 200,
      cacheHits: 2,
      countries: { DE: 6, AT: 2 },
    },
    { day: '2026-12-22', ...none, countries: {} },
    { day: '2026-12-23', ...none, requests: 4, unclassified: 4, bytes: 200, cacheHits: 2, countries: {} },
  ])
  assert.deepEqual(
    counted.map(({ requests }) => requests),
    [7, 7],
  )
  assert.deepEqual(services, [{ service: 'functions', unit: 'cpu-ms', amount: 6 }])
  assert.match(notes[0]!, /^Until 2026-12-23, 127.0.0.1 served 7 requests with release 0.5.0 or earlier/)
  assert.equal(missingEdges.length, liars.length + 1)
  for (const { why } of missingEdges.slice(0, -1)) assert.match(why, /impossible|the response of/)
  const refused = siteStatistics({ ...request, wallet: signing(stranger), edges: edges.slice(0, 1) })
  await assert.rejects(refused, error => isFault(error, 'access/denied'))
})
