import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import type { Transport } from '../../../resolver/authoritative/read-query.ts'
import { type Isolation, noIsolation } from '../../../services/monitoring/isolation.ts'
import { LateAnswers } from './late-answers.ts'

function open(isolation: Isolation) {
  const timers: { delayMs: number; action: () => void }[] = []
  const view = { isolation, edges: { count: 0 } }
  const late = new LateAnswers(view, {
    after(delayMs, action) {
      timers.push({ delayMs, action })
      return () => {}
    },
  })
  const buffer = new Uint8Array(1)
  const respond = late.wrap(packet => {
    if (packet.length > 0) late.onSite(Buffer.from(packet).toString())
    return buffer.fill(packet.length + view.edges.count)
  })
  const ask = (site: string, transport: Transport = 'udp') =>
    respond(Buffer.from(site), { address: '192.0.2.1', port: 53 }, transport)
  const delayOf = (site: string, transport?: Transport): number =>
    ask(site, transport) instanceof Promise ? timers.at(-1)!.delayMs : 0
  return { ask, delayOf, timers, view }
}

test('an edge that is alone answers late, and later still for a site whose data it lacks', () => {
  const sitesWithoutData = new Set(['shop'])
  const delays = (isolation: Isolation): number[] => {
    const { delayOf } = open(isolation)
    return [delayOf('shop'), delayOf(''), delayOf('blog'), delayOf('shop', 'tcp')]
  }
  assert.deepEqual(delays(noIsolation), [0, 0, 0, 0])
  assert.deepEqual(delays({ isAlone: true, sitesWithoutData }), [2500, 800, 800, 0])
  assert.deepEqual(delays({ isAlone: false, sitesWithoutData }), [2500, 0, 0, 0])
})

test('no answer is lost or mixed up, even in a flood', async () => {
  const { ask, delayOf, timers } = open({ ...noIsolation, isAlone: true })
  const first = ask('blog')
  for (let i = 1; i < 10_000; i++) void ask('')
  assert.equal(delayOf(''), 0)
  timers[0]!.action()
  assert.deepEqual(await first, Uint8Array.of(4))
  assert.equal(delayOf(''), 800)
})

test('an answer is made again if other edges have returned while it waited', async () => {
  const { ask, timers, view } = open({ ...noIsolation, isAlone: true })
  const answers = [ask('blog'), ask('forum')]
  view.edges = { count: 2 }
  for (const { action } of timers) action()
  assert.deepEqual(await Promise.all(answers), [Uint8Array.of(6), Uint8Array.of(7)])
})

test('an answer that is made again is for the first client, although the socket reuses its slot', async () => {
  const view = { isolation: { ...noIsolation, isAlone: true }, edges: {} }
  const respond = new LateAnswers(view, realClock).wrap((packet, { address }) =>
    Buffer.from(`${packet} ${address}`),
  )
  const [packet, client] = [Uint8Array.of(1), { address: '192.0.2.1', port: 53 }]
  const answer = respond(packet, client, 'udp')
  packet[0] = 2
  client.address = '192.0.2.2'
  view.edges = {}
  assert.equal(`${Buffer.from((await answer)!)}`, '1 192.0.2.1')
})
