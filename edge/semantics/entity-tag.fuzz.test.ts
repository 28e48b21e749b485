import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { formatTags, parseTags } from './entity-tag.ts'

test('never throws, and parsed tags survive a round trip', async () => {
  const hostile = fc.oneof(fc.string(), fc.string({ unit: fc.constantFrom(...'W/"a, \t*'), maxLength: 60 }))
  await fc.assert(
    fc.property(hostile, value => {
      const tags = parseTags(value)
      if (typeof tags === 'object') assert.deepEqual(parseTags(formatTags(tags)), tags)
    }),
    { numRuns: 1500, seed: 1 },
  )
})
