import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateKeyedRates, KeyedRates } from './keyed-rates.ts'

const now = Date.UTC(2026, 0)

test('all users of the memory have one budget for a key, which refills', () => {
  const memory = allocateKeyedRates(1)
  const threads = [0, 1, 2].map(() => new KeyedRates(structuredClone(memory)))
  const rate = { count: 10, periodS: 60 }
  const admitted = (at: number): number =>
    Array.from({ length: 45 }).filter((_, i) => threads[i % 3]!.take('client', rate, at)).length
  assert.deepEqual([admitted(now), admitted(now + 5999), admitted(now + 12_000)], [10, 0, 2])
  threads[1]!.refund('client', rate)
  assert.equal(admitted(now + 12_000), 1)
})

test('more keys than slots neither share a budget nor free a key with a long wait', () => {
  const rates = new KeyedRates(allocateKeyedRates(2))
  const hourly = { count: 1, periodS: 3600 }
  assert.ok(rates.take('limited', hourly, now))
  for (let i = 0; i < 200_000; i++) assert.ok(rates.take(`client ${i}`, { count: 1, periodS: 1 }, now))
  assert.ok(!rates.take('limited', hourly, now))
})
