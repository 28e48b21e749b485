// Requests that a shield relays: both pipelines, and the HTTP between them. TCP stands in for the channel.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type IncomingMessage, type RequestListener, request, type ServerResponse } from 'node:http'
import { connect, createServer, type Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { createMeter } from '../../../base/meter.ts'
import { listen, startEdge, startOrigin, type TestSite } from '../../../edge/io/testing-proxy.ts'
import { heldBytesMax } from '../../../edge/proxy/held-body.ts'
import type { OtherEdges } from '../../../edge/proxy/other-edges.ts'
import { emptyResponse, fieldValue, type Handler } from '../../../edge/semantics/message.ts'
import type { ChannelService } from '../../../overlay/io/peer-channel.ts'
import type { Host } from '../../host.ts'
import { serveAsShield } from './shield-channel.ts'
import { relayedMax, ShieldClients } from './shield-clients.ts'
import { connectToShield } from './shield-stream.ts'

const echo: RequestListener = (from, to) =>
  void buffer(from).then(
    body => to.end(body),
    () => {},
  )

interface Setup {
  readonly site?: TestSite
  readonly atShield?: TestSite
  readonly hasPurges?: boolean
  readonly pipeline?: Handler
  readonly open?: () => Promise<PassThrough>
}

async function relayed(t: TestContext, answer: RequestListener, setup: Setup = {}) {
  const { url, seen, server } = await startOrigin(t, answer)
  const site = { origin: url, settings: { shield: true }, ...setup.site }
  const shield = await startEdge(t, { ...site, ...setup.atShield })
  let service!: ChannelService
  const sent = { bytes: 0 }
  const host = {
    clock: { now: Date.now },
    usage: { add: ({ amount }: { amount: number }) => (sent.bytes += amount) },
    log: { error: assert.fail },
    sites: { labelOf: () => 'shop', trustedEdgesOf: () => [{ peer: 'edge' }] },
    peers: { channel: { listen: (_: string, given: ChannelService) => (service = given) } },
  } as unknown as Host
  const hasAll = (_: string, purges: string): boolean => setup.hasPurges ?? purges === ''
  serveAsShield(host, { hasAll }, () => setup.pipeline ?? shield.ingress)
  const streams: Socket[] = []
  const accept = (socket: Socket): void => {
    streams.push(socket)
    service.accept({ peer: 'edge', address: '192.0.2.2' }, '')(socket)
  }
  const port = await listen(t, createServer({ allowHalfOpen: true }, accept))
  const channel = { connect: setup.open ?? (async () => connect(port, '127.0.0.1')) }
  const clients = new ShieldClients({
    settings: { 'origin.connectMs': 20_000, 'origin.headMs': 60_000, 'origin.idleMs': 60_000 } as never,
    meter: createMeter(),
    now: Date.now,
    connect: peer => connectToShield(channel as never, peer),
  })
  t.after(() => clients.keepOnly([]))
  const shieldOf: OtherEdges['shieldOf'] = async (_label, _origin, _choice, use) =>
    clients.wayTo({ peer: 'shield', address: '192.0.2.1', purges: '' }, use)
  const edge = await startEdge(t, { ...site, otherEdges: { shieldOf } })
  const post = (body: string, headers = {}) => edge.send('/form', { method: 'POST', body, headers })
  const proxiesPassed = () => seen.map(({ headersDistinct }) => headersDistinct['cdn-loop']!.length)
  return { edge, shield, server, seen, streams, clients, post, proxiesPassed, sent }
}

const large = randomBytes(8 * heldBytesMax).toString('hex')
const chunked = { 'transfer-encoding': 'chunked' }

test('the origin gets bodies of any size, and the address and host of the visitor', async t => {
  const { edge, post, seen, proxiesPassed } = await relayed(t, echo)
  const headers = { 'x-forwarded-for': '203.0.113.9', 'x-forwarded-proto': 'https', 'x-inxt-shield': 'a' }
  await edge.send('/a%20b?c', { method: 'PUT', body: 'a', headers, localAddress: '127.0.0.9' })
  const names = ['host', 'x-forwarded-for', 'x-real-ip', 'x-forwarded-proto', 'x-inxt-shield', 'inxt-purges']
  assert.deepEqual(
    [seen[0]!.url, ...names.map(name => seen[0]!.headers[name])],
    ['/a%20b?c', 'shop.example', '127.0.0.9', '127.0.0.9', 'http', undefined, undefined],
  )
  for (const body of ['', 'a=b', large])
    for (const framing of [{}, chunked]) assert.ok((await post(body, framing)).text === body)
  assert.deepEqual(proxiesPassed(), Array(7).fill(2))
})

test('the shield counts the bodies that it sends, and its time does not reach the visitor', async t => {
  const { post, sent } = await relayed(t, echo)
  for (const body of ['a=b', large]) assert.equal((await post(body)).headers['x-inxt-took'], undefined)
  assert.equal(sent.bytes, 3 + large.length)
})

test('a visitor cannot make the shield decline by naming a purge', async t => {
  const { edge, post, proxiesPassed } = await relayed(t, echo)
  const headers = { 'Inxt-Purges': 'a=9' }
  await edge.send('/', { headers })
  await post('a=b', headers)
  assert.deepEqual(proxiesPassed(), [2, 2])
})

test('interim responses, bytes of fields and trailers reach the visitor', async t => {
  const { edge, proxiesPassed } = await relayed(t, ({ socket }) =>
    socket.write(
      'HTTP/1.1 102 \r\nLink: </a.css>\r\n\r\nHTTP/1.1 500 \r\nX-Name: caf\xe9\r\nSet-Cookie: a=1\r\n' +
        'Set-Cookie: b=2\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\nX-Sum: 1\r\n\r\n',
      'latin1',
    ),
  )
  const headers = { host: 'shop.example', te: 'trailers' }
  const sent = request({ host: '127.0.0.1', port: edge.port, method: 'POST', headers, agent: false })
  const interims: number[] = []
  sent.on('information', ({ statusCode }) => interims.push(statusCode)).end('a')
  const response: IncomingMessage = (await once(sent, 'response'))[0]
  assert.deepEqual(
    [response.statusCode, await text(response), response.headers['x-name'], response.headers['set-cookie']],
    [500, 'a', 'café', ['a=1', 'b=2']],
  )
  assert.deepEqual([interims, response.trailers, proxiesPassed()], [[102], { 'x-sum': '1' }, [2]])
})

const otherVersion = { find: () => ({ root: 'newer', sequence: 2 }), labelOfDomain: () => 'shop' }
const declining: Record<string, Setup> = {
  'has another version': { atShield: { ingress: { sites: otherVersion } } },
  'lacks a purge': { hasPurges: false },
  'refuses the request': { pipeline: () => emptyResponse(403, []) },
  'cannot be reached': { open: () => Promise.reject(new Fault('net/unreachable', 'no connection')) },
  'refuses the stream': {
    async open() {
      const stream = new PassThrough({ transform() {} })
      setImmediate(() => stream.destroy(new Fault('net/unreachable', 'this edge is starting')))
      return stream
    },
  },
}
for (const [why, setup] of Object.entries(declining))
  test(`a POST goes directly, whole and once, if the shield ${why}`, async t => {
    const { post, proxiesPassed } = await relayed(t, echo, setup)
    for (const body of ['a=b', large])
      for (const framing of [{}, chunked]) assert.ok((await post(body, framing)).text === body)
    assert.deepEqual(proxiesPassed(), [1, 1, 1, 1])
  })

test('a small POST goes directly if only the shield cannot reach the origin', async t => {
  const { post, proxiesPassed } = await relayed(t, echo, { atShield: { pull: { refuses: () => 'no' } } })
  assert.equal((await post('a=b')).text, 'a=b')
  assert.deepEqual(proxiesPassed(), [1])
})

test('a POST is not sent again if the shield dies, but a GET is', async t => {
  const { edge, post, streams, seen, proxiesPassed } = await relayed(t, (from, to) => {
    if (from.headersDistinct['cdn-loop']!.length === 1) to.end('direct')
    else for (const stream of streams) stream.destroy()
  })
  for (const body of ['', 'a=b', large]) assert.equal((await post(body)).status, 502)
  assert.equal((await edge.send('/page', { headers: { 'if-match': '"a"' } })).text, 'direct')
  assert.deepEqual(proxiesPassed(), [2, 2, 2, 2, 1])
  assert.equal(seen.filter(({ method }) => method === 'POST').length, 3)
})

test('a POST that the origin drops is not sent again', async t => {
  const { post, proxiesPassed } = await relayed(t, ({ socket }) => socket.destroy())
  assert.equal((await post('a=b')).status, 502)
  assert.deepEqual(proxiesPassed(), [2])
})

test('a POST may finish at a shield that leaves', async t => {
  const { post, clients } = await relayed(t, (from, to) => {
    clients.keepOnly([])
    echo(from, to)
  })
  assert.equal((await post('a=b')).text, 'a=b')
})

test('a relayed request gets no copy of the shield, and a POST ends that copy', async t => {
  let version = 0
  const { edge, shield, post } = await relayed(t, (_, to) =>
    to.writeHead(200, { 'cache-control': 'max-age=600', 'x-version': ++version }).end(),
  )
  await shield.send('/form')
  assert.equal((await edge.send('/form', { method: 'HEAD' })).headers['x-version'], '2')
  assert.equal((await shield.send('/form')).isHit, true)
  await post('a=b')
  assert.equal((await shield.send('/form')).isHit, false)
})

test('a relayed request is marked beside its version', async t => {
  const versions: (string | undefined)[] = []
  const pipeline: Handler = ({ fields }) => {
    versions.push(fieldValue(fields, 'x-inxt-shield'))
    return emptyResponse(409, [])
  }
  const { edge } = await relayed(t, echo, { pipeline })
  await edge.send('/')
  await edge.send('/', { method: 'HEAD' })
  assert.deepEqual(versions, ['root', 'root; relay'])
})

test('only the first edge applies the rules', async t => {
  const atShield = { access: [{ path: '/*', allow: ['192.0.2.0/24'] }] }
  const { post, shield, proxiesPassed } = await relayed(t, echo, { atShield })
  assert.equal((await shield.send('/form')).status, 403)
  assert.equal((await post('a=b')).text, 'a=b')
  assert.deepEqual(proxiesPassed(), [2])
})

test('a shield that is named by its address relays nothing', async t => {
  const { post, proxiesPassed } = await relayed(t, echo, { site: { settings: { shield: '192.0.2.1' } } })
  await post('a=b')
  assert.deepEqual(proxiesPassed(), [1])
})

test('a WebSocket passes the shield in both directions, and ends with the visitor', async t => {
  const { edge, server } = await relayed(t, echo)
  // The WebSocket then finds a used stream.
  await edge.send('/')
  const headers = { host: 'shop.example', connection: 'upgrade', upgrade: 'websocket' }
  const sent = request({ host: '127.0.0.1', port: edge.port, headers, agent: false }).end()
  const [from, far] = await once(server, 'upgrade')
  far.write('HTTP/1.1 101 \r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n')
  far.pipe(far)
  const [, near] = await once(sent, 'upgrade')
  near.end(large)
  assert.ok((await text(near)) === large)
  assert.equal(from.headersDistinct['cdn-loop'].length, 2)
})

test('requests beyond the limit go directly, until others have ended', async t => {
  const waiting: ServerResponse[] = []
  const site = { settings: { shield: true, concurrency: 200 } }
  const { post, proxiesPassed } = await relayed(t, (_, to) => waiting.push(to), { site })
  for (const count of [relayedMax + 2, 1]) {
    const posts = Array.from({ length: count }, () => post('a=b'))
    await eventually('all requests', async () => waiting.length === count)
    for (const to of waiting.splice(0)) to.end()
    await Promise.all(posts)
  }
  assert.equal(proxiesPassed().filter(count => count === 1).length, 2)
})

const prose = 'All work and no play makes a long page. '.repeat(5000)
const sentBytes = (streams: Socket[]): number => streams.reduce((sum, one) => sum + one.bytesWritten, 0)

test('text leaves the shield compressed, and reaches the visitor as the origin sent it', async t => {
  const { edge, streams, seen, proxiesPassed } = await relayed(t, ({ url }, to) => {
    to.setHeader('content-type', 'text/html').setHeader('etag', '"v1"')
    to.setHeader('cache-control', url === '/cached' ? 'max-age=600' : 'no-store')
    if (url === '/chunked') to.write('')
    to.end(prose)
  })
  for (const path of ['/cached', '/cached', '/private', '/chunked']) {
    const { text, headers } = await edge.send(path)
    assert.ok(text === prose)
    assert.deepEqual(
      ['etag', 'content-length', 'content-encoding', 'te'].map(name => headers[name]),
      ['"v1"', path === '/chunked' ? undefined : `${prose.length}`, undefined, undefined],
    )
  }
  assert.deepEqual(proxiesPassed(), [2, 2, 2])
  assert.equal(seen[0]!.headers['te'], undefined)
  assert.ok(sentBytes(streams) < prose.length / 10)
})

test('the shield does not compress what the owner or the origin has excluded', async t => {
  for (const [compress, control] of [
    [false, 'no-store'],
    [true, 'no-transform'],
  ] as const) {
    const { edge, streams } = await relayed(
      t,
      (_, to) => to.setHeader('content-type', 'text/html').setHeader('cache-control', control).end(prose),
      { site: { settings: { shield: true, compress } } },
    )
    assert.ok((await edge.send('/')).text === prose)
    assert.ok(sentBytes(streams) > prose.length)
  }
})

test('an origin cannot make an edge decompress its response', async t => {
  const { edge, proxiesPassed } = await relayed(t, (_, to) => to.setHeader('te', 'unknown').end('plain'))
  assert.equal((await edge.send('/')).text, 'plain')
  assert.deepEqual(proxiesPassed(), [2])
})

test('compressed text passes piece by piece, and ends at the origin when the visitor leaves', async t => {
  const closed = Promise.withResolvers()
  const { edge } = await relayed(t, (_, to) => {
    to.setHeader('content-type', 'text/plain').once('close', closed.resolve).write('first')
  })
  const sent = request({
    host: '127.0.0.1',
    port: edge.port,
    headers: { host: 'shop.example' },
    agent: false,
  })
  const response: IncomingMessage = (await once(sent.end(), 'response'))[0]
  assert.equal(`${(await once(response, 'data'))[0]}`, 'first')
  response.destroy()
  await closed.promise
})
