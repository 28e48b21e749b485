import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import type { LiveEdge } from '../live-edges.ts'
import { IsolationCheck } from './isolation.ts'

/** One letter per edge. This edge is `a`. */
function open(world: {
  others: string
  heard: string
  unreachable: string
  stores?: Record<string, string>
}) {
  const counts = { connections: 0, changes: 0 }
  let now = 0
  const edges = new IsolationCheck({
    others: () => [...world.others].map(peer => ({ peer }) as LiveEdge),
    heard: () => new Set(world.heard),
    stores: () => Object.entries(world.stores ?? {}).map(([label, all]) => ({ label, members: [...all] })),
    isStatic: label => label === 'blog',
    async isUnreachable({ peer }) {
      counts.connections++
      return world.unreachable.includes(peer)
    },
    onChange: () => void counts.changes++,
    now: () => now,
    random: seededRandom(1),
  })
  const pass = async (seconds: number): Promise<string> => {
    for (let i = 0; i < seconds; i++, now += 1000) await Promise.resolve(edges.turn())
    const { isAlone, sitesWithoutData } = edges.isolation()
    return [...(isAlone ? ['alone'] : []), ...sitesWithoutData].join(' ')
  }
  return { pass, counts }
}

test('an edge gives way only to unreachable edges that could do better', async () => {
  const rows: [
    name: string,
    others: string,
    heard: string,
    unreachable: string,
    store: string,
    is: string,
  ][] = [
    ['cut off', 'bc', '', 'bc', 'abc', 'alone shop'],
    ['the other processes have ended', 'bc', '', '', 'abc', ''],
    ['one process has ended, and one machine is unreachable', 'bc', '', 'c', 'abc', ''],
    ['two edges', 'b', '', 'b', 'ab', ''],
    ['two and two, without the store', 'bcd', 'b', 'cd', 'acd', 'shop'],
    ['two and two, with the store', 'bcd', 'b', 'cd', 'abc', ''],
    ['alone, with the only replica', 'bc', '', 'bc', 'a', 'alone'],
    ['most registered edges are gone', 'bcdefg', 'b', 'cdefg', 'abc', ''],
  ]
  for (const [name, others, heard, unreachable, shop, expected] of rows)
    assert.equal(
      await open({ others, heard, unreachable, stores: { shop, blog: shop } }).pass(2),
      expected,
      name,
    )
})

test('no connection is opened in a healthy network, by an only edge, or for one dead edge', async () => {
  for (const [others, heard] of [
    ['bc', 'bc'],
    ['', ''],
    ['bc', 'b'],
  ] as const) {
    const { pass, counts } = open({ others, heard, unreachable: others, stores: { shop: `a${others}` } })
    assert.deepEqual([await pass(20), counts], ['', { connections: 0, changes: 0 }])
  }
})

test('the isolation ends with the first gossip or refusal, and needs new evidence afterwards', async () => {
  const world = { others: 'bc', heard: '', unreachable: 'bc', stores: { shop: 'abc' } }
  const { pass, counts } = open(world)
  assert.deepEqual([await pass(10), counts], ['alone shop', { connections: 4, changes: 1 }])
  world.heard = 'b'
  assert.equal(await pass(1), '')
  world.heard = ''
  assert.deepEqual([await pass(1), await pass(1)], ['', 'alone shop'])
  world.unreachable = 'b'
  assert.equal(await pass(6), '')
})
