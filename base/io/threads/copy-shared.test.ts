import assert from 'node:assert/strict'
import { test } from 'node:test'
import { copyShared } from './copy-shared.ts'

test('copies as much as fits, in both directions, and nothing beyond', () => {
  const bytes = Uint8Array.from({ length: 100 }, (_, i) => i + 1)
  for (const sourceBytes of [0, 1, 2, 33, 100])
    for (const targetBytes of [0, 1, 33, 98]) {
      const shared = new Uint8Array(new SharedArrayBuffer(100))
      const copied = Math.min(sourceBytes, targetBytes)
      assert.equal(copyShared(bytes.subarray(0, sourceBytes), shared.subarray(1, 1 + targetBytes)), copied)
      const back = new Uint8Array(100)
      assert.equal(copyShared(shared, back), 100)
      assert.deepEqual([...back], [0, ...bytes.subarray(0, copied), ...new Uint8Array(99 - copied)])
    }
})
