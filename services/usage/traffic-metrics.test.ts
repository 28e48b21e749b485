import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { address, dial, get } from '../../edge/io/testing-server.ts'
import { emptyResponse } from '../../edge/semantics/message.ts'
import { noSums, TrafficCounter } from './traffic-counter.ts'
import { TrafficMetrics } from './traffic-metrics.ts'

test('the histogram has the time until each response', async t => {
  const metrics = new TrafficMetrics()
  const counter = new TrafficCounter({
    payerOf: () => ({ site: 'shop', tenure: 'first' }),
    epoch: () => 0,
    send: report => metrics.add(report),
  })
  const ended = Promise.withResolvers<void>()
  let now = 0
  const server = await serveHttp({
    address,
    port: 0,
    log: silentLog,
    meter: createMeter(),
    clock: { ...realClock, now: () => now },
    ingress({ target }) {
      if (target === '/0') return emptyResponse(200, [])
      now += Number(target.slice(1))
      return Promise.resolve(emptyResponse(target === '/100' ? 200 : 504, []))
    },
    onResponse(host, response, ...more) {
      counter.count(host, response, ...more)
      counter.report()
      if (response.status === 504) ended.resolve()
    },
  })
  t.after(() => server.close(0))
  dial(server.port).write(['/0', '/100', '/12000'].map(path => get(path)).join(''))
  await ended.promise
  const lines = metrics.text().split('\n')
  for (const line of [
    'inxt_site_latency_seconds_bucket{site="shop",le="0.001"} 1',
    'inxt_site_latency_seconds_bucket{site="shop",le="0.05"} 1',
    'inxt_site_latency_seconds_bucket{site="shop",le="0.1"} 2',
    'inxt_site_latency_seconds_bucket{site="shop",le="10"} 2',
    'inxt_site_latency_seconds_bucket{site="shop",le="+Inf"} 3',
    'inxt_site_server_errors_total{site="shop"} 1',
    'inxt_http_latency_seconds_sum 12.1',
    'inxt_http_latency_seconds_count 3',
  ])
    assert.ok(lines.includes(line), line)
})

test('only the busiest sites have labels, and the totals count all', () => {
  const metrics = new TrafficMetrics()
  for (let i = 0; i < 20_000; i++) metrics.add({ site: `quiet${i}`, sums: { ...noSums(), requests: 1 } })
  metrics.add({ site: 'busy', sums: { ...noSums(), requests: 7 } })
  const text = metrics.text()
  assert.equal(text.match(/^inxt_site_/gm)!.length, 1800)
  assert.match(text, /^inxt_site_requests_total\{site="busy"\} 7$/m)
  assert.match(text, /^inxt_http_requests_total 20007$/m)
})
