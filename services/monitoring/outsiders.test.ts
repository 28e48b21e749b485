import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import type { LiveEdge } from '../live-edges.ts'
import { Outsiders } from './outsiders.ts'

const edgesOf = (letters: string) => [...letters].map(peer => ({ peer, address: peer }) as LiveEdge)
const lettersOf = (edges: readonly LiveEdge[]): string =>
  edges
    .map(({ peer }) => peer)
    .sort()
    .join('')

test('an edge that is alone leaves DNS only to edges that name each other', async () => {
  const rows: [name: string, serving: Record<string, string>, answering: string, preferred: string][] = [
    ['its UDP port is closed', { b: 'bc', c: 'bc' }, 'bc', 'bc'],
    ['the others are dead', {}, '', ''],
    ['nobody has gossip', { b: 'b', c: 'c' }, 'bc', ''],
    ['one edge lies', { b: 'bcd', c: 'c' }, 'bc', ''],
  ]
  for (const [name, serving, ...expected] of rows) {
    let [now, requests, members] = [0, 0, 'ad']
    const outsiders = new Outsiders({
      self: 'a',
      members: () => edgesOf(members),
      registered: () => edgesOf('abcd'),
      onChange() {},
      async askServing({ peer }) {
        requests++
        return serving[peer]?.split('')
      },
      now: () => now,
      random: seededRandom(1),
    })
    const pass = async (lacksSite: boolean): Promise<string[]> => {
      for (let i = 0; i < 12; i++, now += 1000) await outsiders.turn(lacksSite)
      return [outsiders.answering(), outsiders.preferred()].map(lettersOf)
    }
    assert.deepEqual([await pass(false), requests], [['', ''], 0], name)
    assert.deepEqual(await pass(true), [expected[0], ''], name)
    members = 'a'
    assert.deepEqual(await pass(false), expected, name)
    members = 'abc'
    assert.equal(outsiders.preferred().length, 0)
  }
})
