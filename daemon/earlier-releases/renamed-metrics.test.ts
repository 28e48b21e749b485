import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withOldNames } from './renamed-metrics.ts'

test('a renamed counter stands under both names', () => {
  const counts = { 'blocks.served': 3, 'replication.failed.store/full': 2, 'http.requests': 1 }
  assert.deepEqual(withOldNames(counts), {
    ...counts,
    'blocks.given': 3,
    'steward.failed.store/full': 2,
  })
})
