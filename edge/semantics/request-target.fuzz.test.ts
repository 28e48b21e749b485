import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { isFault } from '../../base/fault.ts'
import { formatPath, parseFileTarget, type Target } from './request-target.ts'

function read(text: string): Target | undefined {
  try {
    return parseFileTarget(text)
  } catch (error) {
    assert.ok(isFault(error))
    return undefined
  }
}

test('only Faults are thrown, and no segment is a dot segment or contains a slash or NUL', async () => {
  const hostile = fc.oneof(
    fc.string().map(text => `/${text}`),
    fc.string({ unit: fc.constantFrom('/', '.', '%', '2', 'e', 'f', '0', 'c', '\\', '?'), maxLength: 30 }),
    fc.webUrl({ withQueryParameters: true }),
  )
  await fc.assert(
    fc.property(hostile, text => {
      for (const segment of read(text)?.segments ?? []) {
        assert.ok(segment !== '..' && segment !== '.' && !/[/\0]/.test(segment), segment)
      }
    }),
    { numRuns: 1500, seed: 1 },
  )
})

test('formatting and parsing returns the same segments', async () => {
  const segment = fc
    .string({ unit: 'grapheme', minLength: 1, maxLength: 12 })
    .filter(text => !/^\.\.?$|[/\0]/.test(text))
  await fc.assert(
    fc.property(fc.array(segment, { maxLength: 6 }), fc.boolean(), (segments, slash) => {
      const directory = slash || segments.length === 0
      const target = read(formatPath(segments, directory))
      assert.deepEqual([target?.segments, target?.directory], [segments, directory])
    }),
    { numRuns: 500, seed: 1 },
  )
})
