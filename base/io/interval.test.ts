import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { startInterval, untilTickMs } from './interval.ts'

/** Timers that are set, fired by hand. */
function handClock(): { timers: Set<() => void>; after: (ms: number, action: () => void) => () => void } {
  const timers = new Set<() => void>()
  return {
    timers,
    after(_ms, action) {
      timers.add(action)
      return () => timers.delete(action)
    },
  }
}

test('it continues after an error, waits for each run, and starts none after the end', async () => {
  const clock = handClock()
  const { timers } = clock
  const errors: unknown[] = []
  const acts: PromiseWithResolvers<void>[] = []
  const act = (): Promise<void> => {
    acts.push(Promise.withResolvers<void>())
    return acts.at(-1)!.promise
  }
  const fire = (): void => {
    const [timer] = timers
    timers.delete(timer!)
    timer!()
  }
  const end = startInterval(1000, act, error => errors.push(error), clock)
  assert.deepEqual([acts.length, timers.size], [0, 1])
  fire()
  assert.deepEqual([acts.length, timers.size], [1, 0])
  acts[0]!.reject('wrong')
  await setImmediate()
  assert.deepEqual([errors, timers.size], [['wrong'], 1])
  fire()
  end()
  acts[1]!.resolve()
  await setImmediate()
  assert.deepEqual([acts.length, timers.size], [2, 0])
  const other = startInterval(1000, act, () => {}, clock)
  other()
  assert.equal(timers.size, 0)
})

test('short pauses end at common ticks, and keep their length from the second one on', () => {
  for (const pauseMs of [250, 500, 1000, 3000, 10_000])
    for (const now of [0, 3, 124, 499, 500, 999]) {
      const firstMs = untilTickMs(pauseMs, now)
      const tickMs = Math.min(pauseMs, 1000)
      assert.equal((now + firstMs) % tickMs, 0)
      assert.ok(Math.abs(firstMs - pauseMs) <= tickMs / 2)
      for (const lateMs of [-1, 0, 20])
        assert.equal(lateMs + untilTickMs(pauseMs, now + firstMs + lateMs), pauseMs)
    }
  for (const pauseMs of [0, 200, 1234, 60_000]) assert.equal(untilTickMs(pauseMs, 777), pauseMs)
})
