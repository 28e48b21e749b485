// A download that began with a variant continues with it, at the edge that made it.

import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { brotliDecompressSync } from 'node:zlib'
import { concatBytes } from '../../base/bytes.ts'
import { realClock } from '../../base/io/clock.ts'
import { allocateSharedCache } from '../../base/io/threads/byte-cache.ts'
import { createMeter } from '../../base/meter.ts'
import type { Content } from '../dependencies.ts'
import { createIngress } from '../ingress.ts'
import type { RequestContext } from '../request-context.ts'
import { collect } from '../semantics/body.ts'
import { type Field, fieldLines, type IngressResponse } from '../semantics/message.ts'
import { type Compress, compressSync } from '../sites/compress.ts'
import { createVariants, type Variants } from '../sites/compressed-variants.ts'
import { VariantStore } from '../sites/variant-store.ts'
import { longText } from '../transcripts/testing-rules.ts'
import { content, createTestIngress, request, sites } from '../transcripts/testing-sites.ts'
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

test('the first client gets a small file uncompressed, later ones the variant', async () => {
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

/** An edge with one script from a peer, whose best variant is never finished. */
function edgeWithScript(quick: Compress = async (...job) => compressSync(...job)) {
  const script = Buffer.from(longText.repeat(10))
  const meter = createMeter()
  const compress = mock.fn(quick)
  const variants = createVariants({
    store: new VariantStore(allocateSharedCache({ bytesMax: 1 << 20 })),
    compress: (...job) => (job[2] === 'quick' ? compress(...job) : new Promise(() => {})),
    clock: realClock,
    meter,
    share: 1,
    onBug: assert.ifError,
  })
  const files: Content = {
    ...content,
    resolve: async (_, path) =>
      path === 'app.js' ? { kind: 'file', cid: 'app', sizeBytes: script.length } : { kind: 'missing' },
    async *read(_root, _cid, { start, end }, _signal, onSource) {
      onSource?.({ from: 'peer', which: 'holder' })
      yield script.subarray(start, end)
    },
  }
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: [],
    routes: {},
    sites,
    content: files,
    meter,
    variants,
  })
  const send = async (method = 'GET', ...more: Field[]) =>
    ingress(request({ method, target: '/app.js', fields: [host, accept, ...more] }))
  return { script, send, compressions: () => compress.mock.callCount() }
}

test('the first clients of a larger file share one quick compression, and learn its source', async () => {
  const { script, send, compressions } = edgeWithScript()
  for (const response of [...(await Promise.all([send(), send()])), await send()]) {
    assert.deepEqual(brotliDecompressSync(await bytesOf(response)), script)
    assert.match(fieldLines(response.fields, 'server-timing').join(), /peer/)
  }
  assert.equal(compressions(), 1)
})

test('HEAD, ranges and conditions wait for no compression', async () => {
  const { send, compressions } = edgeWithScript()
  assert.equal((await send('HEAD')).status, 200)
  assert.equal((await send('GET', ['Range', 'bytes=0-1'])).status, 206)
  assert.equal((await send('GET', ['If-None-Match', '"app-br-00000000"'])).status, 304)
  assert.equal((await send('GET', ['If-Match', '"app"'])).status, 200)
  assert.equal(compressions(), 0)
})

test('a client gets the uncompressed file if compression is late', async () => {
  const { script, send } = edgeWithScript(() => new Promise(() => {}))
  assert.deepEqual(Buffer.from(await bytesOf(await send())), script)
})

test('a client gets the uncompressed file if compression fails', async () => {
  const { script, send } = edgeWithScript(() => Promise.reject(new Error('no thread can start')))
  const response = await send()
  assert.equal(response.status, 200)
  assert.deepEqual(Buffer.from(await bytesOf(response)), script)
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
