import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Peer } from '../host.ts'
import { TestNetwork } from '../testing-host.ts'
import { PageNotices } from './page-notices.ts'
import { TestExchange } from './testing-exchange.ts'

/** Of four edges, the site trusts the first three. The fourth believes that it is trusted too. */
async function bench() {
  const network = new TestNetwork()
  const exchange = new TestExchange()
  const registered: Peer[] = []
  const start = async (number: number, startMs = 0) => {
    const host = network.start(number, { peers: { registered: () => registered } })
    registered[number - 1] ??= host.peers.members().at(-1)!
    const sites = { ...host.sites, registeredEdgesOf: () => registered.slice(0, Math.max(3, number)) }
    const notices = await PageNotices.open({ ...host, sites }, exchange.of(host))
    const applied: string[] = []
    host.clock.after(startMs, () =>
      notices.onNotice((site, { kind, keys }) => applied.push(`${site} ${kind} ${keys}`)),
    )
    const tell = (key: string, client = 'a') => notices.tell('shop', { kind: 'removed', keys: [key], client })
    return { tell, applied, peer: host.peers.self, stop: () => host.stack.disposeAsync() }
  }
  return { network, exchange, start, edges: await Array.fromAsync([1, 2, 3, 4], number => start(number)) }
}

test('a notice reaches the other trusted edges, and only they are believed', async () => {
  const { network, edges } = await bench()
  edges[0]!.tell('/a')
  edges[3]!.tell('/forged')
  await network.pass(1000)
  assert.deepEqual(
    edges.map(({ applied }) => applied),
    [[], ['shop removed /a'], ['shop removed /a'], []],
  )
})

test('an edge that was cut off gets each notice once on its return', async () => {
  const { network, exchange, edges } = await bench()
  exchange.cutOff.add(edges[1]!.peer)
  for (let i = 0; i < 500; i++) edges[0]!.tell(`/${i % 250}`)
  await network.pass(60_000)
  assert.deepEqual([edges[1]!.applied.length, new Set(edges[2]!.applied).size], [0, 250])
  exchange.cutOff.clear()
  await network.pass(2000)
  assert.equal(edges[1]!.applied.length, 250)
})

test('a withdrawal waits for an edge through a stop or a crash of its sender, and arrives once', async () => {
  for (const crashes of [false, true]) {
    const { network, exchange, edges, start } = await bench()
    exchange.cutOff.add(edges[1]!.peer)
    edges[0]!.tell('/a')
    await network.pass(crashes ? 6000 : 1000)
    if (!crashes) await edges[0]!.stop()
    await start(1)
    if (crashes) await edges[0]!.stop()
    await network.pass(1000)
    exchange.cutOff.clear()
    await network.pass(10_000)
    await start(1)
    await network.pass(1000)
    assert.deepEqual([edges[1]!.applied, edges[2]!.applied], [['shop removed /a'], ['shop removed /a']])
  }
})

test('an edge that is starting gets its notices once its cache is open', async () => {
  const { network, edges, start } = await bench()
  await edges[1]!.stop()
  const { applied } = await start(2, 3000)
  edges[0]!.tell('/a')
  await network.pass(5000)
  assert.deepEqual(applied, ['shop removed /a'])
})

test('long addresses do not keep a withdrawal from being saved', async () => {
  const { network, exchange, edges, start } = await bench()
  exchange.cutOff.add(edges[1]!.peer)
  for (let i = 0; i < 600; i++) edges[0]!.tell(`/${i}`.padEnd(4000, 'x'))
  edges[0]!.tell('/page', 'b')
  await edges[0]!.stop()
  await start(1)
  exchange.cutOff.clear()
  await network.pass(5000)
  assert(edges[1]!.applied.includes('shop removed /page'))
})

test('a flood of one client leaves room for the notices of others', async () => {
  const { network, edges } = await bench()
  for (let i = 0; i < 20_000; i++) edges[0]!.tell(`/${i}`)
  edges[0]!.tell('/page', 'b')
  await network.pass(10_000)
  assert.deepEqual([edges[1]!.applied.length, edges[1]!.applied.at(-1)], [1001, 'shop removed /page'])
})
