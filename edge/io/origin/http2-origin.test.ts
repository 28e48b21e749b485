// Origins with TLS and with HTTP/2, through a whole edge.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import {
  connect,
  constants,
  createSecureServer,
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2'
import { createServer as createHttpsServer } from 'node:https'
import { test } from 'node:test'
import type { TLSSocket } from 'node:tls'
import type { OriginAnswer } from '../../proxy/origin-messages.ts'
import { listen, startEdge } from '../testing-proxy.ts'
import { createOrigin } from './origin-client.ts'

/** Returns a key and its self-signed certificate, which is valid for `name` only. */
function pemFor(name: string): { pem: string; certificate: string } {
  const words = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -keyout - -out -'
  const names = ['-subj', `/CN=${name}`, '-addext', `subjectAltName=DNS:${name}`]
  const pem = execFileSync('openssl', [...words.split(' '), ...names], { encoding: 'utf8', stdio: 'pipe' })
  return { pem, certificate: pem.slice(pem.indexOf('-----BEGIN CERTIFICATE')) }
}

test('an origin at an address has a name for its certificate, and may demand one of the edge', async t => {
  const [server, client] = [pemFor('origin.example'), pemFor('edge.example')]
  const tls = {
    key: server.pem,
    cert: server.pem,
    ca: client.certificate,
    requestCert: true,
    allowHTTP1: true,
  }
  const secure = createSecureServer(tls, ({ socket, httpVersion, headers, url }, to) => {
    const host = headers[':authority'] ?? headers.host
    if (url === '/plain') to.writeHead(301, { location: `https://${host}${url}` }).end()
    else to.end(`${httpVersion} ${(socket as TLSSocket).servername} ${host}`)
  })
  const origin = `https://127.0.0.1:${await listen(t, secure)}`
  const right = { tlsName: 'origin.example', ca: server.certificate, clientCertificate: 'EDGE_PEM' }
  const edge = (settings: object, pem = client.pem) =>
    startEdge(t, { origin, settings, secrets: { EDGE_PEM: pem } })
  assert.equal((await (await edge(right)).send('/')).text, '1.1 origin.example shop.example')
  assert.equal(
    (await (await edge({ ...right, http2: true })).send('/')).text,
    '2.0 origin.example shop.example',
  )
  const byHost = { ...right, tlsName: 'visitor' }
  assert.equal((await (await edge(byHost)).send('/')).status, 502, 'the certificate lacks the host')
  const matching = await edge({ ...byHost, host: 'origin.example' })
  assert.equal((await matching.send('/')).text, '1.1 origin.example origin.example')
  const { headers } = await (await edge({ ...right, host: 'origin' })).send('/plain')
  assert.equal(headers.location, 'https://shop.example/plain', 'the redirect to HTTPS must not become a loop')
  for (const wrong of [
    { tlsName: undefined },
    { tlsName: 'a.example' },
    { ca: undefined },
    { clientCertificate: undefined },
  ])
    for (const http2 of [false, true])
      assert.equal(
        (await (await edge({ ...right, ...wrong, http2 })).send('/')).status,
        502,
        Object.keys(wrong)[0],
      )
  assert.match((await (await edge(right, 'nonsense')).send('/')).text, /client certificate is not a key/)
})

test('a request in a protocol that the origin lacks does not shut out other visitors', async t => {
  const { pem, certificate } = pemFor('origin.example')
  const tls = { key: pem, cert: pem }
  const grpc = { method: 'POST', headers: { 'content-type': 'application/grpc' }, body: 'a' }
  const upgrade = { headers: { connection: 'upgrade', upgrade: 'websocket' } }
  for (const [server, http2, odd] of [
    [createHttpsServer(tls, (_, to) => to.end()), false, grpc],
    [createSecureServer(tls, (_, to) => to.end()), true, upgrade],
  ] as const) {
    const { send } = await startEdge(t, {
      origin: `https://127.0.0.1:${await listen(t, server)}`,
      settings: { tlsName: 'origin.example', ca: certificate, http2 },
      pull: { backoffMs: 60_000, backoffMaxMs: 60_000 },
    })
    assert.deepEqual([(await send('/', odd)).status, (await send('/')).status], [502, 200], `${http2}`)
  }
})

test('gRPC streams in both directions, with trailers, errors and cancellation', async t => {
  const type = { 'content-type': 'application/grpc' }
  const streams: ServerHttp2Stream[] = []
  const server = createServer().on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    streams.push(stream.on('error', () => {}))
    assert.equal(headers['te'], 'trailers')
    if (headers[':path'] === '/Missing')
      return stream.respond({ ...type, 'grpc-status': 12 }, { endStream: true })
    stream.respond(type, { waitForTrailers: true })
    stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }))
    stream.write('hello')
    stream.pipe(stream)
  })
  const { port } = await startEdge(t, { origin: `http://127.0.0.1:${await listen(t, server)}` })
  const session = connect(`http://127.0.0.1:${port}`)
  t.after(() => session.destroy())
  const call = (path: string) =>
    session.request({
      ':method': 'POST',
      ':path': path,
      ':authority': 'shop.example',
      te: 'trailers',
      ...type,
    })

  const chat = call('/Chat')
  assert.equal(`${(await once(chat, 'data'))[0]}`, 'hello')
  chat.write('one')
  assert.equal(`${(await once(chat, 'data'))[0]}`, 'one')
  assert.equal((await once(chat.end(), 'trailers'))[0]['grpc-status'], '0')

  const [head, flags] = await once(call('/Missing').end('x'), 'response')
  assert.deepEqual([head['grpc-status'], flags & constants.NGHTTP2_FLAG_END_STREAM], ['12', 1])

  const broken = call('/Chat')
  await once(broken, 'data')
  streams.at(-1)!.destroy(new Error('crashed'))
  assert.match((await once(broken, 'error'))[0].message, /INTERNAL_ERROR/)

  const cancelled = call('/Chat').on('error', () => {})
  await once(cancelled, 'data')
  const closed = new Promise(resolve => streams.at(-1)!.once('close', resolve))
  cancelled.destroy(new Error('no longer needed'))
  await closed
  assert.equal(streams.at(-1)!.rstCode, constants.NGHTTP2_CANCEL)
})

test('an HTTP/2 origin takes uploads and more requests than one connection, also after GOAWAY', async t => {
  const large = 'x'.repeat(3 << 20)
  const server = createServer({ settings: { maxConcurrentStreams: 2 } }, (from, to) => {
    if (from.url === '/away') from.stream.session!.goaway()
    if (from.url === '/cut') to.write('half', () => from.stream.session!.destroy())
    else from.pipe(to)
  })
  const { send } = await startEdge(t, {
    origin: `http://127.0.0.1:${await listen(t, server)}`,
    settings: { http2: true },
  })
  assert.equal((await send('/', { method: 'PUT', body: large })).text, large)
  const all = await Promise.all(
    Array.from({ length: 9 }, (_, i) => send('/', { method: 'POST', body: `${i}` })),
  )
  assert.equal(all.map(({ text }) => text).join(''), '012345678')
  for (const path of ['/away', '/next']) assert.equal((await send(path)).status, 200, path)
  await assert.rejects(send('/cut').then(({ status }) => assert.equal(status, 200)))
  assert.equal((await send('/')).status, 200)
})

test('only the first response on a connection reports the time to open it', async t => {
  for (const [server, http2] of [
    [createHttpServer((_, to) => to.end()), false],
    [createServer((_, to) => to.end()), true],
  ] as const) {
    const url = `http://127.0.0.1:${await listen(t, server)}`
    const origin = createOrigin({ url, http2, connectMs: 10_000, headMs: 10_000, idleMs: 10_000 })
    t.after(() => origin.close())
    const get = { method: 'GET', path: '/', fields: [], body: undefined, upgrade: undefined }
    const request = () =>
      origin.request({ ...get, client: '192.0.2.1', signal: t.signal }) as Promise<OriginAnswer>
    assert.ok((await request()).connectMs! > 0)
    assert.equal((await request()).connectMs, undefined)
  }
})
