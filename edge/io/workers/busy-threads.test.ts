import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createBusyCheck } from './busy-threads.ts'

function fakeThread() {
  const times = { active: 0, idle: 0, utilization: 0 }
  return {
    performance: { eventLoopUtilization: () => ({ ...times }) },
    work(activeMs: number): void {
      times.active += activeMs
      times.idle += 1000 - activeMs
    },
  }
}

test('threads are busy when each has worked for more than half of the last interval, except its first', () => {
  const areBusy = createBusyCheck()
  const threads = [fakeThread(), fakeThread()]
  const after = (...activeMs: number[]): boolean => {
    for (const [at, ms] of activeMs.entries()) threads[at]!.work(ms)
    return areBusy(threads.slice(0, activeMs.length))
  }
  assert.deepEqual([after(1000), after(0), after(400), after(600)], [false, false, false, true])
  // Connections stay with their thread, so a third one would not relieve the first.
  assert.deepEqual([after(1000, 1000), after(1000, 100), after(600, 600)], [false, false, true])
})
