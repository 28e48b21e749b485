// Forwarders over TLS and HTTPS, on loopback: connections that end or fall silent, and the reasons of failures.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createSecureServer } from 'node:http2'
import { createServer as createHttpsServer } from 'node:https'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { createServer as createTlsServer, getCACertificates, setDefaultCACertificates } from 'node:tls'
import { eventually } from '../../../base/io/eventually.ts'
import { createTestCertificate } from '../../../base/io/testing-certificate.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { createFramer, frame } from '../../../resolver/wire/stream-frame.ts'
import { openForwarder } from './forwarders.ts'
import { answerPacket } from './testing-forwarder.ts'

const { chain: cert, key } = createTestCertificate('dns.example')
setDefaultCACertificates([...getCACertificates(), cert])

async function answerRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const chunks = await request.toArray().catch(() => [])
  if (request.url === '/page') response.end('<html>')
  else if (request.url !== '/dns-query') response.writeHead(403).end()
  else if (chunks.length > 0) response.end(await answerPacket(Buffer.concat(chunks)))
}

const servers = {
  'HTTP/2': () => createSecureServer({ cert, key }, answerRequest as never),
  'HTTP/1.1': () => createHttpsServer({ cert, key }, answerRequest),
  TLS: () =>
    createTlsServer({ cert, key }, socket => {
      const framer = createFramer()
      socket.on('error', () => {})
      socket.on('data', (chunk: Buffer) => {
        framer.push(chunk)
        for (let packet = framer.next(); packet !== undefined; packet = framer.next())
          void answerPacket(packet).then(answer => socket.write(frame(answer)))
      })
    }),
}

async function listen(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** Opens a forwarder that reaches `server` through a relay. `url` has PORT in place of the port. */
async function open(t: TestContext, server: Server, url: string) {
  const port = await listen(t, server)
  const connections: (readonly [Socket, Socket])[] = []
  const relay = createServer(near => {
    const far = connect(port, '127.0.0.1')
    for (const socket of [near, far]) socket.on('error', () => {})
    near.pipe(far).pipe(near)
    connections.push([near, far])
  })
  const forwarder = openForwarder(url.replace('PORT', `${await listen(t, relay)}`))
  t.after(() => {
    forwarder.close()
    for (const socket of connections.flat()) socket.destroy()
  })
  /** Returns the distinct results of `count` queries at once. */
  const ask = async (count = 1): Promise<string> => {
    const names = Array.from({ length: count }, () => parseName('www.signed.test'))
    const replies = await Promise.all(names.map(name => forwarder.ask(name, types.A, 60_000)))
    return [...new Set(replies.map(reply => (typeof reply === 'string' ? reply : 'answer')))].join()
  }
  return { forwarder, connections, ask }
}

const https = 'https://127.0.0.1:PORT/dns-query#dns.example'

describe('the connection to a forwarder', () => {
  for (const [protocol, create] of Object.entries(servers)) {
    const url = protocol === 'TLS' ? 'tls://127.0.0.1:PORT#dns.example' : https
    test(`${protocol}: carries many queries, and its loss costs none`, async t => {
      const { ask, connections } = await open(t, create(), url)
      for (const count of [1, 120, 1]) assert.equal(await ask(count), 'answer')
      // On a busy machine, a late answer causes another connection.
      assert.ok(
        connections.length <= 4 * (protocol === 'HTTP/1.1' ? 8 : 1),
        `${connections.length} connections`,
      )
      for (const [near] of connections) near.resetAndDestroy()
      assert.equal(await ask(3), 'answer', 'after a reset')
      for (const [near] of connections) near.unpipe().end()
      assert.equal(await ask(3), 'answer', 'after an end')
      for (const [near] of connections) near.unpipe()
      assert.equal(await ask(3), 'answer', 'after silence')
    })

    test(`${protocol}: a wrong certificate is named`, async t => {
      const { ask } = await open(t, create(), url.replace('dns.example', 'abcdef.other.example'))
      assert.equal(await ask(), 'has a certificate for dns.example, not for ….other.example')
    })
  }

  test('GOAWAY in a burst of queries costs none', async t => {
    const server = servers['HTTP/2']().on('session', session => {
      let streams = 0
      session.on('stream', () => ++streams === 20 && session.close())
    })
    const { ask, connections } = await open(t, server, https)
    for (const count of [60, 19, 1, 1, 60]) assert.equal(await ask(count), 'answer')
    assert.ok(connections.length > 1)
  })

  test('queries that get no answer do not hold up others, and end with their signal', async t => {
    let held = 0
    const settings = { maxConcurrentStreams: 100 }
    const server = createSecureServer({ cert, key, settings }, async (request, response) => {
      const packet = Buffer.concat(await request.toArray().catch(() => []))
      if (packet.includes('dead')) held++
      else if (packet.length > 0) response.end(await answerPacket(packet))
    })
    const { ask, forwarder } = await open(t, server, https)
    const givenUp = new AbortController()
    const dead = Array.from({ length: 100 }, () =>
      forwarder.ask(parseName('dead.test'), types.A, 60_000, givenUp.signal),
    )
    await eventually('all streams are taken', () => held >= 100)
    assert.equal(await ask(), 'answer')
    givenUp.abort()
    await Promise.all(dead)
    assert.equal(forwarder.state.problem, undefined)
  })

  test('closing ends the queries that wait', async t => {
    const { ask, forwarder } = await open(t, createSecureServer({ cert, key }), https)
    const asking = ask(3)
    forwarder.close()
    assert.equal(await asking, 'was disconnected')
    assert.equal(forwarder.state.problem, undefined)
  })

  test('other failures have their reasons', async t => {
    const unknown = createTestCertificate('dns.example')
    const rows: [server: Server, url: string, reason: string][] = [
      [servers['HTTP/2'](), 'https://127.0.0.1:PORT/abcdef', 'answers with HTTP status 403'],
      [servers['HTTP/1.1'](), 'https://127.0.0.1:PORT/abcdef', 'answers with HTTP status 403'],
      [servers['HTTP/2'](), 'https://127.0.0.1:PORT/page', 'answers with something other than a DNS message'],
      [
        createTlsServer({ cert: unknown.chain, key: unknown.key }),
        https,
        'has a certificate of an unknown authority',
      ],
      [
        createServer(socket => socket.resume().end('HTTP/1.1 400\r\n\r\n')),
        https,
        'does not speak TLS at this port',
      ],
      [createServer(), 'https://127.0.0.1:1', 'refuses the connection'],
      [createServer(), 'tcp://127.0.0.1:1', 'refuses the connection'],
      [createServer(), '127.0.0.1#1', 'refuses the connection or is unreachable'],
    ]
    for (const [server, url, reason] of rows) {
      const { ask, forwarder } = await open(t, server, url)
      assert.deepEqual([await ask(), forwarder.state.problem], [reason, reason])
      assert.equal(forwarder.state.hasWrongDates, false)
    }
  })
  test('an expired certificate is noted until a connection succeeds', async t => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-forwarder-'))
    const old = createTestCertificate('dns.example')
    const keyFile = join(folder.path, 'key.pem')
    await writeFile(keyFile, old.key)
    const expired = `${execFileSync('openssl', ['x509', '-signkey', keyFile, '-days', '0'], { input: old.chain })}`
    const server = servers.TLS()
    server.setSecureContext({ cert: expired, key: old.key })
    const { ask, forwarder } = await open(t, server, 'tls://127.0.0.1:PORT#dns.example')
    await eventually('the certificate has expired', async () => /expired certificate/.test(await ask()))
    assert.equal(forwarder.state.hasWrongDates, true)
    server.setSecureContext({ cert, key })
    assert.deepEqual([await ask(), forwarder.state.hasWrongDates], ['answer', false])
  })
})
