import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openOnce } from './open-once.ts'

test('a failure is retried after a pause, and a success never', async () => {
  let [now, attempts] = [0, 0]
  const open = openOnce(
    async () => (++attempts === 1 ? Promise.reject(new Error('busy')) : attempts),
    () => now,
  )
  await assert.rejects(open(), /busy/)
  await assert.rejects(open(), /busy/)
  now += 5000
  assert.deepEqual(await Promise.all([open(), open()]), [2, 2])
  now += 60_000
  assert.equal(await open(), 2)
})
