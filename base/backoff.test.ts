import assert from 'node:assert/strict'
import { test } from 'node:test'
import { backoffDelayMs } from './backoff.ts'

test('the delay doubles up to its maximum, after any number of failures', () => {
  const delays = [0, 1, 2, 3, 5000].map(failures => backoffDelayMs(100, failures, 500))
  assert.deepEqual(delays, [100, 200, 400, 500, 500])
  assert.equal(backoffDelayMs(0, 5000, 500), 0)
})
