// A download that began with a variant continues with it, at the edge that made it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brotliDecompressSync } from 'node:zlib'
import { concatBytes } from '../../base/bytes.ts'
import type { RequestContext } from '../request-context.ts'
import { collect } from '../semantics/body.ts'
import { type Field, fieldLines, type IngressResponse } from '../semantics/message.ts'
import type { Variants } from '../sites/compressed-variants.ts'
import { longText } from '../transcripts/testing-rules.ts'
import { content, createTestIngress, request } from '../transcripts/testing-sites.ts'
import { chooseCompression } from './choose-compression.ts'

const host: Field = ['Host', 'welcome.inxt']
const accept: Field = ['Accept-Encoding', 'br']

test('two ranges of a variant form the complete variant', async () => {
  const ingress = createTestIngress()
  const whole = await ingress(request({ target: '/long.txt', fields: [host, accept] }))
  const [tag] = fieldLines(whole.fields, 'etag')
  const part = async (range: string): Promise<Uint8Array> => {
    const fields: Field[] = [host, accept, ['Range', range], ['If-Range', tag!]]
    const response = await ingress(request({ target: '/long.txt', fields }))
    assert.equal(response.status, 206)
    assert.deepEqual(fieldLines(response.fields, 'etag'), [tag])
    assert.deepEqual(fieldLines(response.fields, 'content-encoding'), ['br'])
    return bytesOf(response)
  }
  const both = concatBytes([await part('bytes=0-9'), await part('bytes=10-')])
  assert.deepEqual(both, new Uint8Array(await bytesOf(whole)))
  assert.equal(brotliDecompressSync(both).toString(), longText)
})

test('several ranges in one response do too', async () => {
  const ingress = createTestIngress()
  const whole = await ingress(request({ target: '/long.txt', fields: [host, accept] }))
  const [tag] = fieldLines(whole.fields, 'etag')
  const fields: Field[] = [host, accept, ['Range', 'bytes=0-1,4-5'], ['If-Range', tag!]]
  const response = await ingress(request({ target: '/long.txt', fields }))
  assert.equal(response.status, 206)
  const body = Buffer.from(await bytesOf(response))
  assert.equal(body.length, response.sizeBytes)
  const bytes = Buffer.from(await bytesOf(whole))
  for (const [start, end] of [
    [0, 2],
    [4, 6],
  ] as const)
    assert.ok(body.includes(bytes.subarray(start, end)))
})

test('the first client gets the uncompressed file, later ones the variant', async () => {
  const ingress = createTestIngress()
  const send = () => ingress(request({ target: '/late.txt', fields: [host, ['Accept-Encoding', 'zstd']] }))
  const first = await send()
  assert.deepEqual(fieldLines(first.fields, 'content-encoding'), [])
  assert.deepEqual(fieldLines(first.fields, 'vary'), ['Accept-Encoding'])
  // A client that refuses the uncompressed file waits for the same variant.
  const fields: Field[] = [host, ['Accept-Encoding', 'zstd, identity;q=0']]
  await ingress(request({ target: '/late.txt', fields }))
  const [coding] = fieldLines((await send()).fields, 'content-encoding')
  assert.equal(coding, 'zstd')
})

test('compression while a client waits counts for this client', async () => {
  const clients: string[] = []
  const variants: Variants = {
    get: () => undefined,
    schedule() {},
    async compressNow(_original, _coding, client) {
      clients.push(client)
      return undefined
    },
  }
  const fields: Field[] = [['Accept-Encoding', 'br, identity;q=0']]
  const site = { root: 'cid-root' }
  const file = { cid: 'cid-long', isCompressible: true, sizeBytes: 100_000, site }
  const context = {
    request: { ...request({ fields }), client: '192.0.2.7' },
    file,
    site,
  } as unknown as RequestContext
  const response = await chooseCompression(content, variants)(context, () =>
    assert.fail('no coding is available'),
  )
  assert.deepEqual([response.status, clients], [406, ['192.0.2.7']])
})

async function bytesOf({ body }: IngressResponse): Promise<Uint8Array> {
  return body instanceof Uint8Array ? body : collect(body!, 100_000)
}
