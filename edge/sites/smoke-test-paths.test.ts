import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parseNamedPaths } from './smoke-test-paths.ts'

test('an owner may name any plain path', () => {
  const { paths, errors } = parseNamedPaths('# pages\r\n/\r\n/cron\n/\nabout\n/a?b\n')
  assert.deepEqual(paths, ['/', '/cron'])
  assert.equal(errors.length, 2)
})

test('two lines give two paths, or an error, whatever spaces and line ends they have', async () => {
  const gap = fc.string({ unit: fc.constantFrom(...'"“ \t\u00a0\u200b\r\n'), minLength: 1, maxLength: 3 })
  const property = fc.property(gap, gap, (between, end) => {
    const { paths, errors } = parseNamedPaths(`/a${between}/b${end}`)
    if (errors.length === 0) assert.deepEqual(paths, ['/a', '/b'])
  })
  await fc.assert(property, { seed: 1, numRuns: 500 })
})
