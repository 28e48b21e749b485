import assert from 'node:assert/strict'
import { test } from 'node:test'
import { releaseBuffer, takeBuffer } from './buffer-pool.ts'
import { integerBelow, seededRandom } from './random.ts'

test('a hundred concurrent bodies and their writes need few new buffers', () => {
  const random = seededRandom(1)
  const seen = new WeakSet<Buffer>()
  let created = 0
  // Buffers of a size that is no longer needed must give way.
  for (const buffer of Array.from({ length: 40 }, () => takeBuffer(2 ** 20))) releaseBuffer(buffer)
  for (let turn = 0; turn < 300; turn++) {
    const bodies = Array.from({ length: 100 }, () => Math.floor(2 ** (8 + 9 * random.next())))
    const writes = Array.from({ length: 4 }, () => integerBelow(random, 528 * 1024))
    const taken = [...bodies, ...writes].map(sizeBytes => ({ sizeBytes, buffer: takeBuffer(sizeBytes) }))
    for (const { sizeBytes, buffer } of taken) {
      assert.ok(buffer.length >= sizeBytes && buffer.length <= Math.max(1024, 2 * sizeBytes))
      if (turn >= 100 && !seen.has(buffer)) created++
      seen.add(buffer)
      releaseBuffer(buffer)
    }
  }
  assert.ok(created < 200, `${created} of 20,800 buffers were new`)
})
