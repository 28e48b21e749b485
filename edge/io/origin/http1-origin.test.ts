import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { type Duplex, duplexPair } from 'node:stream'
import { type TestContext, test } from 'node:test'
import { createServer as createTlsServer, type TLSSocket } from 'node:tls'
import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { createTestCertificate } from '../../../base/io/testing-certificate.ts'
import { allocateSharedCache, SharedCache } from '../../../base/io/threads/byte-cache.ts'
import { notesIn } from '../../../base/io/threads/notes.ts'
import { createMeter } from '../../../base/meter.ts'
import { forwardToOrigin } from '../../pipeline/forward-to-origin.ts'
import type { Origin, OriginRequest } from '../../proxy/origin-messages.ts'
import type { RequestContext } from '../../request-context.ts'
import { collect } from '../../semantics/body.ts'
import { unusedMax } from './http1-origin.ts'
import { createOrigin, type OriginOptions } from './origin-client.ts'

const ok = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok'
const plain = { method: 'GET', path: '/', fields: [], body: undefined, upgrade: undefined, client: '' }

/** An origin that calls `answer` for each head of a request, and its client. With `ca`, it has TLS. */
async function open(
  t: TestContext,
  answer: (socket: Socket, text: string) => unknown,
  options: Partial<OriginOptions> & { key?: string } = {},
) {
  const sockets: Socket[] = []
  const accept = (socket: Socket): void => {
    sockets.push(socket)
    socket.on('error', () => {})
    socket.on('data', bytes => bytes.includes(' HTTP/1.1\r\n') && answer(socket, String(bytes)))
  }
  const { ca, key } = options
  const server = ca === undefined ? createServer(accept) : createTlsServer({ cert: ca, key }, accept)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `${ca === undefined ? 'http' : 'https'}://127.0.0.1:${(server.address() as AddressInfo).port}`
  const origin = createOrigin({ url, connectMs: 20_000, headMs: 20_000, idleMs: 20_000, ...options })
  t.after(async () => {
    await origin.close()
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  const request = (more: Partial<OriginRequest> = {}) =>
    origin.request({ ...plain, signal: new AbortController().signal, ...more })
  /** Resolves to the body, or to the kind of the failure. */
  const read = async (more?: Partial<OriginRequest>): Promise<string> => {
    const outcome = await request(more)
    return 'failure' in outcome
      ? outcome.failure
      : Buffer.from(await collect(outcome.body, 1 << 24)).toString()
  }
  return { origin, sockets, request, read }
}

async function* parts(...texts: string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield Buffer.from(text)
}

/** The end of a body may follow its last byte much later: from another thread, or in a frame of its own. */
async function* withoutEnd(text: string): AsyncGenerator<Uint8Array> {
  yield* parts(text)
  await new Promise(() => {})
}
const upload = (): Partial<OriginRequest> => ({
  method: 'POST',
  fields: [['Content-Length', '2']],
  body: { [Symbol.asyncIterator]: () => withoutEnd('ab') },
})

const head = (...lines: string[]): string => `HTTP/1.1 ${lines.join('\r\n')}\r\n\r\n`
const reuses: [what: string, connections: number, response: string, request?: Partial<OriginRequest>][] = [
  ['a length', 1, ok],
  ['chunks', 1, `${head('200 OK', 'Transfer-Encoding: chunked')}2\r\nok\r\n0\r\n\r\n`],
  ['an upload', 1, ok, { method: 'POST', body: { [Symbol.asyncIterator]: () => parts('a') } }],
  ['the last byte of an upload', 1, ok, upload()],
  ['100 Continue', 1, head('100 Continue') + ok],
  ['204', 1, head('204 No Content')],
  ['a second response', 2, ok + ok.replace(/ok$/, 'no')],
  ['one byte too many', 2, `${ok}\n`],
  ['Connection: close', 2, `${head('200 OK', 'Connection: a, Close', 'Content-Length: 2')}ok`],
  ['HTTP/1.0', 2, ok.replace('1.1', '1.0')],
  ['a short Keep-Alive', 2, `${head('200 OK', 'Keep-Alive: timeout=1', 'Content-Length: 2')}ok`],
  ['304 with a length', 2, head('304 Not Modified', 'Content-Length: 2')],
  ['HEAD', 2, head('200 OK', 'Content-Length: 2'), { method: 'HEAD' }],
  ['GET with a body', 2, ok, { body: { [Symbol.asyncIterator]: () => parts('a') } }],
  [
    'an unfinished upload',
    2,
    ok,
    { method: 'POST', body: { [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => {}) }) } },
  ],
]
for (const [what, connections, response, request] of reuses)
  test(`a connection is ${connections === 1 ? '' : 'not '}used again after ${what}`, async t => {
    t.mock.method(performance, 'now', () => 0)
    const { sockets, read } = await open(t, socket => socket.write(response))
    const body = response.includes('ok') ? 'ok' : ''
    assert.deepEqual([await read(request), await read(request), sockets.length], [body, body, connections])
  })

test('bytes or an end that wait on an unused connection are noticed before the next request', async t => {
  const { sockets, read } = await open(t, socket => socket.write(ok))
  await read()
  await new Promise(resolve => setImmediate(resolve))
  sockets[0]!.write(ok.replace(/ok$/, 'no'))
  assert.equal(await read(), 'ok')
  await new Promise(resolve => setImmediate(resolve))
  sockets[1]!.destroy()
  assert.equal(await read({ method: 'POST' }), 'ok')
  assert.equal(sockets.length, 3)
})

test('after one dead connection, the next request gets a new one', async t => {
  const dead = new Set<Socket>()
  const { sockets, read } = await open(t, socket =>
    dead.has(socket) ? socket.resetAndDestroy() : socket.write(ok),
  )
  await Promise.all([read(), read(), read()])
  for (const socket of sockets) dead.add(socket)
  assert.deepEqual([await read(), await read()], ['broken', 'ok'])
})

test('nothing is sent for a request that could be read as two', async t => {
  const { sockets, read } = await open(t, socket => socket.write(ok))
  const requests: Partial<OriginRequest>[] = [
    { path: '/ HTTP/1.1\r\n' },
    { method: 'GET /' },
    { upgrade: 'a\r\nb: c' },
    { fields: [['A', 'b\r\nc: d']] },
    { fields: [['A', '\u010a']] },
    { fields: [['A: b', 'c']] },
    { fields: [['Content-Length', '-1']] },
    ...['Host', 'Content-Length'].map(name => ({ fields: Array(2).fill([name, '1']) })),
  ]
  for (const request of requests) assert.equal(await read(request), 'malformed', JSON.stringify(request))
  assert.equal(sockets.length, 0)
})

test('an upload must have its announced length', async t => {
  const { read } = await open(t, () => {})
  for (const body of [parts('a'), parts('a', 'bc')])
    assert.equal(await read({ method: 'PUT', fields: [['Content-Length', '2']], body }), 'broken')
})

test('a silent origin fails in time, also on a used connection and within a body', async t => {
  const answer = (socket: Socket, text: string) =>
    text.includes('/silent') || socket.write(text.includes('/half') ? ok.slice(0, -1) : ok)
  const { read } = await open(t, answer, { headMs: 300 })
  await read()
  assert.equal(await read({ path: '/silent' }), 'silent')
  const inBody = await open(t, answer, { headMs: 3_600_000, idleMs: 50 })
  await assert.rejects(inBody.read({ path: '/half' }), { code: 'net/unreachable' })
})

test('the time that the origin waits for a slow client does not count', async t => {
  let now = performance.now()
  t.mock.method(performance, 'now', () => now)
  const answer = (socket: Socket) =>
    socket.on('data', bytes => bytes.includes('0\r\n\r\n') && socket.write(ok))
  const { read } = await open(t, answer, { headMs: 300 })
  async function* slowly(): AsyncGenerator<Uint8Array> {
    await delay(0)
    now += 400
    await delay(400)
    yield* parts('a')
  }
  assert.equal(await read({ method: 'POST', body: slowly() }), 'ok')
})

test('a client that leaves ends the connection', async t => {
  const left = new AbortController()
  const { sockets, request } = await open(t, () => left.abort(new Error('gone')))
  await assert.rejects(request({ signal: left.signal }), /gone/)
  await once(sockets[0]!, 'close')
})

test('a client that leaves ends the connection also before it is open', async t => {
  const left = new AbortController()
  const accepted: Socket[] = []
  // It never answers the TLS handshake.
  await using server = createServer(socket => {
    accepted.push(socket.resume())
    left.abort(new Error('gone'))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  const { request } = await open(t, () => {}, { url, connectMs: 60_000 })
  await assert.rejects(request({ signal: left.signal }), /gone/)
  await once(accepted[0]!, 'close', { signal: AbortSignal.timeout(10_000) })
})

test('an origin may switch only to a protocol that was offered', async t => {
  const answer = (socket: Socket, text: string) =>
    socket.write(head('101 OK', `Upgrade: ${decodeURIComponent(text.split(' ')[1]!.slice(1))}`))
  const { request } = await open(t, answer)
  for (const [upgrade, chosen, expected, more] of [
    ['websocket', 'WebSocket', 101],
    ['a, SPDY/3.1', 'SPDY', 101],
    ['tcp', 'tcp', 101, upload()],
    ['not-h2c', 'h2c', 'malformed'],
    ['websocket', 'websocket, h2c', 'malformed'],
    ['websocket', '', 'malformed'],
  ] as const) {
    const outcome = await request({ ...more, upgrade, path: `/${encodeURIComponent(chosen)}` })
    assert.equal('failure' in outcome ? outcome.failure : outcome.status, expected, chosen)
  }
})

test('tiny chunks make the origin wait long before their content would', async t => {
  const [near, far] = duplexPair()
  const { request } = await open(t, () => {}, { connect: async () => near })
  far.once('data', () => far.write(head('200 OK', 'Transfer-Encoding: chunked')))
  const outcome = await request()
  assert.ok(!('failure' in outcome))
  far.write(`${'0'.repeat(200)}1\r\na\r\n`.repeat(2000))
  await eventually('the origin waits', () => near.isPaused())
  far.write('0\r\n\r\n')
  assert.equal((await collect(outcome.body, 1 << 24)).length, 2000)
})

test('closing can let requests finish', async t => {
  const { origin, read } = await open(t, socket => socket.write(ok))
  const running = read()
  await origin.close('finish')
  assert.deepEqual([await running, await read()], ['ok', 'down'])
})

test('TLS: a burst to a near origin reuses its first connections', async t => {
  t.mock.method(performance, 'now', () => 0)
  const { chain, key } = createTestCertificate('a.example')
  const { sockets, read } = await open(t, socket => socket.write(ok), { ca: chain, key })
  const bodies = await Promise.all(
    Array.from({ length: 60 }, () => read({ fields: [['Host', 'a.example']] })),
  )
  assert.deepEqual(bodies, Array(60).fill('ok'))
  assert.ok(sockets.length <= 30, `${sockets.length} connections`)
})

test('TLS: no request of a burst waits for the response to another', async t => {
  t.mock.method(performance, 'now', () => 0)
  const { chain, key } = createTestCertificate('a.example')
  const waiting: Socket[] = []
  const answer = (socket: Socket): void => {
    if (waiting.push(socket) === 20) for (const one of waiting) one.write(ok)
  }
  const { read } = await open(t, answer, { ca: chain, key })
  const bodies = await Promise.all(
    Array.from({ length: 20 }, () => read({ fields: [['Host', 'a.example']] })),
  )
  assert.deepEqual(bodies, Array(20).fill('ok'))
})

test('TLS: in a busy thread, the rest of a burst connects at once', async t => {
  let now = 0
  t.mock.method(performance, 'now', () => now)
  const connect = t.mock.fn(async () => duplexPair()[0])
  const { chain, key } = createTestCertificate('a.example')
  const { request } = await open(t, () => {}, { ca: chain, key, connect })
  const counts: number[] = []
  for (let i = 0; i < 20; i++) void request()
  for (now of [0, 0, 100]) {
    await new Promise(resolve => setImmediate(resolve))
    counts.push(connect.mock.callCount())
  }
  assert.deepEqual(counts, [1, 2, 20])
})

test('TLS: a connection serves one name, and a large body arrives whole after a pause', async t => {
  const { chain, key } = createTestCertificate('a.example')
  const large = Array.from({ length: 400_000 }, (_, i) => i).join()
  const answer = (socket: Socket) => socket.write(head('200 OK', `Content-Length: ${large.length}`) + large)
  const { sockets, request, read } = await open(t, answer, { ca: chain, key })
  const fields = [['Host', 'a.example:8443']] as const
  const outcome = await request({ fields })
  assert.ok(!('failure' in outcome))
  assert.equal(await Promise.race([outcome.ended, delay(100).then(() => 'paused')]), 'paused')
  assert.ok(Buffer.from(await collect(outcome.body, 1 << 24)).toString() === large)
  assert.ok((await read({ fields })) === large)
  assert.deepEqual(
    sockets.map(socket => (socket as TLSSocket).servername),
    ['a.example'],
  )
  assert.equal(await read({ fields: [['Host', 'b.example']] }), 'down')
})

/** Returns a function that visits a host. A failed connection starts a back-off that never ends. */
function visitorOf(origin: Origin) {
  const health = notesIn(new SharedCache(allocateSharedCache({ bytesMax: 65_536, entriesMax: 16 })), 1)
  const backoff = { now: () => 1, backoffMs: 1000, backoffMaxMs: 1000, health }
  const forward = forwardToOrigin({
    origin,
    name: 'edge',
    passesHost: true,
    meter: createMeter(),
    ...backoff,
  })
  return async (host: string) => {
    const { signal } = new AbortController()
    const request = { ...plain, target: '/', scheme: 'https', version: '1.1', authority: host, signal }
    const context = { request: { ...request, fields: [['Host', host]] }, authority: { host } }
    return await forward(context as unknown as RequestContext)
  }
}

test('a host that the certificate lacks does not shut out the visitors of other hosts', async t => {
  const { chain, key } = createTestCertificate('a.example')
  const { origin } = await open(t, socket => socket.write(ok), { ca: chain, key })
  const visit = visitorOf(origin)
  assert.deepEqual([(await visit('b.example')).status, (await visit('a.example')).status], [502, 200])
})

test('an error during the back-off names the cause of the failed connection', async t => {
  const connect = t.mock.fn(() => Promise.reject(new Fault('net/unreachable', 'the tunnel is closed')))
  const visit = visitorOf((await open(t, () => {}, { connect })).origin)
  for (const _ of [1, 2]) assert.match(`${(await visit('a.example')).failure}`, /the tunnel is closed/)
  assert.equal(connect.mock.callCount(), 1)
})

test('unused connections are limited, and the origin with most of them makes room', async t => {
  const lasting = `${head('200 OK', 'Keep-Alive: timeout=600', 'Content-Length: 2')}ok`
  const openAfter = async (requests: number): Promise<() => number> => {
    const streams: Duplex[] = []
    const connect = async (): Promise<Duplex> => {
      const [near, far] = duplexPair()
      far.on('error', () => {}).on('data', () => setImmediate(() => far.write(lasting)))
      streams.push(near)
      return near
    }
    const { read } = await open(t, () => {}, { connect })
    await Promise.all(Array.from({ length: requests }, () => read()))
    return () => streams.filter(stream => !stream.destroyed).length
  }
  const counts = [await openAfter(2), await openAfter(unusedMax + 5), await openAfter(3)]
  assert.deepEqual(
    counts.map(count => count()),
    [2, unusedMax - 5, 3],
  )
})

test('a switch before the end of the upload keeps the order of bytes in both directions', async t => {
  const [near, far] = duplexPair()
  const { request } = await open(t, () => {}, { connect: async () => near })
  let received = ''
  far.once('data', () => far.write(`${head('101 OK', 'Upgrade: tcp')}1`))
  far.on('error', () => {}).on('end', () => far.end())
  far.on('data', bytes => {
    received += bytes
  })
  async function* late(): AsyncGenerator<Uint8Array> {
    await eventually('the switch has arrived', () => near.isPaused() || near.destroyed)
    far.write('2')
    yield* parts('a', 'b')
  }
  const outcome = await request({ ...upload(), body: late(), upgrade: 'tcp' })
  assert.ok(!('failure' in outcome))
  assert.equal(Buffer.from(await collect(outcome.tunnel!(parts('c')), 10)).toString(), '12')
  assert.match(received, /\r\n\r\nabc$/)
})

test('a POST takes no connection that the origin may be closing', async t => {
  let now = 0
  t.mock.method(performance, 'now', () => now)
  const { sockets, read } = await open(t, socket => socket.write(ok))
  const connectionsAfter = async (unusedMs: number, method: string): Promise<number> => {
    now += unusedMs
    assert.equal(await read({ method }), 'ok')
    return sockets.length
  }
  assert.equal(await connectionsAfter(0, 'GET'), 1)
  assert.equal(await connectionsAfter(1990, 'GET'), 1)
  assert.equal(await connectionsAfter(100, 'POST'), 1)
  assert.equal(await connectionsAfter(1990, 'POST'), 2)
  await once(sockets[1]!.end(), 'close')
  assert.equal(await connectionsAfter(0, 'POST'), 3)
  assert.equal(await connectionsAfter(0, 'POST'), 4, 'this origin closes connections early')
})

for (const hasTls of [false, true])
  test(`a WebSocket takes a kept connection ${hasTls ? 'with' : 'without'} TLS, and loses no byte`, async t => {
    const { chain, key } = createTestCertificate('a.example')
    const large = Array.from({ length: 400_000 }, (_, i) => i).join()
    const answer = (socket: Socket, text: string) => {
      if (!text.includes('websocket')) return socket.write(ok)
      socket.write(`${head('101 OK', 'Upgrade: websocket')}first`)
      return socket.once('data', bytes => socket.end(bytes + large))
    }
    const { sockets, request, read } = await open(t, answer, hasTls ? { ca: chain, key } : {})
    const fields = [['Host', 'a.example']] as const
    await read({ fields })
    const outcome = await request({ fields, upgrade: 'websocket' })
    assert.ok(!('failure' in outcome))
    const received = await collect(outcome.tunnel!(withoutEnd('echo')), 1 << 24)
    assert.ok(Buffer.from(received).toString() === `firstecho${large}`)
    await outcome.ended
    assert.equal(sockets.filter(socket => socket.bytesRead > 0).length, 1)
  })
