import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../../../base/random.ts'
import { sketchBytesMax, VisitorSketch } from './visitor-sketch.ts'

test('two overlapping sketches count each visitor once, within 5 %', () => {
  const random = seededRandom(1)
  for (const count of [0, 1, 10, 100, 1000, 1600, 5000, 12_000, 15_000, 50_000, 1_000_000]) {
    const halves = [new VisitorSketch(), new VisitorSketch()]
    for (let i = 0; i < count; i++) {
      const hash = Math.floor(random.next() * 2 ** 32)
      for (const half of [0, 1]) if (i % 3 !== half) halves[half]!.add(hash)
    }
    const union = new VisitorSketch()
    for (const bytes of halves.map(half => half.toBytes())) {
      assert.ok(bytes.length <= Math.min(sketchBytesMax, 2 * count))
      assert.deepEqual(new VisitorSketch().merge(bytes).toBytes(), bytes)
      union.merge(bytes)
    }
    assert.ok(Math.abs(union.estimate() - count) <= 0.05 * count, `${union.estimate()} for ${count}`)
  }
})

test('any bytes give a finite estimate', () => {
  for (const length of [1, 3, 2047, 2048, 3000])
    assert.ok(Number.isSafeInteger(new VisitorSketch().merge(new Uint8Array(length).fill(255)).estimate()))
})
