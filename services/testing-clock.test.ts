import assert from 'node:assert/strict'
import { createReadStream } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { TestClock } from './testing-clock.ts'

const steps = {
  'work in slices': () => setImmediate(),
  'reading a file': () => readFile(import.meta.filename),
  'streaming a file': () => buffer(createReadStream(import.meta.filename)),
}

for (const [what, step] of Object.entries(steps))
  test(`${what} takes no virtual time, also beside another clock`, async () => {
    const clock = new TestClock()
    const dueAt = clock.now() + 50
    let endedAt: number | undefined
    clock.after(50, async () => {
      for (let i = 0; i < 20; i++) await step()
      endedAt = clock.now()
    })
    await Promise.all([clock.pass(200), new TestClock().pass(200)])
    assert.equal(endedAt, dueAt)
  })
