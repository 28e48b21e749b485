import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createTimeoutQueue } from './timeout-queue.ts'

test('one timer calls each action at its time, unless it was cancelled', () => {
  let now = 0
  const timers: { readonly at: number; readonly action: () => void }[] = []
  const after = (delayMs: number, action: () => void) => {
    timers.push({ at: now + delayMs, action })
    return () => {}
  }
  const limit = createTimeoutQueue({ now: () => now, after }, 100)
  const called: string[] = []
  const add = (name: string) => limit(() => called.push(name))
  add('first')
  const cancel = add('cancelled')
  now = 40
  add('second')
  cancel()
  assert.equal(timers.length, 1)
  const rows = [
    [100, 'first'],
    [140, 'second'],
  ] as const
  for (const [at, name] of rows) {
    const timer = timers.shift()!
    assert.equal(timer.at, at)
    now = at
    timer.action()
    assert.equal(called.pop(), name)
  }
  assert.deepEqual([timers.length, called.length], [0, 0])
  limit(() => add('retry'))
  assert.equal(timers[0]!.at, 240)
  now = 240
  timers.shift()!.action()
  assert.equal(timers.length, 1, 'an action that starts a timeout adds no second timer')
})
