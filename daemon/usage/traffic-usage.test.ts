import assert from 'node:assert/strict'
import { get } from 'node:http'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import type { Usage } from '../../base/usage.ts'
import type { Sites } from '../../edge/dependencies.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { bytesResponse, type IngressResponse } from '../../edge/semantics/message.ts'
import { countTraffic, siteOfHost } from './traffic-usage.ts'

const sites: Sites = {
  find: label => (label === 'mysite' ? { root: 'root', sequence: 1 } : 'unknown'),
  labelOfDomain: host => (host === 'www.example.org' ? 'mysite' : undefined),
}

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

test('counts requests, sent bytes, cache hits and errors of sites, and nothing else', async t => {
  let collect = (): void => {}
  const reports: Usage[] = []
  const visits: string[] = []
  const paths = new Set<string>()
  const usage = {
    add: (report: Usage) => void reports.push(report),
    onCollect(report: () => void) {
      collect = report
    },
  }
  const server = await serveHttp({
    address: '127.0.0.1',
    port: 0,
    log: silentLog,
    meter: createMeter(),
    ingress: ({ target }) => pages[target.replace(/\?.*/, '')]!,
    onResponse: countTraffic(
      usage,
      host => siteOfHost(host, 'inxt', sites),
      {
        add: (site, client) => void visits.push(`${site} ${client}`),
      },
      { add: (_site, _response, path) => void paths.add(path) },
    ),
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
  collect()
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
  assert.deepEqual(others, { 'cache-hits': requests - 3, functions: 1, errors: 2, 'server-errors': 1 })
})
