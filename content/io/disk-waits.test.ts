import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DiskWaits } from './disk-waits.ts'

/** Returns the share of a minute that was spent in reads of 5 ms, if one is wanted after each `pauseMs`. */
function shareOfWaiting(pauseMs: number, usesDevice: boolean): number {
  let [waitedMs, deviceReads] = [0, 0]
  const waits = new DiskWaits(() => deviceReads)
  for (let now = 0; now < 60_000; now += pauseMs) {
    if (!waits.mayRead(now)) continue
    if (usesDevice) deviceReads++
    waits.add(now, 5)
    now += 5
    waitedMs += 5
  }
  return Math.round((100 * waitedMs) / 60_000) / 100
}

test('a slow disk takes 1 % of the time, and a tenth if the kernel does not count its reads', () => {
  assert.equal(shareOfWaiting(1, true), 0.01)
  assert.equal(shareOfWaiting(1, false), 0.1)
})

test('reads that other threads interrupt now and then cause no pause', () => {
  const waits = new DiskWaits(() => 7)
  for (let now = 0; now < 10_000; now += 50) {
    waits.add(now, 4)
    assert.ok(waits.mayRead(now + 4), `at ${now} ms`)
  }
})
