import assert from 'node:assert/strict'
import { test } from 'node:test'
import { valueBytesMax } from '../../base/api/values.ts'
import { utf8 } from '../../base/bytes.ts'
import { chunksOf } from '../../edge/semantics/body.ts'
import type { KeyValues } from '../key-value/site-keys.ts'
import { keyValueBinding } from './key-value-binding.ts'

test('errors of a function are statuses, and no bugs of the edge', async t => {
  const keys = { get: async () => ({ value: utf8('no JSON') }), put: async () => {} } as unknown as KeyValues
  const binding = keyValueBinding(keys, Date.now)
  const statusOf = async (method: string, url: string, text: string): Promise<number> =>
    (await binding({ method, url, fields: [], body: chunksOf(utf8(text)), signal: t.signal })).status
  assert.equal(await statusOf('POST', '/bulk/get', '{"keys":["a"],"type":"json"}'), 400)
  assert.equal(await statusOf('PUT', '/a', 'x'.repeat(valueBytesMax + 1)), 413)
})
