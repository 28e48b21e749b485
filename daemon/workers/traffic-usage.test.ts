import assert from 'node:assert/strict'
import { get } from 'node:http'
import { type TestContext, test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { forbidden, tooMany } from '../../edge/rules/rule-responses.ts'
import {
  bytesResponse,
  emptyResponse,
  emptyTrace,
  type IngressResponse,
} from '../../edge/semantics/message.ts'
import type { Usage } from '../../services/usage/api/usage.ts'
import { storeTraffic } from '../../services/usage/traffic-usage.ts'
import { testHosts } from './testing-hosts.ts'
import { openTraffic, shareTraffic } from './traffic.ts'

async function* streamed(): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(1000)
  yield new Uint8Array(500)
}

const sized = (status: number, bytes: number): IngressResponse =>
  bytesResponse(status, [['Content-Length', `${bytes}`]], new Uint8Array(bytes))

const pages: Record<string, IngressResponse> = {
  '/small': sized(200, 10),
  '/streamed': {
    status: 200,
    body: streamed(),
    sizeBytes: undefined,
    fields: [['Cache-Status', 'INXT; fwd=miss; detail=peer']],
  },
  '/function': { ...sized(200, 0), source: () => ({ from: 'function' }) },
  '/missing': sized(404, 0),
  '/broken': sized(502, 0),
}

async function counting(t: TestContext) {
  const network = testHosts(t, ['mysite'])
  network.domains.set('example.org', { label: 'mysite', byHost: undefined })
  network.shared.domainsChanged()
  const { table, link } = await network.addThread()
  const reports: (Usage & { formerTenure: string | undefined })[] = []
  const visits: string[] = []
  const paths = new Set<string>()
  const answers: number[] = []
  let reportAnswers = (): void => {}
  const store = storeTraffic({
    usage: {
      add: (report, formerTenure) => void reports.push({ ...report, formerTenure }),
      addVisitor() {},
      onCollect: report => void (reportAnswers = report),
    },
    hashVisitor: () => 0,
    tenureOf: site => network.names.get(site)!.tenure,
    isServed: site => network.names.has(site),
    countries: { add: (site, client) => void visits.push(`${site} ${client}`) },
    details: {
      add(_, { path, missing, worked }) {
        for (const one of [...path.keys(), ...missing.keys(), ...worked.keys()]) paths.add(one)
      },
    },
    onAnswers: (_, requests) => void answers.push(requests),
    onDetails() {},
  })
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const { onResponse } = openTraffic({ link, stack }, 'inxt', table)
  const share = shareTraffic(network.group, store)
  const collect = () => share().then(() => reportAnswers())
  return { network, table, reports, visits, paths, answers, onResponse, collect }
}

test('requests before a sale count for the seller, although they are reported after it', async t => {
  const { network, table, reports, paths, onResponse, collect } = await counting(t)
  await table.pending('mysite')
  onResponse('mysite.inxt', sized(200, 7), 7, '192.0.2.1', '/of-the-seller')
  network.change('mysite', { tenure: 'buyer' })
  await network.group.settled()
  onResponse('mysite.inxt', sized(200, 9), 9, '192.0.2.1', '/of-the-buyer')
  await collect()
  const bytes = reports.filter(({ unit }) => unit === 'bytes').map(one => [one.formerTenure, one.amount])
  assert.deepEqual(bytes, [
    ['first owner', 7],
    [undefined, 9],
  ])
  assert.deepEqual([...paths], ['/of-the-buyer'])
})

test('checks are billed but are no traffic, and a flood that poses as checks is traffic', async t => {
  const { table, reports, paths, answers, onResponse, collect } = await counting(t)
  await table.pending('mysite')
  async function sumsAfter(count: number, method: string) {
    const request = { method, target: '/', fields: [['User-Agent', 'inxt-smoke-test'] as const] }
    for (let i = 0; i < count; i++) onResponse('mysite.inxt', sized(200, 7), 7, '192.0.2.1', '/', request)
    await collect()
    return Object.fromEntries(reports.splice(0).map(({ unit, amount }) => [unit, amount]))
  }
  const billed = { requests: 5, bytes: 35 }
  assert.deepEqual(await sumsAfter(5, 'GET'), { ...billed, checks: 5, 'check-bytes': 35 })
  assert.deepEqual([[...paths], answers], [[], []])
  assert.deepEqual(await sumsAfter(5, 'POST'), { ...billed, 'cache-hits': 5 })
  assert.partialDeepStrictEqual(await sumsAfter(1000, 'GET'), { requests: 1000, bytes: 7000, checks: 50 })
})

test('blocked requests are neither hits nor errors, and do not hide a failing site', async t => {
  const { reports, answers, onResponse, collect } = await counting(t)
  const respond = (response: IngressResponse, trace = {}) =>
    onResponse('mysite.inxt', response, 0, '192.0.2.1', '/', undefined, { ...emptyTrace(), ...trace })
  const bySignIn = { rule: 'auth', origin: 'http://sign-in.example' }
  respond(forbidden(), { rule: 'block' })
  respond(tooMany({ count: 1, periodS: 1 }))
  respond({ ...emptyResponse(401, []), isRelayed: true }, bySignIn)
  respond(emptyResponse(302, []), bySignIn)
  // The origin refuses a visitor whom a rule has admitted.
  respond(emptyResponse(403, [['Cache-Status', 'inxt; fwd=uri-miss']]), bySignIn)
  await collect()
  assert.deepEqual(Object.fromEntries(reports.map(({ unit, amount }) => [unit, amount])), {
    requests: 5,
    blocked: 4,
    errors: 1,
  })
  assert.deepEqual(answers, [1])
})

test('sums stay exact with more hosts and paths than a thread keeps', async t => {
  const { reports, onResponse, collect } = await counting(t)
  for (let i = 0; i < 12_000; i++)
    onResponse(i % 2 ? 'mysite.inxt' : `h${i}.example.org`, pages['/small']!, 10, '192.0.2.1', `/${i}`)
  await collect()
  assert.equal(
    reports.reduce((sum, { unit, amount }) => sum + (unit === 'bytes' ? amount : 0), 0),
    120_000,
  )
})

test('counts requests, sent bytes, cache hits and errors of sites, and nothing else', async t => {
  const { reports, visits, paths, onResponse, collect } = await counting(t)
  const server = await serveHttp({
    address: '127.0.0.1',
    port: 0,
    log: silentLog,
    meter: createMeter(),
    ingress: ({ target }) => pages[target.replace(/\?.*/, '')]!,
    onResponse,
  })
  t.after(() => server.close(0))
  const request = async (host: string, path: string): Promise<void> => {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    get({ host: '127.0.0.1', port: server.port, path, headers: { host } }, response => {
      response.resume().once('end', resolve)
    }).once('error', reject)
    await promise
  }
  for (const host of ['mysite.inxt', 'MYSITE.inxt:8080', 'www.example.org', '127.0.0.1', 'other.inxt', '[x'])
    await request(host, '/small?token=1')
  for (const path of ['/streamed', '/function', '/missing', '/broken']) await request('mysite.inxt', path)
  // The counts follow the last byte of a response. The next one on a connection begins after them.
  await request('mysite.inxt', '/small')
  await collect()
  const sums: Record<string, number> = {}
  for (const { service, site, unit, amount } of reports) {
    assert.deepEqual([service, site], ['traffic', 'mysite'])
    sums[unit] = (sums[unit] ?? 0) + amount
  }
  const { requests, bytes, ...others } = sums
  assert.ok(requests === 7 || requests === 8, `${requests} requests`)
  assert.equal(bytes, 1500 + (requests - 4) * 10)
  assert.deepEqual(new Set(visits), new Set(['mysite 127.0.0.1']))
  assert.deepEqual(paths, new Set(Object.keys(pages)))
  assert.deepEqual(others, {
    'cache-hits': requests - 3,
    functions: 1,
    errors: 2,
    'server-errors': 1,
  })
})
