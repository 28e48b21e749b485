import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Peer } from '../host.ts'
import { ann, TestNetwork } from '../testing-host.ts'
import { Purges } from './purges.ts'
import { TestExchange } from './testing-exchange.ts'

function bench() {
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const exchange = new TestExchange()
  const registered: Peer[] = []
  const started = new Set<number>()
  /** The history of purges that each edge has saved. */
  const files = new Map<number, unknown>()
  const disk = { isStuck: false }
  const start = (number: number, owners = network.owners) => {
    const host = network.start(number, {
      owners,
      peers: { nearest: (edges, count) => edges.slice(0, count), registered: () => registered },
    })
    if (!registered.some(({ peer }) => peer === host.peers.self))
      registered.push(host.peers.members().at(-1)!)
    const purges = new Purges(host, exchange.of(host))
    const applied: string[] = []
    purges.onPurge((label, { urls, all }) => applied.push(`${label} ${all ? 'all' : urls}`))
    const verdict = Promise.withResolvers<boolean>()
    purges.resume({
      hasEarlierResponses: started.has(number),
      purges: files.get(number),
      decide: verdict.resolve,
      save: async json => (disk.isStuck ? new Promise(() => {}) : void files.set(number, JSON.parse(json))),
    })
    started.add(number)
    return { purges, applied, verdict: verdict.promise, peer: host.peers.self }
  }
  const edges = [start(1), start(2), start(3)] as const
  /** Lets the time pass that `promise` may need. */
  const awaited = async <T>(promise: T, ms = 4000): Promise<Awaited<T>> => {
    await network.pass(ms)
    return await promise
  }
  return { network, exchange, registered, files, disk, edges, start, awaited }
}

test('every edge removes exactly what is named, once', async () => {
  const { edges, awaited } = bench()
  for (const { purges } of edges) await purges.knowsAll()
  const result = await awaited(edges[0].purges.start('shop', { urls: ['/a'] }))
  assert.deepEqual(result, {
    confirmed: ['192.0.2.1', '192.0.2.2', '192.0.2.3'],
    unconfirmed: [],
  })
  await awaited(edges[1].purges.start('shop', { urls: ['/b'] }))
  for (const { applied, purges } of edges) {
    assert.deepEqual(applied, ['shop /a', 'shop /b'])
    assert.equal(purges.knowsAll(), true, 'a request does not wait')
  }
})

test('an edge that was cut off doubts its cache, and learns of the purge from any edge before it serves', async () => {
  const { network, exchange, edges, awaited } = bench()
  const [first, , away] = edges
  await away.purges.knowsAll()
  exchange.cutOff.add(away.peer)
  assert.deepEqual((await awaited(first.purges.start('shop', { urls: ['/a'] }))).unconfirmed, ['192.0.2.3'])
  assert.equal(await awaited(away.purges.knowsAll(), 2000), false)
  assert.equal(away.purges.hasAll('shop', first.purges.recentOf('shop')), false)
  await network.stop(1)
  exchange.cutOff.clear()
  assert.equal(await away.purges.knowsAll(), true)
  assert.deepEqual(away.applied, ['shop all'])
  assert.equal(away.purges.hasAll('shop', first.purges.recentOf('shop')), true)
})

test('an edge that reaches nobody for long knows that it is cut off, and waits when an edge returns', async () => {
  const { network, exchange, edges, start, awaited } = bench()
  const { purges, peer } = edges[2]
  await purges.knowsAll()
  exchange.cutOff.add(peer)
  await network.pass(15_000)
  assert.equal(purges.knowsAll(), 'cut off')
  start(4)
  const waiting = purges.knowsAll()
  assert.ok(waiting instanceof Promise)
  await awaited(waiting)
})

test('an edge that takes all others for dead is cut off, unless the network has no other', async () => {
  const { network, registered, edges } = bench()
  for (const number of [2, 3]) await network.stop(number)
  assert.equal(edges[0].purges.knowsAll(), 'cut off')
  registered.length = 1
  assert.equal(edges[0].purges.knowsAll(), true)
})

test('a gap between two purges empties the cache of the site', async () => {
  const { exchange, edges, awaited } = bench()
  exchange.cutOff.add(edges[1].peer)
  await awaited(edges[0].purges.start('shop', { urls: ['/a'] }))
  exchange.cutOff.clear()
  await edges[0].purges.start('shop', { urls: ['/b'] })
  assert.deepEqual(edges[1].applied, ['shop all'])
})

test('a purge fails, and does not hang, while the disk is stuck', async () => {
  const { disk, edges, awaited } = bench()
  disk.isStuck = true
  const purging = edges[0].purges.start('shop', { urls: ['/a'] })
  await awaited(assert.rejects(purging, { code: 'state/unwritten' }), 10_000)
  for (const { applied } of edges) assert.deepEqual(applied, ['shop /a'])
})

describe('the saved responses of a restarted edge', () => {
  /** All edges have seen each other, and a purge. Then the third one stops. */
  async function stopped() {
    const parts = bench()
    for (const { purges } of parts.edges) await purges.knowsAll()
    await parts.awaited(parts.edges[0].purges.start('shop', { urls: ['/a'] }))
    await parts.network.stop(3)
    return parts
  }

  test('are kept if it has missed no purge, even while another edge is down', async () => {
    const { network, start, awaited } = await stopped()
    await network.stop(1)
    const { verdict, applied } = start(3)
    assert.deepEqual([await awaited(verdict), applied], [true, []])
  })

  test('are purged when its registry catches up, if it lacked the site at the start', async () => {
    const { network, edges, start, awaited } = await stopped()
    await awaited(edges[0].purges.start('shop', { urls: ['/b'] }))
    const owners = new Map<string, string>()
    const { verdict, applied } = start(3, owners)
    assert.deepEqual([await awaited(verdict), applied], [true, []])
    owners.set('shop', ann)
    network.changed()
    network.changed()
    assert.deepEqual(applied, ['shop all'])
  })

  test('wait for an edge that may have accepted a purge, if all were down', async () => {
    const { network, edges, start, awaited } = await stopped()
    await network.stop(2)
    await awaited(edges[0].purges.start('shop', { urls: ['/b'] }))
    await network.stop(1)
    const [, { verdict, applied }] = [start(2), start(3)]
    await network.pass(20_000)
    assert.equal(await Promise.race([verdict, 'open']), 'open')
    start(1)
    assert.deepEqual([await awaited(verdict), applied], [true, ['shop all']])
  })

  test('are dropped if all were down, and one has lost its history', async () => {
    const { network, files, start, awaited } = await stopped()
    for (const number of [1, 2]) await network.stop(number)
    files.delete(1)
    for (const number of [1, 2]) start(number)
    assert.equal(await awaited(start(3).verdict), false)
  })

  test('are dropped if the other edges were removed meanwhile, and kept from then on', async () => {
    const { network, registered, start, awaited } = await stopped()
    for (const number of [1, 2]) await network.stop(number)
    registered.splice(0, 2)
    assert.equal(await awaited(start(3).verdict), false)
    await network.stop(3)
    assert.equal(await awaited(start(3).verdict), true)
  })
})
