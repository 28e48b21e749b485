import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createOwnerShares } from './storage-quota.ts'

test('the sites of an owner share a quarter of the space', () => {
  const sites = ['a', 'a schedules', 'b', 'c', 'other']
  const clock = { now: 0 }
  const share = createOwnerShares({
    bytesMax: 1200,
    sites: () => sites,
    now: () => clock.now,
    ownerOf: label => (label.length === 1 ? 'Ann' : undefined),
  })
  assert.deepEqual(['a', 'b schedules', 'other', 'new'].map(share), [100, 100, 300, 300])
  sites.push('d')
  clock.now += 10_000
  assert.equal(share('a'), 75)
})
