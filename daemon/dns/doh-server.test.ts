// DNS over HTTPS on loopback, with Node's clients for HTTP/2 and HTTP/1.1.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2'
import { Agent, request as requestHttp1 } from 'node:https'
import { buffer } from 'node:stream/consumers'
import { after, describe, test } from 'node:test'
import { connect as connectTls, type TLSSocket } from 'node:tls'
import { fromHex } from '../../base/bytes.ts'
import { delay } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { createTestCertificate } from '../../base/io/testing-certificate.ts'
import { createMeter } from '../../base/meter.ts'
import { createResponder } from '../../resolver/authoritative/responder.ts'
import { freshnessS } from '../../resolver/doh/doh-message.ts'
import type { ServeTlsOptions, TlsListener } from '../../resolver/io/tls.ts'
import { types } from '../../resolver/wire/codes.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { serveDoh } from './doh-server.ts'

const address = '127.0.0.1'
const certificate = createTestCertificate('first')
const second = createTestCertificate('second')
const deadline = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(60_000) })
const respond = createResponder({
  suffixes: ['inxt'],
  names: {
    site: label => (label === 'welcome' ? { contentCid: 'bafy', sequence: 1 } : undefined),
    serial: () => 1,
  },
  edges: { near: () => [{ ipv4: '127.0.1.1' }], servers: () => [] },
  meter: createMeter(),
})

async function serve(
  more: Partial<ServeTlsOptions> = {},
): Promise<TlsListener & { counts(): Record<string, number> }> {
  const meter = createMeter()
  const options = { address, port: 0, respond, meter, log: silentLog, certificate, idleTimeoutMs: 60_000 }
  const server = await serveDoh({ ...options, ...more })
  after(() => server.close())
  return { ...server, counts: meter.read }
}

const server = await serve()

function query(name = 'welcome.inxt', type: number = types.A): Uint8Array {
  const sections = { answers: [], authorities: [], additionals: [] }
  return encodeMessage({
    id: 0,
    flags: 0,
    questions: [{ name: parseName(name), type, class: 1 }],
    ...sections,
  })
}

async function handshake(port: number, protocol: string): Promise<TLSSocket> {
  const socket = connectTls({ host: address, port, rejectUnauthorized: false, ALPNProtocols: [protocol] })
  socket.on('error', () => {})
  await once(socket, 'secureConnect', deadline())
  return socket
}

interface Received {
  readonly status: number
  readonly media: string | undefined
  readonly cache: string | undefined
  readonly body: Buffer
}
type Fetch = (method: string, path: string, body?: Uint8Array, media?: string) => Promise<Received>

const overHttp1: Fetch = async (method, path, content, media = 'application/dns-message') => {
  const headers = content === undefined ? {} : { 'content-type': media }
  const to = { host: address, port: server.port, ca: certificate.chain, agent: false }
  const request = requestHttp1({ ...to, method, path, headers })
  request.end(content)
  const [response] = await once(request, 'response', deadline())
  const { 'content-type': type, 'cache-control': cache } = response.headers
  return { status: response.statusCode, media: type, cache, body: await buffer(response) }
}

const overHttp2: Fetch = async (method, path, content, media = 'application/dns-message') => {
  const session = connectHttp2(`https://${address}:${server.port}`, { ca: certificate.chain })
  try {
    const headers = content === undefined ? {} : { 'content-type': media }
    const stream = session.request({ ':method': method, ':path': path, ...headers })
    stream.end(content)
    const [fields] = await once(stream, 'response', deadline())
    const { ':status': status, 'content-type': type, 'cache-control': cache } = fields
    return { status, media: type, cache, body: await buffer(stream) }
  } finally {
    session.destroy()
  }
}

const base64 = (packet: Uint8Array): string => Buffer.from(packet).toString('base64url')
const rejections: [label: string, status: number, ...request: Parameters<Fetch>][] = [
  ['another path', 404, 'GET', '/'],
  ['another method', 405, 'PUT', '/dns-query', query()],
  ['a request without a query', 400, 'GET', '/dns-query'],
  ['an empty message', 400, 'GET', '/dns-query?dns='],
  ['two messages', 400, 'GET', `/dns-query?dns=${base64(query())}&dns=${base64(query())}`],
  ['padding', 400, 'GET', '/dns-query?dns=AA=='],
  ['a DNS answer', 400, 'GET', `/dns-query?dns=${base64(fromHex('000084000000000000000000')!)}`],
  ['a body of another type', 415, 'POST', '/dns-query', query(), 'text/plain'],
  ['a body that is too long', 413, 'POST', '/dns-query', new Uint8Array(70_000)],
  ['an invalid name', 400, 'GET', '/dns-query?name=a..b'],
  ['an invalid type', 400, 'GET', '/dns-query?name=welcome.inxt&type=70000'],
]

for (const [label, fetch] of [
  ['HTTP/1.1', overHttp1],
  ['HTTP/2', overHttp2],
] as const) {
  describe(`DNS over HTTPS, ${label}`, () => {
    test('answers GET and POST alike, fresh for as long as the records are', async () => {
      const get = await fetch('GET', `/dns-query?dns=${base64(query())}`)
      const post = await fetch('POST', '/dns-query', query())
      assert.deepEqual(get, post)
      const message = decodeMessage(get.body)
      assert.deepEqual([get.status, get.media, message.answers.length], [200, 'application/dns-message', 1])
      assert.equal(get.cache, `max-age=${message.answers[0]!.ttlS}`)
    })
    test('an absence is fresh for the negative TTL of its SOA record, an error never', async () => {
      const absent = await fetch('POST', '/dns-query', query('nobody.inxt'))
      const [soa] = decodeMessage(absent.body).authorities
      assert.ok(soa?.data.kind === 'authority')
      assert.equal(absent.cache, `max-age=${Math.min(soa.ttlS, soa.data.negativeS)}`)
      const refused = await fetch('POST', '/dns-query', query('example.com'))
      assert.deepEqual([refused.status, refused.cache], [200, 'max-age=0'])
    })
    test('has a JSON view', async () => {
      const found = await fetch('GET', '/dns-query?name=Welcome.inxt&type=a')
      assert.equal(found.media, 'application/dns-json')
      const view = JSON.parse(found.body.toString())
      assert.equal(view.Status, 0)
      const { TTL } = view.Answer[0]
      assert.deepEqual(view.Answer[0], { name: 'Welcome.inxt.', type: 1, TTL, data: '127.0.1.1' })
      const absent = await fetch('GET', '/dns-query?name=nobody.inxt&type=28')
      assert.equal(JSON.parse(absent.body.toString()).Status, 3)
    })
    test('HEAD has the status of GET, and no body', async () => {
      const head = await fetch('HEAD', `/dns-query?dns=${base64(query())}`)
      assert.deepEqual([head.status, head.body.length], [200, 0])
    })
    for (const [what, status, ...request] of rejections) {
      test(`rejects ${what} with ${status}`, async () =>
        assert.equal((await fetch(...request)).status, status))
    }
  })
}

test('a truncated answer is not fresh', () => {
  assert.equal(freshnessS(fromHex('000086000000000000000000')!), 0)
})

test('a renewed certificate is used from the next handshake on', async () => {
  server.renew(second)
  const socket = await handshake(server.port, 'h2')
  assert.equal(socket.getPeerCertificate().subject.CN, 'second')
  socket.destroy()
  server.renew(certificate)
})

/** The connection may end with an error. */
function closed(session: ClientHttp2Session): Promise<void> {
  return session.destroyed ? Promise.resolve() : new Promise(resolve => session.once('close', resolve))
}

const path = `/dns-query?dns=${base64(query())}`

async function openSession(port: number): Promise<ClientHttp2Session> {
  const session = connectHttp2(`https://${address}:${port}`, { rejectUnauthorized: false })
  session.on('error', () => {})
  await once(session, 'connect', deadline())
  return session
}

async function statusOver(session: ClientHttp2Session): Promise<number> {
  const stream = session.request({ ':path': path })
  stream.resume()
  const [headers] = await once(stream, 'response', deadline())
  return headers[':status']
}

/** Returns the Connection field of the answer to a query over a kept connection. */
async function connectionField(port: number, agent: Agent): Promise<string | undefined> {
  const request = requestHttp1({ host: address, port, path, agent, rejectUnauthorized: false })
  request.end()
  const [response] = await once(request, 'response', deadline())
  response.resume()
  await once(response, 'end', deadline())
  return response.headers.connection
}

describe('connections of DNS over HTTPS', () => {
  test('silent ones are closed', async () => {
    const { port } = await serve({ idleTimeoutMs: 1000 })
    const sockets = [await handshake(port, 'h2'), await handshake(port, 'http/1.1')]
    await Promise.all(sockets.map(socket => once(socket.resume(), 'close', deadline())))
  })

  test('neither PING nor a body that arrives byte by byte keeps one open', async () => {
    const { port, counts } = await serve({ idleTimeoutMs: 1000 })
    const pinging = await openSession(port)
    // Sent at full speed, these would count as a flood.
    const onceMore = async (action: () => void): Promise<void> => {
      await delay(20)
      action()
    }
    const ping = (): void =>
      void (pinging.destroyed || pinging.ping(error => error === null && void onceMore(ping)))
    ping()
    const slow = await openSession(port)
    const headers = { ':method': 'POST', ':path': '/dns-query', 'content-type': 'application/dns-message' }
    const stream = slow.request(headers)
    stream.on('error', () => {})
    const more = (): void => void (stream.destroyed || stream.write(Buffer.of(0), () => void onceMore(more)))
    more()
    await Promise.all([closed(pinging), closed(slow)])
    // On a busy machine, the timeout can fire before the request arrives.
    const { 'dns.https.slow': slowOnes = 0, 'dns.https.idle': idleOnes = 0 } = counts()
    assert.equal(slowOnes + idleOnes, 2)
  })

  test('one ends after its maximum of queries', async () => {
    const { port } = await serve({ queriesPerConnectionMax: 3 })
    const session = await openSession(port)
    const goaway = once(session, 'goaway', deadline())
    for (let i = 0; i < 3; i++) assert.equal(await statusOver(session), 200)
    await goaway
    const agent = new Agent({ keepAlive: true, maxSockets: 1 })
    const seen: (string | undefined)[] = []
    for (let i = 0; i < 4; i++) seen.push(await connectionField(port, agent))
    assert.deepEqual(seen, [undefined, undefined, 'close', undefined])
    agent.destroy()
  })

  test('one ends after its maximum lifetime, however busy', async () => {
    const { port } = await serve({ lifetimeMs: 300 })
    const session = await openSession(port)
    let hasGoaway = false
    session.once('goaway', () => (hasGoaway = true))
    while (!hasGoaway && !session.closed) await statusOver(session).catch(() => undefined)
    const agent = new Agent({ keepAlive: true, maxSockets: 1 })
    const { signal } = deadline()
    while ((await connectionField(port, agent)) !== 'close') assert.ok(!signal.aborted)
    agent.destroy()
  })
})
