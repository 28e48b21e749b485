// Heads of 64 KiB through a whole edge, cookies beyond every limit, and the memory that large heads take.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, request } from 'node:http'
import { connect, createServer as createHttp2Server } from 'node:http2'
import { text } from 'node:stream/consumers'
import { afterEach, describe, test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { Http1Parser } from '../http1/parser.ts'
import { bytesResponse, fieldValue, type Handler } from '../semantics/message.ts'
import { listen, startEdge } from './testing-proxy.ts'
import { address, dial, get, last, raw, start, stopAll } from './testing-server.ts'

afterEach(stopAll)

const cookies = (count: number, bytes = 4096): string[] =>
  Array.from({ length: count }, (_, i) => `part${i}=`.padEnd(bytes, 'aZ9_'))

interface Answer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

const maxHeaderSize = 1 << 20
const http2Limits = {
  maxSendHeaderBlockLength: maxHeaderSize,
  maxHeaderListPairs: 10_000,
  settings: { maxHeaderListSize: maxHeaderSize },
}

const clients = {
  async 'HTTP/1.1'(port: number, host: string, path: string, cookie: string[]): Promise<Answer> {
    const headers = { cookie: cookie.join('; '), host }
    const sent = request({ host: address, port, path, headers, maxHeaderSize, agent: false }).end()
    const [response] = await once(sent, 'response')
    return { status: response.statusCode, headers: response.headers, body: await text(response) }
  },
  async 'HTTP/2'(port: number, host: string, path: string, cookie: string[]): Promise<Answer> {
    const session = connect(`http://${address}:${port}`, http2Limits).on('error', () => {})
    try {
      const stream = session.request({ ':path': path, ':authority': host, cookie })
      const [headers] = await once(stream, 'response')
      return { status: headers[':status'], headers, body: await text(stream) }
    } finally {
      session.destroy()
    }
  },
}

const echoCookie: Handler = ({ fields }) =>
  bytesResponse(200, [], Buffer.from(fieldValue(fields, 'cookie') ?? 'none'))

for (const [version, send] of Object.entries(clients))
  describe(`a visitor with ${version}`, () => {
    for (const http2 of [false, true])
      test(`exchanges 64 KiB with an origin that speaks HTTP/${http2 ? 2 : 1.1}`, async t => {
        const policy = 'p'.repeat(60_000)
        const server = http2 ? createHttp2Server(http2Limits) : createServer({ maxHeaderSize })
        server.on('request', ({ url, headers }, to) => {
          if (url === '/policy') to.writeHead(200, { 'X-Policy': policy, 'Cache-Control': 'max-age=60' })
          else to.setHeader('Set-Cookie', headers.cookie.split('; '))
          to.end(headers.cookie)
        })
        const origin = `http://${address}:${await listen(t, server)}`
        const { port } = await startEdge(t, { origin, settings: { http2 } })
        for (const session of [cookies(16), cookies(200, 328)]) {
          const { status, headers, body } = await send(port, 'shop.example', '/', session)
          assert.deepEqual([status, body, headers['set-cookie']], [200, session.join('; '), session])
        }
        await send(port, 'shop.example', '/policy', [])
        const { headers } = await send(port, 'shop.example', '/policy', [])
        assert.deepEqual([headers['x-policy'], /; hit/.test(`${headers['cache-status']}`)], [policy, true])
      })

    test('reaches a host that needs no cookies with all that a browser keeps', async () => {
      const { port } = await start(echoCookie, { cookielessHost: 'cdn.example' })
      for (const many of [cookies(21), cookies(180)]) {
        const { status, body } = await send(port, 'CDN.example:443', '/', many)
        assert.deepEqual([status, body], [200, 'none'])
        assert.equal((await send(port, 'shop.cdn.example', '/', many)).status, 431)
      }
    })

    test('has a share of the memory for large heads, and returns it', async () => {
      const gate = Promise.withResolvers<void>()
      let waiting = 0
      const handler: Handler = async received => {
        if (received.target === '/wait') {
          waiting++
          await gate.promise
        }
        return bytesResponse(200, [], Buffer.from('yes'))
      }
      const { port } = await start(handler, { waitingBytesMax: 400_000 })
      const held = Array.from({ length: 4 }, () => send(port, 'a', '/wait', cookies(16)))
      await eventually('four requests wait', () => waiting === 4)
      assert.equal((await send(port, 'a', '/', cookies(16))).status, 503)
      assert.equal((await send(port, 'a', '/', cookies(3))).status, 200)
      gate.resolve()
      await Promise.all(held)
      for (let i = 0; i < 8; i++)
        await eventually(
          'there is room',
          async () => (await send(port, 'a', '/', cookies(16))).status === 200,
        )
    })
  })

describe('incomplete large heads', () => {
  const continuation = (type: number) =>
    `\0\x40\0${String.fromCharCode(type)}\0\0\0\0\x01${'a'.repeat(16_384)}`
  const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0'
  const beginnings = {
    'HTTP/1.1': `GET / HTTP/1.1\r\nCookie: ${'a'.repeat(65_536)}`,
    'HTTP/2': preface + [1, 9, 9, 9].map(continuation).join(''),
  }
  for (const [version, beginning] of Object.entries(beginnings))
    test(`take a limited amount of memory with ${version}, and ordinary requests pass`, async () => {
      const { port, counts } = await start(echoCookie, { waitingBytesMax: 400_000, headTimeoutMs: 600_000 })
      const sockets = Array.from({ length: 20 }, () => dial(port).resume())
      for (const socket of sockets) socket.write(beginning, 'latin1')
      await eventually('at most four remain', () => counts()['http.limited.buffers']! >= 16)
      assert.match(await raw(port, get('/', last)), /^HTTP\/1.1 200/)
      for (const socket of sockets) socket.destroy()
      const large = get('/', `Cookie: ${'a'.repeat(65_536)}`, last)
      await eventually('there is room', async () => /^HTTP\/1.1 200/.test(await raw(port, large)))
    })
})

describe('cookies that are discarded', () => {
  /** Returns the fields of each request, or the status that refuses it. */
  function parse(input: string, pieceBytes: number): (string | number)[] {
    const parser = new Http1Parser({ headBytesMax: 200, fieldsMax: 20, cookielessHost: 'welcome.inxt' })
    const events = []
    for (let at = 0; at < input.length; at += pieceBytes) {
      events.push(...parser.receive(Buffer.from(input.slice(at, at + pieceBytes))))
      while (parser.isWaiting) events.push(...parser.next())
      assert.ok(parser.heldBytes <= 200)
    }
    return events.flatMap(one =>
      one.kind === 'head' ? one.head.fields.join(' ') : one.kind === 'invalid' ? one.error.status : [],
    ) as (string | number)[]
  }
  const cookie = `cookie: ${'a'.repeat(500)}`

  test('leave the other fields and the next request, however the bytes arrive', () => {
    const input = get('/', 'A: 1', cookie, 'B: 2') + get('/', 'Cookie: c') + get('/', cookie)
    const host = 'Host,welcome.inxt'
    for (let pieceBytes = 1; pieceBytes <= input.length; pieceBytes++)
      assert.deepEqual(parse(input, pieceBytes), [`${host} A,1 B,2`, `${host} Cookie,c`, host])
  })

  test('hide no field, and have a limit', () => {
    for (const pieceBytes of [7, 100_000]) {
      assert.deepEqual(parse(get('/', `${cookie}\nA: 1`), pieceBytes), [400])
      assert.deepEqual(parse(get('/', cookie, ' folded'), pieceBytes), [400])
      assert.deepEqual(parse(get('/', cookie, cookie), pieceBytes), [431])
      assert.deepEqual(parse(get('/', cookie, `X${cookie}`), pieceBytes), [431])
    }
    assert.deepEqual(parse(`GET / HTTP/1.1\r\nCookie: ${'a'.repeat(1_100_000)}`, 50_000), [431])
  })
})
