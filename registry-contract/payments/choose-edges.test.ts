import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseEdges, defaultPolicy, withEdges } from './choose-edges.ts'

test('a policy fills free places with edges of other owners and prefixes', () => {
  const places = ['a 192.0.2.1', 'a 198.18.0.1', 'b 192.0.2.2', 'c 198.18.1.1', 'd 198.18.2.1']
  const [kept, ...others] = places.map((place, entry) => {
    const [owner, address] = place.split(' ') as [string, string]
    return { entry, owner, address, prices: { gb: 1n }, score: 1 }
  })
  const chosen = (count: number) =>
    chooseEdges(others, { ...defaultPolicy, count }, [kept!]).map(edge => edge.entry)
  assert.deepEqual([1, 2, 9].map(chosen), [[], [3], [3, 4]])
})

test('new edges share the daily maximum with the usual ones, and no cap rises', () => {
  const rows: [before: number[], added: number[], after: number[]][] = [
    [[], [0, 1], [60, 60]],
    [[60, 60], [2], [40, 40, 40]],
    [[60, 60], [1], [60, 60]],
    [[5, 5], [2], [5, 5, 5]],
    [[60, 30, 30], [3], [60, 20, 20, 20]],
    [[500, 7, 7], [3], [500, 7, 7, 7]],
  ]
  for (const [before, added, after] of rows) {
    const caps = withEdges(new Map(before.map((cap, entry) => [entry, BigInt(cap)])), added, 480n)
    assert.deepEqual([...caps.values()].map(Number), after)
  }
})
