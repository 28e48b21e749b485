import assert from 'node:assert/strict'
import { after, beforeEach, test } from 'node:test'
import { realClockHistory } from '../../../base/io/real-clock-history.ts'
import { noteClock } from './compare-clocks.ts'

const startAfter = (ms: number) =>
  realClockHistory.restore({ version: 1, date: Date.now() - ms, runningMs: 0, jumps: [] })

// The other test files of this process share the history.
beforeEach(() => startAfter(0))
after(() => startAfter(0))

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

test('after a long downtime, a clock confirms no jump until a steady one agrees with it', () => {
  startAfter(300_000)
  assert.ok(realClockHistory.isSteady())
  startAfter(86_400_000)
  noteClock({ now: Date.now(), hasSkippedTime: true })
  assert.deepEqual([realClockHistory.isSteady(), realClockHistory.skipped()], [false, []])
  noteClock({ now: Date.now(), hasSkippedTime: false })
  assert.ok(realClockHistory.isSteady())
})
