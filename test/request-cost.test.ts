// Counts the calls of our functions for one warm request, from the socket to the statistics. Unlike a time, a count is
// nearly the same on every machine. Before you raise a limit, make the new work apply only to the sites that use it.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type IncomingHttpHeaders } from 'node:http2'
import { Session } from 'node:inspector/promises'
import { type TestContext, test } from 'node:test'
import { utf8 } from '../base/bytes.ts'
import { silentLog } from '../base/io/log.ts'
import { createTestCertificate } from '../base/io/testing-certificate.ts'
import { createMeter } from '../base/meter.ts'
import type { Content } from '../edge/dependencies.ts'
import { serveHttp } from '../edge/io/server.ts'
import { startEdge, startOrigin } from '../edge/io/testing-proxy.ts'
import { describeRequest } from '../services/request-log/describe-request.ts'
import { RequestSampler } from '../services/request-log/request-sampler.ts'
import { TrafficCounter } from '../services/usage/traffic-counter.ts'

// Test inputs: none
const ownSource = new URL('../', import.meta.url).href
const batchSize = 50

const browserFields = {
  ':authority': 'shop.example',
  'user-agent': 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0',
  accept: '*/*',
  'accept-language': 'en-GB,en;q=0.5',
  'accept-encoding': 'gzip, deflate, br, zstd',
  referer: 'https://shop.example/',
  'sec-fetch-dest': 'image',
  'sec-fetch-mode': 'no-cors',
  'sec-fetch-site': 'same-origin',
}

function contentWith(files: Readonly<Record<string, string>>): Content {
  const bytes = new Map(Object.entries(files).map(([path, text]) => [path, utf8(text)]))
  return {
    resolve: async (_root, path) =>
      bytes.has(path) ? { kind: 'file', cid: path, sizeBytes: bytes.get(path)!.length } : { kind: 'missing' },
    async *read(_root, cid, { start, end }) {
      yield bytes.get(cid)!.subarray(start, end)
    },
    inMemory: cid => bytes.get(cid),
    block: async () => undefined,
  }
}

/** Returns a function that requests a path over HTTP/2 and TLS, from a site with one file and an origin. */
async function startSite(t: TestContext): Promise<(path: string) => Promise<IncomingHttpHeaders>> {
  const origin = await startOrigin(t, ({ url }, response) => {
    response.setHeader('Cache-Control', url!.startsWith('/api/') ? 'no-store' : 'max-age=3600')
    response.setHeader('Content-Type', 'application/json').end('{}')
  })
  const content = contentWith({ 'photo.jpg': 'picture', _redirects: `/* ${origin.url}/:splat 200` })
  const { ingress } = await startEdge(t, { ingress: { content } })
  const payer = { site: 'shop', tenure: 'shop' }
  const traffic = new TrafficCounter({ payerOf: () => payer, epoch: () => 0, send() {} })
  const sampler = new RequestSampler({
    describe: ended => describeRequest(ended, performance.now(), Date.now()),
    random: () => 0.5,
    send() {},
  })
  const certificate = createTestCertificate('shop.example')
  const server = await serveHttp({
    ...{ address: '127.0.0.1', port: 0, ingress, log: silentLog, meter: createMeter() },
    limits: { requestsPerClientPerS: 1_000_000 },
    secure: { certificates: { find: () => certificate } },
    onResponse: traffic.count,
    requestLog: { keyOf: () => 'shop', add: (key, ended) => sampler.add(key, ended) },
  })
  const client = connect(`https://127.0.0.1:${server.port}`, {
    servername: 'shop.example',
    ca: certificate.chain,
  })
  t.after(async () => {
    client.destroy()
    await server.close(0)
  })
  return async path => {
    const stream = client.request({ ...browserFields, ':path': path })
    const [[head]] = await Promise.all([once(stream, 'response'), once(stream.resume(), 'end')])
    return head
  }
}

/** Timers add calls now and then, so the cheapest batch counts. */
async function callsOf(request: (number: number) => Promise<void>): Promise<number> {
  const session = new Session()
  session.connect()
  try {
    await session.post('Profiler.enable')
    await session.post('Profiler.startPreciseCoverage', { callCount: true })
    const batches: number[] = []
    for (let number = 0; batches.length < 6;) {
      do await request(number++)
      while (number % batchSize !== 0)
      const { result } = await session.post('Profiler.takePreciseCoverage')
      const ours = result.filter(
        ({ url }) =>
          url.startsWith(ownSource) && !/node_modules|\.test\.ts$/.test(url.slice(ownSource.length)),
      )
      batches.push(
        ours.flatMap(({ functions }) => functions).reduce((sum, { ranges }) => sum + ranges[0]!.count, 0),
      )
    }
    return Math.round(Math.min(...batches) / batchSize)
  } finally {
    await session.post('Profiler.stopPreciseCoverage')
    session.disconnect()
  }
}

const kinds = [
  { name: 'a file', pathOf: () => '/photo.jpg', status: /^INXT; hit/, callsMax: 570 },
  { name: 'a cache hit', pathOf: () => '/media/list', status: /^inxt; hit/, callsMax: 860 },
  {
    name: 'an origin',
    pathOf: (n: number) => `/api/items/${n}`,
    status: /^inxt; fwd=uri-miss/,
    callsMax: 2170,
  },
]

for (const { name, pathOf, status, callsMax } of kinds)
  test(`a request for ${name} takes at most ${callsMax} calls`, async t => {
    const get = await startSite(t)
    await get(pathOf(-1))
    const calls = await callsOf(async number => {
      const head = await get(pathOf(number))
      assert.equal(head[':status'], 200)
      assert.match(`${head['cache-status']}`, status)
    })
    assert.ok(calls <= callsMax, `${calls} calls`)
    assert.ok(calls > 0.8 * callsMax, `only ${calls} calls: lower the limit`)
  })
