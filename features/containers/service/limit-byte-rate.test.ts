import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPacer } from './limit-byte-rate.ts'

test('bytes keep to the rate after a burst', () => {
  const pace = createPacer(10_000)
  let now = 5000
  for (let sent = 0; sent < 50_000; sent += 500) now += pace(500, now)
  assert.equal(now, 5000 + 4900)
  assert.equal(pace(1000, now + 60_000), 0, 'a pause allows one burst, and no more')
  assert.equal(pace(1000, now + 60_000), 100)
})
