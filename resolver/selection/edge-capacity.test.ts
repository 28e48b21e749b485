import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Capacity, spareShare } from './edge-capacity.ts'

/** Rounds of one second in which the load follows the traffic. */
function run(capacity: Capacity, traffic: number, load: number, from: number, rounds: number): void {
  for (let now = from; now < from + 1000 * rounds; now += 1000) {
    capacity.report('a', traffic, 0, now)
    capacity.update(load, now)
  }
}

test('an edge has a price only while it has too much traffic', () => {
  const capacity = new Capacity(2500)
  run(capacity, 10, 0.3, 0, 10)
  assert.equal(capacity.state(10_000).price, undefined)
  run(capacity, 10, 1.6, 10_000, 20)
  const { price, load } = capacity.state(30_000)
  assert.ok(Math.abs(load - 1.6) < 0.01 && Math.abs(price!.max - 5) < 0.1, `${load} ${price!.max}`)
  assert.ok(price!.multiplierMs > 100, `${price!.multiplierMs}`)
  run(capacity, 1, 0.1, 30_000, 20)
  assert.equal(capacity.state(50_000).price, undefined)
})

test('the limit of a full link ends at once if the alarm was false', () => {
  const capacity = new Capacity(2500)
  run(capacity, 10, 0.1, 0, 10)
  capacity.overflow(10_000, 1000)
  assert.notEqual(capacity.state(10_000).price, undefined)
  capacity.release()
  run(capacity, 10, 0.1, 10_000, 1)
  assert.equal(capacity.state(11_000).price, undefined)
})

test('the share that an edge can take falls above a load of 80 %', () => {
  for (const [load, share] of [
    [0, 1],
    [0.8, 1],
    [1.6, 0.5],
  ] as const)
    assert.equal(spareShare(load), share)
})

test('reports expire, count once for each edge, and must make sense', () => {
  const capacity = new Capacity(2500)
  for (const traffic of [1, 2, 3]) capacity.report('a', traffic, 0, 0)
  capacity.report('b', 4, 0, 2000)
  for (const traffic of [Number.NaN, -1, Number.POSITIVE_INFINITY]) capacity.report('c', traffic, 1e9, 2000)
  assert.equal(capacity.state(2000).traffic, 7)
  assert.equal(capacity.state(3000).traffic, 4)
  for (let i = 0; i < 10_000; i++) capacity.report(`edge ${i}`, 1, 0, 4000)
  assert.equal(capacity.state(4000).traffic, 4096)
})

test('a full link halves the traffic once a round, and waits for the reports of the crowd', () => {
  const capacity = new Capacity(2500)
  const maxAfter = (traffic: number, now: number): number | undefined => {
    capacity.report('a', traffic, 0, now)
    capacity.overflow(now, 1000)
    return capacity.state(now).price?.max
  }
  const limits = [maxAfter(1, 0), maxAfter(8, 500), maxAfter(4, 900), maxAfter(4, 1000), maxAfter(8, 1500)]
  assert.deepEqual(limits, [0.5, 4, 4, 2, 2])
  assert.equal(capacity.state(1500).load, 1)
})
