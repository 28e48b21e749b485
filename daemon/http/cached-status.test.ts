import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { cacheStatus } from './cached-status.ts'

test('a costly status uses at most a twentieth of the time, a cheap one is always new', () => {
  for (const [costMs, readsMax] of [
    [10, 5],
    [0, 1000],
  ] as const) {
    let now = 0
    let reads = 0
    const read = (): EdgeStatus => {
      now += costMs
      return { names: ++reads } as EdgeStatus
    }
    const status = cacheStatus(read, () => now)
    // Uses up the burst.
    for (let i = 0; i < 100; i++) status()
    const [before, endAt] = [reads, now + 1000]
    for (let i = 0; i < 1000; i++) {
      const text = Buffer.from(status()).toString()
      assert.equal(text, `{"names":${reads}}\n`)
      if (costMs > 0 && now < endAt) now++
    }
    assert.ok(reads - before <= readsMax, `${reads - before}`)
    if (costMs === 0) assert.equal(reads - before, 1000)
  }
})

test('a few stalls do not make the status stale', () => {
  let now = 0
  const status = cacheStatus(
    () => ({ names: (now += 100) }) as EdgeStatus,
    () => now,
  )
  for (let i = 1; i <= 5; i++) assert.equal(`${Buffer.from(status())}`, `{"names":${100 * i}}\n`)
})
