import assert from 'node:assert/strict'
import { test } from 'node:test'
import { integerBelow, seededRandom } from './random.ts'
import { TransientMap } from './transient-map.ts'

test('behaves as a Map, with its order', () => {
  const random = seededRandom(1)
  const both = [new TransientMap<number, number>(), new Map<number, number>()] as const
  for (let step = 0; step < 2000; step++) {
    const [key, action] = [integerBelow(random, 20), integerBelow(random, 50)]
    const [ours, expected] = both.map(map => {
      if (action === 0) map.clear()
      else if (action < 30) map.set(key, step)
      return [action >= 30 && map.delete(key), map.get(key), map.size, [...map.values()]]
    })
    assert.deepEqual(ours, expected)
  }
})
