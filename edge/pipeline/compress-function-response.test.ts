import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { utf8 } from '../../base/bytes.ts'
import { type Field, fieldValue, type IngressRequest } from '../semantics/message.ts'
import { compressAnswer } from './compress-function-response.ts'

const text = utf8('hello '.repeat(1000))

async function answer(accept: string, fields: readonly Field[], body: Uint8Array | undefined = text) {
  const request = {
    method: 'GET',
    target: '/',
    fields: [['Accept-Encoding', accept]],
  } as unknown as IngressRequest
  const sizeBytes = body?.length ?? text.length
  const response = await compressAnswer(request, { status: 200, fields, body, sizeBytes })
  return { ...response, coding: fieldValue(response.fields, 'content-encoding') }
}

const html: Field = ['Content-Type', 'text/html;charset=UTF-8']

test('text of functions is compressed as the client wants', async () => {
  const gzip = await answer('gzip', [html, ['ETag', '"a"']])
  assert.deepEqual(gunzipSync(gzip.body as Uint8Array), Buffer.from(text))
  assert.deepEqual(
    [fieldValue(gzip.fields, 'etag'), fieldValue(gzip.fields, 'vary')],
    ['"a-inxt-gzip"', 'Accept-Encoding'],
  )
  assert.equal(gzip.sizeBytes, (gzip.body as Uint8Array).length)
  const brotli = await answer('gzip, deflate, br, zstd', [html])
  assert.deepEqual(brotliDecompressSync(brotli.body as Uint8Array), Buffer.from(text))
})

test('everything else is sent as it is', async () => {
  const rows: readonly (readonly [accept: string, fields: readonly Field[], body?: Uint8Array])[] = [
    ['identity', [html]],
    ['gzip', [['Content-Type', 'image/png']]],
    ['gzip', [html, ['Content-Encoding', 'br']]],
    ['gzip', [html, ['Cache-Control', 'no-transform']]],
    ['gzip', [html, ['Repr-Digest', 'sha-256=:AA==:']]],
    ['gzip', [html], utf8('short')],
  ]
  for (const [accept, fields, body = text] of rows) {
    const sent = await answer(accept, fields, body)
    assert.equal(sent.body, body)
  }
})
