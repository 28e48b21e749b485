import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { listUpTo, parse } from './schema.ts'

test('a field of typed input is named in words, and one of a message by its path', () => {
  const client = v.object({ name: v.string(), addresses: listUpTo(v.string(), 9) })
  const schema = v.object({ settings: v.object({ clients: listUpTo(client, 9) }) })
  const refuse = (wrong: object, code: 'input/invalid' | 'bytes/malformed') => () =>
    parse(schema, { settings: { clients: [{ name: 'a', addresses: [] }, wrong] } }, code, 'the input')
  assert.throws(refuse({}, 'input/invalid'), {
    message: 'the input: "name" of entry 2 of "clients" is missing',
  })
  assert.throws(refuse({ name: 'b', addresses: [1] }, 'input/invalid'), {
    message: 'the input: entry 1 of "addresses" of entry 2 of "clients" must be a string',
  })
  assert.throws(refuse({}, 'bytes/malformed'), { message: 'the input: "settings.clients.1.name" is missing' })
  assert.throws(() => parse(schema, 1, 'input/invalid', 'the input'), {
    message: 'the input must be an object',
  })
})
