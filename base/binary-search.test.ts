import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstIndex } from './binary-search.ts'

test('the search finds every boundary, and reads no index outside the range', () => {
  for (let count = 0; count <= 9; count++)
    for (let boundary = 0; boundary <= count; boundary++) {
      const found = firstIndex(count, index => {
        assert.ok(index >= 0 && index < count)
        return index >= boundary
      })
      assert.equal(found, boundary)
    }
})
