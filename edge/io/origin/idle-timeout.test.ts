// The pool of connections against simulated origins, on a virtual clock.

import assert from 'node:assert/strict'
import { type Duplex, duplexPair } from 'node:stream'
import { type TestContext, test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { realClock as mockedClock } from '../../../base/io/clock.ts'
import type { OriginRequest } from '../../proxy/origin-messages.ts'
import { createOrigin } from './origin-client.ts'

const ok = 'HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n'
const roundTripMs = 200
const headMs = 60_000

interface Behaviour {
  readonly closesAfterMs?: number
  /** Pause after which a NAT drops everything, although it answers keep-alive probes. */
  readonly forgetsAfterMs?: number
  /** Whether the edge knows from the start that the origin serves several connections at once. */
  readonly isConcurrent?: boolean
}

function simulate(
  t: TestContext,
  { closesAfterMs = 1e9, forgetsAfterMs = 1e9, isConcurrent = true }: Behaviour,
) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] })
  t.mock.method(performance, 'now', () => Date.now())
  const streams: Duplex[] = []
  const probes: number[] = []
  let receivedCount = 0
  const connect = async (): Promise<Duplex> => {
    await new Promise<void>(resolve => mockedClock.after(roundTripMs, resolve))
    const [near, far] = duplexPair()
    let answeredAt = Date.now()
    let cancelClose = (): void => {}
    far.on('error', () => {}).on('end', () => far.end())
    far.on('data', () => {
      // The request meets a close that is on its way.
      if (Date.now() - answeredAt + roundTripMs >= closesAfterMs) return
      cancelClose()
      if (Date.now() - answeredAt >= forgetsAfterMs) return
      receivedCount++
      answeredAt = Date.now()
      setImmediate(() => far.write(ok))
      cancelClose = mockedClock.after(closesAfterMs, () => far.end())
    })
    streams.push(near)
    return Object.assign(near, { setKeepAlive: (_: boolean, afterMs: number) => probes.push(afterMs) })
  }
  const origin = createOrigin({
    url: 'http://origin',
    connectMs: 5000,
    headMs,
    idleMs: headMs,
    isConcurrent,
    connect,
  })
  t.after(() => origin.close())
  const pause = async (ms: number): Promise<void> => {
    for (let leftMs = ms; leftMs > 0; leftMs -= 100) {
      t.mock.timers.tick(Math.min(100, leftMs))
      await turn()
    }
  }
  /** Resolves to 'kept' or 'new' for the connection that answered, or to the kind of the failure. */
  const after = async (pauseMs: number, method: string, more?: Partial<OriginRequest>): Promise<string> => {
    await pause(pauseMs)
    const before = streams.length
    const { signal } = new AbortController()
    const request = { method, path: '/', fields: [], body: undefined, upgrade: undefined, client: '', signal }
    let result: string | undefined
    void origin.request({ ...request, ...more }).then(outcome => {
      result = 'failure' in outcome ? outcome.failure : streams.length === before ? 'kept' : 'new'
    })
    for (let turns = 0; result === undefined; turns++) {
      if (turns % 4 === 3) t.mock.timers.tick(100)
      await turn()
    }
    return result
  }
  const openCount = (): number => streams.filter(stream => !stream.destroyed).length
  return { after, pause, probes, openCount, receivedCount: () => receivedCount }
}

test('after 20 s, a GET needs no new connection, and a POST only until a longer pause was seen', async t => {
  const { after } = simulate(t, { closesAfterMs: 75_000 })
  const results = [await after(0, 'GET'), await after(20_100, 'GET')]
  for (let i = 0; i < 2; i++) results.push(await after(20_100, 'POST'))
  assert.deepEqual(results, ['new', 'kept', 'new', 'kept'])
})

for (const closesAfterMs of [2000, 5000, 12_000, 15_000, 20_000, 23_500, 75_000]) {
  test(`no POST fails or is repeated if an origin closes connections after ${closesAfterMs} ms`, async t => {
    const { after, receivedCount } = simulate(t, { closesAfterMs })
    const pausesMs = [-100, -400, -300, -200, -100, -1, 0, 100, -1500, -100].map(ms => closesAfterMs + ms)
    for (const pauseMs of [0, ...pausesMs])
      assert.match(await after(pauseMs, 'POST'), /kept|new/, `${pauseMs}`)
    assert.equal(receivedCount(), 1 + pausesMs.length)
  })

  test(`one close after ${closesAfterMs} ms shows how long connections can be used`, async t => {
    const { after } = simulate(t, { closesAfterMs })
    await after(0, 'GET')
    assert.equal(await after(closesAfterMs + 100, 'GET'), 'new')
    assert.equal(await after(closesAfterMs - 1300, 'POST'), 'kept')
    assert.equal(await after(closesAfterMs - 800, 'GET'), 'kept')
    assert.equal(await after(closesAfterMs - 100, 'GET'), 'new')
  })
}

test('POSTs alone find out that an origin keeps connections', async t => {
  const { after, openCount } = simulate(t, { closesAfterMs: 75_000 })
  const results: string[] = []
  for (let i = 0; i < 4; i++) results.push(await after(3000, 'POST'))
  assert.deepEqual([...results, openCount()], ['new', 'new', 'kept', 'kept', 2])
})

test('a connection that its origin never closes stays longer as pauses prove safe', async t => {
  const { after } = simulate(t, {})
  const results: string[] = []
  for (const pauseS of [0, 91, 80, 150, 290, 570, 601]) results.push(await after(1000 * pauseS, 'GET'))
  assert.deepEqual(results, ['new', 'new', 'kept', 'kept', 'kept', 'kept', 'new'])
})

test('only an idle connection has frequent keep-alive probes', async t => {
  const { after, pause, probes } = simulate(t, {})
  await after(0, 'GET')
  await after(100, 'GET')
  assert.deepEqual(probes, [])
  await pause(4100)
  assert.deepEqual(probes, [4000])
  await after(0, 'GET')
  assert.deepEqual(probes, [4000, 60_000])
})

test('a NAT that forgets connections despite probes loses no POST, and one GET', async t => {
  const { after } = simulate(t, { forgetsAfterMs: 30_000 })
  await after(0, 'GET')
  for (const pauseMs of [31_000, 42_000, 42_000]) assert.equal(await after(pauseMs, 'POST'), 'new')
  assert.equal(await after(42_000, 'GET'), 'silent')
  for (const method of ['GET', 'GET', 'POST']) assert.equal(await after(42_000, method), 'new')
  assert.equal(await after(15_000, 'GET'), 'kept')
})

test('a health check neither takes nor leaves a connection', async t => {
  const { after, openCount } = simulate(t, {})
  await after(0, 'GET')
  for (const method of ['HEAD', 'GET']) assert.equal(await after(100, method, { isProbe: true }), 'new')
  assert.deepEqual([openCount(), await after(100, 'GET')], [1, 'kept'])
})

test('behind a relay, one connection stays for 4 s, until the origin has served two at once', async t => {
  const { after, pause, openCount } = simulate(t, { isConcurrent: false })
  await after(0, 'GET')
  assert.deepEqual([await after(2000, 'POST'), openCount()], ['new', 1])
  await pause(4100)
  assert.equal(openCount(), 0)
  await Promise.all([after(0, 'GET'), after(0, 'GET')])
  assert.deepEqual([await after(100, 'GET'), await after(20_100, 'GET')], ['kept', 'kept'])
})
