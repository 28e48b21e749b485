import assert from 'node:assert/strict'
import { test } from 'node:test'
import { poll, retry } from './poll.ts'

function createTime() {
  const pauses: number[] = []
  const now = (): number => pauses.reduce((sum, one) => sum + one, 0)
  return { pauses, now, pause: async (delayMs: number) => void pauses.push(delayMs) }
}

test('the first result ends the wait, also one that is zero', async () => {
  const time = createTime()
  const results = [undefined, false, 0, 1] as const
  assert.equal(await poll({ withinMs: 100, pauseMs: 10, time }, () => results[time.pauses.length]), 0)
  assert.deepEqual(time.pauses, [10, 10])
})

test('pauses grow up to their limit, and the last attempt follows the deadline', async () => {
  const time = createTime()
  const attempts: number[] = []
  const rules = { withinMs: 100, pauseMs: 20, pauseMsMax: 40, time }
  assert.equal(await poll(rules, () => void attempts.push(time.now())), undefined)
  assert.deepEqual(attempts, [0, 20, 50, 90, 130])
})

test('without any time there is one attempt', async () => {
  let attempts = 0
  await poll({ withinMs: 0, pauseMs: 10, time: createTime() }, () => void attempts++)
  assert.equal(attempts, 1)
})

test('an abort ends a pause of the real clock, and no attempt follows', async () => {
  const stop = new AbortController()
  let attempts = 0
  const waiting = poll(
    { withinMs: 3_600_000, pauseMs: 3_600_000, signal: stop.signal },
    () => void attempts++,
  )
  setImmediate(() => stop.abort())
  assert.deepEqual([await waiting, attempts], [undefined, 1])
})

test('an action is repeated only after errors that may pass, and within its limits', async () => {
  const run = (limit: { attemptsMax: number } | { withinMs: number }, ...errors: Error[]) =>
    retry(
      { ...limit, pauseMs: 1 },
      async () => {
        if (errors.length > 0) throw errors.shift()
        return false
      },
      error => error instanceof RangeError,
    )
  const passing = Array.from({ length: 20 }, (_, i) => new RangeError(`${i + 1}`))
  assert.equal(await run({ attemptsMax: 3 }, ...passing.slice(0, 2)), false)
  await assert.rejects(run({ attemptsMax: 3 }, ...passing), { message: '3' })
  assert.equal(await run({ withinMs: 60_000 }, ...passing), false)
  await assert.rejects(run({ withinMs: 0 }, ...passing), { message: '1' })
  await assert.rejects(run({ withinMs: 60_000 }, new SyntaxError('lasting')), SyntaxError)
})
