import assert from 'node:assert/strict'
import { test } from 'node:test'
import { steer } from './steering.ts'
import { syntheticWorld } from './world.ts'

test('measurements beat the distance on the globe, and come within 10 ms of the nearest edge', () => {
  const result = steer(syntheticWorld(1), 1, { edgeCount: 8, liars: 0, visits: 100 })
  const text = JSON.stringify(result)
  assert.ok(result.new <= 1.05 * result['distance on the globe'], text)
  assert.ok(result['after the visits'] < result['distance on the globe'], text)
  assert.ok(result['after the visits'] <= result['nearest edge'] + 10, text)
})
