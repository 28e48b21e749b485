import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportFull, wasFull } from './full-origins.ts'

test('an origin counts as full for long only after repeated reports', () => {
  const id = 'http://origin.example'
  let now = 0
  /** Several edges report the same event. */
  const secondsAfterReports = (): number => {
    const beganAt = now
    for (const delayMs of [0, 100, 200]) reportFull({ id }, now + delayMs)
    while (wasFull(id, now)) now += 1000
    return (now - beganAt) / 1000
  }
  assert.deepEqual(Array.from({ length: 5 }, secondsAfterReports), [10, 40, 160, 300, 300])
  now += 300_000
  assert.equal(secondsAfterReports(), 10)
})
