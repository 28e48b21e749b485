import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LiveEdge } from '../live-edges.ts'
import { findIsolation } from './isolation.ts'

/** One letter per edge. This edge is `a`. */
async function find(others: string, heard: string, unreachable: string, replicas: string) {
  let connections = 0
  const { isAlone, sitesWithoutData } = await findIsolation({
    unheard: [...others].flatMap(peer => (heard.includes(peer) ? [] : ({ peer } as LiveEdge))),
    heardCount: heard.length,
    stores: () => ['shop', 'blog'].map(label => ({ label, members: [...replicas] })),
    isStatic: label => label === 'blog',
    async isUnreachable({ peer }) {
      connections++
      return unreachable.includes(peer)
    },
  })
  return { text: [...(isAlone ? ['alone'] : []), ...sitesWithoutData].join(' '), connections }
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
    ['two of five machines have died with the store', 'bcde', 'bc', 'de', 'ade', ''],
    ['most registered edges are gone', 'bcdefg', 'b', 'cdefg', 'abc', ''],
  ]
  for (const [name, others, heard, unreachable, shop, expected] of rows)
    assert.equal((await find(others, heard, unreachable, shop)).text, expected, name)
})

test('no connection is opened in a healthy network, by an only edge, or for one dead edge', async () => {
  for (const [others, heard] of [
    ['bc', 'bc'],
    ['', ''],
    ['bc', 'b'],
  ] as const)
    assert.deepEqual(await find(others, heard, others, `a${others}`), { text: '', connections: 0 })
})
