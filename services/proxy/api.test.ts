import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parse } from '../../base/schema.ts'
import { proxyApi } from './api.ts'

test('a purge that would remove less than it seems to is refused', () => {
  const read = (body: unknown) => parse(proxyApi.purge.body, body, 'input/invalid', 'the purge')
  const valid = { urls: ['/a*b', '/a%2A', 'https://shop.example'], prefixes: ['/blog/'], tags: ['a'] }
  assert.deepEqual(read(valid), valid)
  for (const [body, error] of [
    [{ urls: ['/blog/*'] }, /not a wildcard/],
    [{ prefixes: ['/blog/*'] }, /not a wildcard/],
    [{ prefixes: ['shop.example/blog'] }, /must begin with/],
    [{ files: ['/a'], tags: ['a'] }, /"files" is unknown; use urls/],
    [null, /must be an object/],
  ] as const)
    assert.throws(() => read(body), error)
})
