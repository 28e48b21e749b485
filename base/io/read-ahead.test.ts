import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { readAhead } from './read-ahead.ts'

test('a read starts at once, and is repeated if it is too old or the clock was set back', async t => {
  const clock = t.mock.method(Date, 'now', () => 1000)
  let reads = 0
  const result = readAhead(async () => ++reads, 300)
  const resultAt = (now: number): Promise<number> => {
    clock.mock.mockImplementation(() => now)
    return result()
  }
  assert.equal(reads, 1)
  assert.equal(await resultAt(1299), 1)
  assert.equal(await resultAt(1300), 2)
  assert.equal(await resultAt(700), 3)
})

test('a failed read throws only when its result is needed', async () => {
  const result = readAhead(() => Promise.reject(new Error('no answer')))
  // An unhandled rejection would fail the test here.
  await setImmediate()
  await assert.rejects(result(), /no answer/)
})
