import assert from 'node:assert/strict'
import { test } from 'node:test'
import { evictionsFor, NameCounts, type Usage } from './owner-limits.ts'

const held = (...sizes: [owner: string, size: number][]): Usage[] =>
  sizes.map(([owner, size]) => ({ owner, size }))
const evicted = (items: readonly Usage[], owner: string, size: number): string | undefined =>
  evictionsFor(items, { owner, size }, 10)
    ?.map(({ owner, size }) => `${owner}${size}`)
    .join(' ')

test('the owner who uses most gives way, beginning with the largest item', () => {
  const rows: [items: readonly Usage[], owner: string, size: number, result: string | undefined][] = [
    [[], 'a', 10, ''],
    [[], 'a', 11, undefined],
    [held(['a', 4], ['a', 5]), 'b', 1, ''],
    [held(['a', 4], ['a', 5]), 'b', 2, 'a5'],
    [held(['a', 4], ['a', 6]), 'b', 5, 'a6'],
    [held(['a', 3], ['a', 3], ['b', 4]), 'c', 1, 'a3'],
    // An owner never displaces one who uses less or the same.
    [held(['a', 5], ['b', 5]), 'c', 5, undefined],
    [held(['a', 9]), 'a', 2, undefined],
    [held(['a', 8], ['b', 2]), 'a', 1, undefined],
  ]
  for (const [items, owner, size, result] of rows)
    assert.equal(evicted(items, owner, size), result, JSON.stringify([items, owner, size]))
})

test('at the limit of names, only an owner with at least two more names loses one', () => {
  const counts = new NameCounts(['a', 'a', 'a', 'b'])
  assert.deepEqual(
    [counts.displacedBy('b'), counts.displacedBy('c'), counts.displacedBy('a')],
    ['a', 'a', undefined],
  )
  counts.add('a', -1)
  counts.add('b', 1)
  assert.deepEqual([counts.displacedBy('b'), counts.displacedBy('c')], [undefined, 'a'])
  counts.add('a', -1)
  assert.equal(counts.displacedBy('c'), 'b')
})
