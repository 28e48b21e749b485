import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseNamedPaths } from './smoke-test-paths.ts'

test('an owner may name any plain path', () => {
  const { paths, errors } = parseNamedPaths('# pages\r\n/\r\n/cron\n/\nabout\n/a?b\n')
  assert.deepEqual(paths, ['/', '/cron'])
  assert.equal(errors.length, 2)
})
