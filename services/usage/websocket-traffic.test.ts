import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { address, dial, get } from '../../edge/io/testing-server.ts'
import { TrafficCounter, type TrafficReport } from './traffic-counter.ts'

test('the bytes that a WebSocket sends count for its site and path, once and while it is open', async t => {
  const reports: TrafficReport[] = []
  const ended = Promise.withResolvers<void>()
  const counter = new TrafficCounter({
    payerOf: () => ({ site: 'welcome', tenure: 'first' }),
    epoch: () => 0,
    send: report => reports.push(report),
  })
  async function* twice(incoming: AsyncIterable<Uint8Array>) {
    for await (const part of incoming) yield Buffer.concat([part, part])
  }
  const server = await serveHttp({
    address,
    port: 0,
    log: silentLog,
    meter: createMeter(),
    ingress: () => ({ status: 101, fields: [], body: undefined, sizeBytes: undefined, tunnel: twice }),
    onTunnelBytes: counter.countBytes,
    onResponse(...response) {
      counter.count(...response)
      ended.resolve()
    },
  })
  t.after(() => server.close(0))
  const client = dial(server.port)
  client.write(get('/chat?token=secret', 'Connection: Upgrade', 'Upgrade: websocket'))
  await once(client, 'data')
  client.write('hello')
  await once(client, 'data')
  counter.report(0)
  client.end('bye')
  await ended.promise
  counter.report()
  assert.deepEqual(
    reports.map(({ sums }) => `${sums.requests} ${sums.bytes}`),
    ['0 10', '1 6'],
  )
  assert.deepEqual([...reports[1]!.details!.sent], [['/chat', 16]])
})
