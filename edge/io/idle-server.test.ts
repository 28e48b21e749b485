import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { test } from 'node:test'
import { type Clock, realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { createTestIngress } from '../transcripts/testing-sites.ts'
import { serveHttp } from './server.ts'
import { address, get } from './testing-server.ts'

test('time limits are checked only while there are connections', {
  timeout: 120_000,
}, async context => {
  const armed = new Set<object>()
  let changed = Promise.withResolvers<void>()
  const clock: Clock = {
    now: realClock.now,
    after(delayMs, action) {
      const one = {}
      armed.add(one)
      const leave = (): void => {
        armed.delete(one)
        changed.resolve()
        changed = Promise.withResolvers()
      }
      const cancel = realClock.after(delayMs, () => {
        action()
        leave()
      })
      return () => {
        cancel()
        leave()
      }
    },
  }
  const parts = {
    address,
    port: 0,
    clock,
    log: silentLog,
    meter: createMeter(),
    ingress: createTestIngress(),
  }
  const server = await serveHttp({ ...parts, limits: { keepAliveMs: 100 } })
  context.after(() => server.close(0))
  assert.equal(armed.size, 0)
  // Twice: what stopped has to begin again.
  for (let round = 0; round < 2; round++) {
    const socket = connect({ port: server.port, host: address, allowHalfOpen: true })
    socket.resume().write(get('/'))
    // Nobody else closes an idle connection.
    await once(socket, 'end')
    assert.ok(armed.size > 0)
    socket.end()
    while (armed.size > 0) await changed.promise
  }
})

test('an idle connection stays for 75 s, but a crowded server closes the idlest after 15 s', {
  timeout: 30_000,
}, async context => {
  let skippedMs = 0
  const clock: Clock = {
    now: () => realClock.now() + skippedMs,
    after: (_, action) => realClock.after(5, action),
  }
  const parts = {
    address,
    port: 0,
    clock,
    log: silentLog,
    meter: createMeter(),
    ingress: createTestIngress(),
  }
  const server = await serveHttp({ ...parts, limits: { connectionsCrowded: 2 } })
  context.after(() => server.close(0))
  /** Lets the server check its connections first, because only then does it notice that one is idle. */
  const skip = async (ms: number): Promise<void> => {
    await new Promise<void>(resolve => clock.after(0, resolve))
    skippedMs += ms
  }
  const visit = async (socket = connect({ port: server.port, host: address })) => {
    socket.write(get('/').replace('GET', 'HEAD'))
    await once(socket, 'data')
    await skip(1000)
    return socket
  }
  const [first, second, third] = [await visit(), await visit(), await visit()]
  await visit(first)
  await skip(20_000)
  await once(second, 'close')
  await skip(45_000)
  await skip(0)
  await visit(first)
  await visit(third)
  await skip(75_000)
  await Promise.all([once(first, 'close'), once(third, 'close')])
})
