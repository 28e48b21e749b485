import assert from 'node:assert/strict'
import { test } from 'node:test'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { StreamTable } from './stream-table.ts'

test('behaves as a Map, with its order', () => {
  const random = seededRandom(1)
  const [table, map] = [new StreamTable<number>(), new Map<number, number>()]
  for (let step = 0; step < 2000; step++) {
    const id = integerBelow(random, 20)
    assert.deepEqual([table.has(id), table.get(id)], [map.has(id), map.get(id)])
    if (map.has(id) || step % 3 === 0) assert.equal(table.delete(id), map.delete(id))
    else {
      table.add(id, step)
      map.set(id, step)
    }
    assert.deepEqual([table.size, table.values()], [map.size, [...map.values()]])
  }
})
