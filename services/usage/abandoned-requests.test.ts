import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { aborted, address, dial, get } from '../../edge/io/testing-server.ts'
import { emptyResponse } from '../../edge/semantics/message.ts'
import { TrafficCounter, type TrafficReport } from './traffic-counter.ts'

const page = get('/cart', 'Sec-Fetch-Dest: document')

for (const [name, request, waitedMs, wasQueued, status] of [
  ['a page at once', page, 0, false, 499],
  ['a page after a long wait for its turn', page, 20_000, true, 499],
  ['a long poll', get('/poll', 'Sec-Fetch-Dest: empty'), 20_000, false, 499],
  ['a long poll of a program', get('/?since=1'), 20_000, false, 499],
  ['its own upload', `${get('/', 'Content-Length: 9')}half`, 20_000, false, 499],
  ['a page after a long wait for the origin', page, 20_000, false, 504],
  ['the start page after a long wait for the origin', get('/'), 20_000, false, 504],
] as const)
  test(`a client that leaves ${name} is a ${status} in the log, the statistics and the state`, async t => {
    const logged = Promise.withResolvers<number>()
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
      requestLog: { keyOf: () => 'welcome', add: (_, ended) => logged.resolve(ended.status) },
      onResponse(...ended) {
        counter.count(...ended)
        counter.report()
      },
    })
    t.after(() => server.close(0))
    const client = dial(server.port)
    client.write(request)
    const { sums, details } = await reported.promise
    assert.deepEqual([await logged.promise, ...details!.statuses], [status, [status, 1]])
    const errors = status === 504 ? 1 : 0
    assert.deepEqual([sums.errors, sums.serverErrors, sums.failures, sums.hits], [errors, errors, errors, 0])
    assert.equal(details!.symptoms.lastStartFailure, request === get('/') ? 'timeout' : undefined)
  })
