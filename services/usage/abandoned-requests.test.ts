import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { aborted, address, dial, get } from '../../edge/io/testing-server.ts'
import { emptyResponse } from '../../edge/semantics/message.ts'
import { TrafficCounter, type TrafficReport } from './traffic-counter.ts'

for (const [name, waitedMs, wasQueued, failures] of [
  ['at once', 0, false, 0],
  ['after a long wait for its turn', 20_000, true, 0],
  ['after a long wait for the origin', 20_000, false, 1],
] as const)
  test(`a client that leaves ${name} is counted as 499, with ${failures} failures`, async t => {
    const reported = Promise.withResolvers<TrafficReport>()
    const counter = new TrafficCounter({
      payerOf: () => ({ site: 'welcome', tenure: 'first' }),
      epoch: () => 0,
      send: reported.resolve,
    })
    let skippedMs = 0
    const server = await serveHttp({
      address,
      port: 0,
      log: silentLog,
      meter: createMeter(),
      clock: { ...realClock, now: () => realClock.now() + skippedMs },
      async ingress({ signal, trace }) {
        trace!.wasQueued = wasQueued
        skippedMs = waitedMs
        client.resetAndDestroy()
        await aborted(signal)
        return emptyResponse(504, [])
      },
      onResponse(...ended) {
        counter.count(...ended)
        counter.report()
      },
    })
    t.after(() => server.close(0))
    const client = dial(server.port)
    client.write(get('/slow'))
    const { sums, details } = await reported.promise
    assert.deepEqual([...details!.statuses], [[499, 1]])
    assert.deepEqual([sums.errors, sums.serverErrors, sums.hits, sums.failures], [0, 0, 0, failures])
  })
