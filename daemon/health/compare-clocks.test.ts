import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClockHistory } from '../../base/io/real-clock-history.ts'
import { noteClock } from './compare-clocks.ts'

test('a jump is confirmed only by an edge with the same date that reports no jump of its own', t => {
  const before = Date.now()
  const now = before + 86_400_000
  t.mock.method(Date, 'now', () => now)
  for (const other of [{ now }, { now, hasSkippedTime: true }, { now: before, hasSkippedTime: false }]) {
    noteClock(other)
    assert.equal(realClockHistory.skipped().length, 1)
  }
  noteClock({ now, hasSkippedTime: false })
  assert.deepEqual(realClockHistory.skipped(), [])
})
