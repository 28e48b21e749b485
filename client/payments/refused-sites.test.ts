import assert from 'node:assert/strict'
import { test } from 'node:test'
import { needsAttention } from './refused-sites.ts'

test('an edge that the owner may never have chosen raises no alarm while others serve the site', () => {
  const alarms = (isTotal: boolean) =>
    ['cap', 'edge', undefined].map(cause => needsAttention({ cause, isTotal }))
  assert.deepEqual(alarms(false), [true, false, false])
  assert.deepEqual(alarms(true), [true, true, true])
})
