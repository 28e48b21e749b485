import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Visitors } from './requests-by-edge.ts'

test('recent requests count most, and edges without them are forgotten', () => {
  const visitors = new Visitors()
  for (let i = 0; i < 16; i++) visitors.add('app', 'early', 0)
  for (let i = 0; i < 10; i++) visitors.add('app', 'late', 60_000)
  assert.deepEqual(visitors.of('app', 60_000), { late: 10, early: 4 })
  assert.deepEqual(visitors.of('app', 600_000), {})
  for (let i = 0; i < 20; i++) visitors.add('app', `${i}`, 600_000)
  assert.equal(Object.keys(visitors.of('app', 600_000)).length, 8)
  assert.deepEqual(visitors.of('other', 0), {})
})
