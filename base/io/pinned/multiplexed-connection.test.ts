import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import {
  constants,
  type IncomingHttpHeaders,
  performServerHandshake,
  type ServerHttp2Stream,
} from 'node:http2'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import { createServer, type TLSSocket } from 'node:tls'
import { requestEdge, shareConnection } from '../edge-client.ts'
import { DeadlineError, type HttpRequestOptions } from '../http-client.ts'
import {
  keyCertificate,
  keyText,
  multiplexedProtocol,
  pinnedProtocol,
  pinnedProtocols,
} from './key-certificate.ts'

type Handler = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void

const echo: Handler = (stream, headers) => {
  stream.respond()
  stream.write(`${headers[':authority']}${headers[':path']} `)
  stream.pipe(stream)
}

/** Answers `/odd` with the handler, other paths with an echo, and all HTTP/1.1 with its name. */
async function startEdge(t: TestContext, odd = echo, ALPNProtocols = pinnedProtocols) {
  const identity = generateKeyPairSync('ed25519').privateKey
  const { chain: cert, key } = keyCertificate(identity)
  const sockets: TLSSocket[] = []
  const http1 = createHttpServer((request, response) =>
    request.resume().on('end', () => response.end('HTTP/1.1')),
  )
  const server = createServer({ cert, key, ALPNProtocols }, socket => {
    sockets.push(socket)
    if (socket.alpnProtocol !== multiplexedProtocol) return void http1.emit('connection', socket)
    const session = performServerHandshake(socket).on('error', () => {})
    session.on('stream', (stream, headers) => {
      const handle = headers[':path'] === '/odd' ? odd : echo
      handle(
        stream.on('error', () => {}),
        headers,
      )
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  const edge = {
    address: '127.0.0.1',
    httpPort: (server.address() as AddressInfo).port,
    peerKey: keyText(identity),
  }
  shareConnection(edge)
  const ask = async (path: string, options: Partial<HttpRequestOptions> = {}) => {
    const { body } = await requestEdge(edge, path, { headers: { host: 'shop' }, bytesMax: 100, ...options })
    return body?.toString()
  }
  return { edge, sockets, ask }
}

test('concurrent requests share one connection', async t => {
  const { ask, sockets } = await startEdge(t)
  const answers = await Promise.all([ask('/a b'), ask('/?c', { method: 'POST', body: 'für' })])
  assert.deepEqual(answers, ['shop/a%20b ', 'shop/?c für'])
  assert.equal(sockets.length, 1)
})

test('an edge of an earlier release gets HTTP/1.1 on the same connection', async t => {
  const { ask, sockets } = await startEdge(t, echo, [pinnedProtocol])
  assert.deepEqual([await ask('/'), await ask('/')], ['HTTP/1.1', 'HTTP/1.1'])
  assert.equal(sockets.length, 1)
})

test('a server with another key gets no request', async t => {
  const { edge } = await startEdge(t, () => assert.fail('a request has arrived'))
  const expected = { ...edge, peerKey: `0x${'11'.repeat(32)}` }
  shareConnection(expected)
  await assert.rejects(requestEdge(expected, '/odd', { bytesMax: 100 }), /expected key/)
})

test('large bodies and refused streams use HTTP/1.1', async t => {
  const { ask } = await startEdge(t, stream => stream.close(constants.NGHTTP2_REFUSED_STREAM))
  assert.equal(await ask('/', { method: 'POST', body: Buffer.alloc(1024 * 1024) }), 'HTTP/1.1')
  assert.equal(await ask('/odd'), 'HTTP/1.1')
})

test('a long response and a cancelled request leave the connection open', async t => {
  const cancel = new AbortController()
  const { ask, sockets } = await startEdge(t, () => cancel.abort(new Error('cancelled')))
  assert.equal(await ask('/', { bytesMax: 2 }), undefined)
  await assert.rejects(ask('/odd', { signal: cancel.signal }), /cancelled/)
  assert.equal(await ask('/'), 'shop/ ')
  assert.equal(sockets.length, 1)
})

test('the request after a timeout gets a new connection', async t => {
  const { ask, sockets } = await startEdge(t, () => {})
  await ask('/')
  await assert.rejects(ask('/odd', { totalMs: 20 }), DeadlineError)
  assert.equal(await ask('/'), 'shop/ ')
  assert.equal(sockets.length, 2)
})

for (const lost of ['stream', 'connection'])
  test(`a response fails if its ${lost} ends early, and the next request works`, async t => {
    let breakOff = (): void => {}
    const { ask, sockets } = await startEdge(t, stream => {
      breakOff = () => (lost === 'stream' ? stream.destroy(new Error('failed')) : sockets[0]!.destroy())
      stream.respond()
      stream.write('half')
    })
    await assert.rejects(ask('/odd', { onChunk: () => breakOff() }))
    assert.equal(await ask('/'), 'shop/ ')
  })
