import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerId } from '../peer-id.ts'
import { createRing } from './port-observers.ts'

const peers = ['c', 'a', 'e', 'b', 'd'] as PeerId[]

test('every edge has up to three observers, which know the edges that they observe', () => {
  for (let count = 0; count <= peers.length; count++) {
    const some = peers.slice(0, count)
    const ring = createRing(some)
    for (const peer of some) {
      const observers = ring.observersOf(peer)
      assert.equal(new Set(observers).size, Math.min(3, count - 1))
      assert.ok(!observers.includes(peer))
      for (const observer of observers) assert.ok(ring.observedBy(observer).includes(peer))
    }
  }
  assert.deepEqual(createRing(peers).observersOf('x' as PeerId), [])
})
