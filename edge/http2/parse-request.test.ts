import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Field } from '../semantics/message.ts'
import { parseRequest } from './parse-request.ts'

test('fields of an accepted request make no malformed one valid', () => {
  const accepted: Field[] = [
    [':method', 'GET'],
    [':scheme', 'https'],
    [':path', '/'],
    ['accept', '*/*'],
  ]
  const withAuthority: Field[] = [...accepted.slice(0, 3), [':authority', 'a'], [':authority', 'b']]
  assert.deepEqual(parseRequest(accepted, accepted), parseRequest(accepted))
  assert.equal(parseRequest(accepted.with(3, ['accept', 'a\r\nb: c']), accepted), undefined)
  assert.equal(parseRequest(accepted.with(2, [':path', '/\n']), accepted), undefined)
  assert.equal(parseRequest([...accepted, withAuthority[4]!], withAuthority), undefined)
})
