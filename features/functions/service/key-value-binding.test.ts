import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../../base/bytes.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { chunksOf } from '../../../edge/semantics/body.ts'
import { valueBytesMax } from '../../stores/api/values.ts'
import type { KeyValues } from '../../stores/service/site-keys.ts'
import { keyValueBinding } from './key-value-binding.ts'

test('errors of a function are statuses, and no bugs of the edge', async t => {
  const keys = { get: async () => ({ value: utf8('no JSON') }), put: async () => {} } as unknown as KeyValues
  const binding = keyValueBinding(keys, Date.now)
  const statusOf = async (method: string, url: string, text: string): Promise<number> =>
    (await binding({ method, url, fields: [], body: chunksOf(utf8(text)), signal: t.signal })).status
  assert.equal(await statusOf('POST', '/bulk/get', '{"keys":["a"],"type":"json"}'), 400)
  assert.equal(await statusOf('PUT', '/a', 'x'.repeat(valueBytesMax + 1)), 413)
})

test('large writes queue, and small ones overtake them', async t => {
  const started: string[] = []
  const stored = Promise.withResolvers<void>()
  const put = async (key: string): Promise<void> => {
    started.push(key)
    if (key !== 'small') await stored.promise
  }
  const binding = keyValueBinding({ put } as unknown as KeyValues, Date.now)
  const write = (key: string, bytes: number) =>
    binding({
      method: 'PUT',
      url: `/${key}`,
      fields: [],
      body: chunksOf(new Uint8Array(bytes)),
      signal: t.signal,
    })
  const large = [...'abcdef'].map(key => write(key, 2_000_000))
  await eventually('the first writes have begun', () => started.length >= 4)
  await write('small', 1)
  assert.deepEqual(started, [...'abcd', 'small'])
  stored.resolve()
  for (const { status } of await Promise.all(large)) assert.equal(status, 200)
})

test('lists and bulk reads decode the metadata that a header field has brought', async t => {
  const entry = { key: 'a', value: utf8('1'), metadata: Buffer.from('"Zoë"').toString('latin1') }
  const keys = { get: async () => entry, list: async () => ({ keys: [entry] }) } as unknown as KeyValues
  for (const [method, url] of Object.entries({ GET: '/', POST: '/bulk/get' })) {
    const body = chunksOf(utf8('{"keys":["a"],"withMetadata":true}'))
    const answer = await keyValueBinding(keys, Date.now)({ method, url, fields: [], body, signal: t.signal })
    assert.match(Buffer.from(answer.body as Uint8Array).toString(), /Zoë/)
  }
})

test('a bulk read returns a stored JSON null without its metadata, and other empty values with it', async t => {
  const keys = { get: async (key: string) => ({ value: utf8(key), metadata: '1' }) } as unknown as KeyValues
  const body = chunksOf(utf8('{"keys":["null","0"],"type":"json","withMetadata":true}'))
  const request = { method: 'POST', url: '/bulk/get', fields: [], body, signal: t.signal }
  const answer = await keyValueBinding(keys, Date.now)(request)
  assert.deepEqual(JSON.parse(Buffer.from(answer.body as Uint8Array).toString()), {
    null: null,
    0: { value: 0, metadata: 1 },
  })
})

test('arguments that Cloudflare refuses get status 400 and change nothing, and its limits are accepted', async t => {
  const expiries: (number | undefined)[] = []
  const keys = {
    get: async () => ({ value: utf8('1') }),
    list: async () => ({ keys: [] }),
    put: async (...[, , options]: Parameters<KeyValues['put']>) => void expiries.push(options.expiresAt),
  } as unknown as KeyValues
  const binding = keyValueBinding(keys, () => 1_000_500)
  const statusOf = async (line: string): Promise<number> => {
    const [method = '', url = '', text = ''] = line.split(' ')
    return (await binding({ method, url, fields: [], body: chunksOf(utf8(text)), signal: t.signal })).status
  }
  for (const line of [
    ...[-30, 0, 59, 'x'].map(seconds => `PUT /a?expiration_ttl=${seconds}&expiration=5000`),
    ...[-1, 0, 60, 1059].map(seconds => `PUT /a?expiration=${seconds}`),
    ...[0, 29].map(seconds => `GET /a?cache_ttl=${seconds}`),
    ...[-1, 0, 1001].map(count => `GET /?key_count_limit=${count}`),
    ...['[]', '[""]', '["a",".."]', '["a"],"cacheTtl":29'].map(rest => `POST /bulk/get {"keys":${rest}}`),
  ])
    assert.equal(await statusOf(line), 400, line)
  for (const line of [
    'PUT /a',
    'PUT /a?expiration_ttl=60&expiration=1',
    'PUT /a?expiration=1060',
    'GET /a?cache_ttl=30',
    'GET /?key_count_limit=1000',
    'POST /bulk/get {"keys":["..."],"cacheTtl":"30"}',
  ])
    assert.equal(await statusOf(line), 200, line)
  assert.deepEqual(expiries, [undefined, 1_060_500, 1_060_000])
})
