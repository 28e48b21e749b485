import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { silentLog } from '../../base/io/log.ts'
import { linkPair } from '../../base/io/threads/testing-link.ts'
import { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import { openThreadMeter, shareMeter } from '../../base/io/threads/thread-meter.ts'
import { createMeter } from '../../base/meter.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { bytesResponse, type Handler, type IngressRequest } from '../../edge/semantics/message.ts'
import { createAdminHandler } from './admin.ts'
import type { Lifecycle } from './edge-phase.ts'

const status = {
  version: '1.2.3',
  chain: { height: 42, healthy: true, behindMs: 1500, endpoints: [] },
  names: 7,
  problems: [{ kind: 'backup', what: '', hint: '', isFailing: false }],
  serving: ['192.0.2.1', '192.0.2.2'],
  content: { blocks: 3, bytes: 300, bytesMax: 1000, holds: ['a'] },
  domains: { served: 1, problems: [] },
  zones: { served: 2, problems: [] },
  certificates: { held: 1, problems: [], letters: [] },
  counts: { 'dns.udp.error': 5, 'http.limited.rate': 2 },
} as unknown as EdgeStatus

test('the admin interface shows health, status, metrics and the log level', async t => {
  const lifecycle: Lifecycle = { phase: 'starting', status: undefined }
  const log = { level: 'info', info: () => {} }
  const server = await serveHttp({
    address: '127.0.0.1',
    port: 0,
    log: silentLog,
    meter: createMeter(),
    ingress: createAdminHandler(lifecycle, log),
  })
  t.after(() => server.close(0))
  const request = async (path: string, options: RequestInit = {}): Promise<[number, string]> => {
    const response = await fetch(`http://127.0.0.1:${server.port}${path}`, options)
    return [response.status, await response.text()]
  }
  assert.deepEqual(await request('/healthz'), [200, 'ok\n'])
  assert.deepEqual(await request('/readyz'), [503, 'starting\n'])
  assert.equal((await request('/status'))[0], 503)
  assert.deepEqual((await request('/metrics'))[1].match(/^inxt_.*/gm), ['inxt_ready 0'])

  lifecycle.phase = 'serving'
  lifecycle.status = () => status
  lifecycle.findVisitorProblem = async () => 'HTTPS fails'
  assert.deepEqual(await request('/readyz'), [200, 'serving\n'])
  assert.deepEqual(await request('/readyz?visitors'), [503, 'HTTPS fails\n'])
  assert.deepEqual(JSON.parse((await request('/status'))[1]), status)
  const [, metrics] = await request('/metrics')
  for (const line of [
    'inxt_ready 1',
    'inxt_build_info{version="1.2.3"} 1',
    'inxt_problem{kind="clock"} 0',
    'inxt_warning{kind="backup"} 1',
    'inxt_chain_block 42',
    'inxt_chain_delay_seconds 1.5',
    'inxt_live_edges 2',
    'inxt_store_bytes 300',
    'inxt_events_total{event="dns.udp.error"} 5',
    'inxt_events_total{event="http.limited.rate"} 2',
  ])
    assert.ok(metrics.split('\n').includes(line), line)
  assert.doesNotMatch(metrics, /^inxt_problem\{.* 1$/m, 'a warning is no sickness')

  assert.deepEqual(await request('/log-level', { method: 'PUT', body: 'debug' }), [200, 'debug\n'])
  assert.equal(log.level, 'debug')
  assert.equal((await request('/log-level', { method: 'PUT', body: 'loud' }))[0], 400)
  assert.deepEqual(await request('/log-level'), [200, 'debug\n'])
  assert.equal((await request('/other'))[0], 404)
  assert.equal((await request('/healthz', { method: 'POST' }))[0], 405)
})

test('requests from web pages are rejected', async () => {
  const handler = createAdminHandler(
    { phase: 'serving', status: undefined },
    { level: 'info', info: () => {} },
  )
  const statusFor = async (...fields: [string, string][]): Promise<number> => {
    const request = { method: 'GET', target: '/healthz', fields } as unknown as Parameters<typeof handler>[0]
    return (await handler(request)).status
  }
  assert.equal(await statusFor(['Host', '127.0.0.1:9480']), 200)
  assert.equal(await statusFor(['Host', '[::1]:9480']), 200)
  assert.equal(await statusFor(['Host', 'localhost:9480']), 200)
  assert.equal(await statusFor(['Host', 'rebound.example:9480']), 403)
  assert.equal(await statusFor(['Host', '127.0.0.1:9480'], ['Origin', 'https://site.example']), 403)
})

test('all other paths are those of the dashboard', async () => {
  const dashboard: Handler = async ({ target }) => bytesResponse(200, [], Buffer.from(`page ${target}`))
  const handler = createAdminHandler(
    { phase: 'serving', status: undefined },
    { level: 'info', info: () => {} },
    dashboard,
  )
  const bodyOf = async (target: string): Promise<string> => {
    const { body } = await handler({ method: 'GET', target, fields: [] } as unknown as IngressRequest)
    return new Response(body as Uint8Array<ArrayBuffer>).text()
  }
  assert.equal(await bodyOf('/'), 'page /')
  assert.equal(await bodyOf('/network?'), 'page /network?')
  assert.equal(await bodyOf('/healthz'), 'ok\n')
})

test('health checks fail while a worker is missing or hangs', async t => {
  const [group, { main, thread }] = [new ThreadGroup(), linkPair(t)]
  const { collect } = shareMeter(group, createMeter())
  const lifecycle: Lifecycle = { phase: 'serving', status: undefined, collect: () => collect(1) }
  const handler = createAdminHandler(lifecycle, silentLog)
  const get = (target: string) => handler({ method: 'GET', target, fields: [] } as unknown as IngressRequest)
  const check = async () => [
    (await get('/healthz')).status,
    (await get('/readyz')).status,
    /^inxt_ready (.*)/m.exec(String((await get('/metrics')).body))?.[1],
  ]
  assert.deepEqual(await check(), [503, 503, '0'])
  group.add(main)
  assert.deepEqual(await check(), [503, 503, '0'])
  openThreadMeter(thread)
  lifecycle.collect = () => collect(60_000)
  assert.deepEqual(await check(), [200, 200, '1'])
})
