import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { firstLinesOf, includesAny, linesOf } from './list-lines.ts'

test('a text has the same lines wherever its pieces end', async () => {
  const piece = fc.string({ unit: fc.constantFrom(...'ab\r\n'), minLength: 1, maxLength: 5 })
  const property = fc.property(fc.array(piece), pieces => {
    const text = pieces.join('')
    const lines = text.split(/\r\n?|\n/)
    assert.deepEqual([...linesOf(pieces)], lines)
    assert.equal(includesAny(pieces, ['abab', 'bb']), /abab|bb/.test(text))
    for (const [i, first] of firstLinesOf(pieces).entries())
      assert.deepEqual([...linesOf(pieces.slice(i))].slice(1), lines.slice(first))
  })
  await fc.assert(property, { seed: 1, numRuns: 500 })
})

test('a line without end takes little memory', () => {
  const [line, next] = linesOf([...Array.from({ length: 1000 }, () => 'a'.repeat(10_000)), '\nb'])
  assert.deepEqual([line!.length < 100_000, next], [true, 'b'])
})
