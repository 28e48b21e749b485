import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inSlice } from './yield.ts'

test('concurrent tasks continue in order, and share a millisecond in each turn', async t => {
  let now = 0
  t.mock.method(performance, 'now', () => now)
  let turn = 0
  const count = (): void => {
    turn++
    counting = setImmediate(count)
  }
  let counting = setImmediate(count)
  t.after(() => clearImmediate(counting))
  const done: { task: number; turn: number }[] = []
  const tasks = Array.from({ length: 40 }, (_, task) => task)
  await Promise.all(
    tasks.map(async task => {
      await inSlice()
      // Work that follows in later promise callbacks counts too.
      for (let i = 0; i < 5; i++) await Promise.resolve()
      now += 0.25
      done.push({ task, turn })
    }),
  )
  assert.deepEqual(
    done,
    tasks.map(task => ({ task, turn: Math.floor(task / 4) })),
  )
})
