// A command's HTTP/2 connection to the HTTP server of an edge.

import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { utf8 } from '../base/bytes.ts'
import { requestEdge, shareConnection } from '../base/io/edge-client.ts'
import { silentLog } from '../base/io/log.ts'
import { keyText } from '../base/io/pinned/key-certificate.ts'
import { createMeter } from '../base/meter.ts'
import { requestPage } from '../client/smoke-test/request-page.ts'
import type { HttpLimits } from '../edge/io/http-limits.ts'
import { serveHttp } from '../edge/io/server.ts'
import type { Handler, IngressResponse } from '../edge/semantics/message.ts'

const address = '127.0.0.1'
const largestBody = Buffer.alloc(256 * 1024)

async function startEdge(t: TestContext, ingress: Handler, limits: Partial<HttpLimits> = {}) {
  const identity = generateKeyPairSync('ed25519').privateKey
  const options = { address, ingress, limits, identity, log: silentLog, meter: createMeter() }
  let server = await serveHttp({ ...options, port: 0 })
  t.after(() => server.close(0))
  const edge = { address, httpPort: server.port, peerKey: keyText(identity) }
  shareConnection(edge)
  return {
    edge,
    async post(body: string | Uint8Array = 'a'): Promise<string> {
      const response = await requestEdge(edge, '/', { method: 'POST', body, bytesMax: 100 })
      return `${response.status} ${response.body}`
    },
    async restart(): Promise<void> {
      await server.close(0)
      server = await serveHttp({ ...options, port: edge.httpPort })
    },
  }
}

function textResponse(status: number, text: string): IngressResponse {
  return { status, fields: [], body: utf8(text), sizeBytes: text.length }
}

const countBytes: Handler = async ({ body }) => textResponse(200, `${(await buffer(body)).length}`)

test('each request runs once while the edge ends one connection after the other', async t => {
  let handled = 0
  const count: Handler = request => {
    handled++
    return countBytes(request)
  }
  const { post } = await startEdge(t, count, { requestsPerConnectionMax: 5 })
  const postInTurn = async (): Promise<void> => {
    for (let i = 0; i < 20; i++) assert.equal(await post(), '200 1')
  }
  await Promise.all(Array.from({ length: 7 }, postInTurn))
  assert.equal(handled, 7 * 20)
})

test('the first request after a restart succeeds', async t => {
  const { post, restart } = await startEdge(t, ({ version }) => textResponse(200, version))
  assert.equal(await post(), '200 2')
  await restart()
  assert.equal(await post(), '200 2')
})

test('many uploads at once all arrive', async t => {
  const { post } = await startEdge(t, countBytes)
  const answers = await Promise.all(Array.from({ length: 64 }, () => post(largestBody)))
  assert.deepEqual(new Set(answers), new Set([`200 ${largestBody.length}`]))
})

test('a refusal arrives although the edge does not read the body', async t => {
  const { post } = await startEdge(t, () => textResponse(403, 'no'))
  for (let i = 0; i < 10; i++) assert.equal(await post(largestBody), '403 no')
})

test('a page that breaks off at once is broken, and its edge is not silent', async t => {
  async function* breakOff(): AsyncGenerator<Uint8Array> {
    yield utf8('<html>')
    throw new Error('the function failed')
  }
  const { edge } = await startEdge(t, () => ({
    status: 200,
    fields: [],
    body: breakOff(),
    sizeBytes: undefined,
  }))
  assert.deepEqual(await requestPage(edge, 'shop.inxt'), {
    status: 502,
    about: 'the response began with status 200, and broke off',
    failure: 'cut-body',
  })
})
