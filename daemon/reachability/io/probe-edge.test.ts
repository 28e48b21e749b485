import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { type AddressInfo, createServer as createTcpServer, type Server } from 'node:net'
import { type TestContext, test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import { EdgeProber, type ProberOptions } from './probe-edge.ts'
import { ipv6Prober } from './probe-ipv6.ts'

async function portOf(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  return (server.address() as AddressInfo).port
}

const answer =
  (
    status: number,
    body: unknown,
    headers: Record<string, string> = { 'x-inxt-edge': 'edge', via: '1.1 edge' },
  ): RequestListener =>
  (_, response) =>
    response.writeHead(status, headers).end(JSON.stringify(body))
const current = answer(200, { state: 'served', sequence: 7 })
const badGateway = answer(502, 'Bad Gateway', {})

/** The registered port answers as `edge`, and the port of browsers as `front`. */
async function probe(
  t: TestContext,
  front: RequestListener,
  edge = current,
  https = 0,
  options: Partial<ProberOptions> = {},
): Promise<string> {
  const [httpPort, http] = [await portOf(t, createServer(edge)), await portOf(t, createServer(front))]
  const { closed, failing, failedSite } = await new EdgeProber({
    suffix: 'inxt',
    target: () => ({ address: '127.0.0.1', dnsPort: 0, httpPort, browserPorts: { http, https } }),
    nextSite: () => 'shop',
    sequenceOf: () => 7,
    isPrivate: false,
    ...options,
  }).ports()
  return [...closed.map(port => `closed ${port}`), ...failing, failedSite].join('')
}

test('a probe tells the failure of an edge from that of one site', async t => {
  const rows: [RequestListener, string][] = [
    [current, ''],
    [answer(200, { state: 'served', sequence: 8 }), ''],
    [answer(429, ''), ''],
    [answer(308, '', { location: 'https://shop.inxt/' }), ''],
    [answer(200, { state: 'served', sequence: 6 }), 'shop'],
    [answer(200, { state: 'unreadable', sequence: 7 }), 'shop'],
    [
      (request, response) => (request.headers.host === 'shop.inxt' ? badGateway : current)(request, response),
      'shop',
    ],
    [badGateway, 'HTTP'],
    [answer(200, 'Welcome to a web server', {}), 'HTTP'],
    [answer(200, 'x'.repeat(1e6), {}), 'HTTP'],
    [request => request.destroy(), 'HTTP'],
  ]
  for (const [i, [front, expected]] of rows.entries())
    assert.equal(await probe(t, front), expected, `row ${i}`)
})

test('the port of HTTPS must speak TLS', async t => {
  const unrecognizedName = Buffer.of(21, 3, 3, 0, 2, 2, 112)
  for (const [reply, expected] of [
    [unrecognizedName, ''],
    ['', 'HTTPS'],
    ['HTTP/1.1 502 Bad Gateway\r\n\r\n', 'HTTPS'],
  ] as const) {
    const server = createTcpServer(socket =>
      socket.on('error', () => {}).once('data', () => socket.end(reply)),
    )
    assert.equal(await probe(t, current, current, await portOf(t, server)), expected)
  }
})

test("what a proxy answers for the start page counts, unless it is the site's own failure", async t => {
  const edge = { 'x-inxt-edge': 'edge' }
  const passedOn: RequestListener = (request, response) =>
    answer(412, '', { ...edge, 'x-inxt-probe': `${request.headers['x-inxt-probe']}` })(request, response)
  const rows: [page: RequestListener, expected: string, isSiteAsked: boolean][] = [
    [passedOn, '', true],
    [answer(200, '', { ...edge, 'x-inxt-site': 'shop;sequence=7' }), '', true],
    [answer(500, ''), '', true],
    [answer(200, '', { ...edge, 'x-inxt-site': 'shop;sequence=6' }), 'shop', true],
    [badGateway, 'HTTP', true],
    [answer(412, '', { ...edge, 'x-inxt-probe': '1' }), 'HTTP', false],
  ]
  for (const [i, [page, ...expected]] of rows.entries()) {
    let isSiteAsked = false
    const found = await probe(t, (request, response) => {
      if (request.url !== '/') return current(request, response.setHeader('server', 'nginx'))
      isSiteAsked ||= request.headers.host === 'shop.inxt'
      page(request, response)
    })
    assert.deepEqual([found, isSiteAsked], expected, `row ${i}`)
  }
})

function proberAt(httpPort: number, http: number): EdgeProber {
  return new EdgeProber({
    suffix: 'inxt',
    target: () => ({ address: '127.0.0.1', dnsPort: 0, httpPort, browserPorts: { http, https: 0 } }),
    nextSite: () => 'shop',
    sequenceOf: () => 7,
    isPrivate: false,
  })
}

test('the pages of a proxy that adds no header field are probed after a change', async t => {
  let page = current
  const server = createServer((request, response) =>
    (request.url === '/' ? page : current)(request, response),
  )
  const port = await portOf(t, server)
  const prober = proberAt(port, port)
  const stale = answer(200, '', { 'x-inxt-edge': 'edge', 'x-inxt-site': 'shop;sequence=6' })
  const outcomes = []
  for (page of [stale, badGateway, current]) outcomes.push(await prober.site('shop'))
  server.close()
  outcomes.push(await prober.site('shop'))
  assert.deepEqual(outcomes, ['failed', 'failed', 'passed', 'unclear'])
})

test('an idle edge gets a page probe every five minutes, and more if its registered port reveals a front', async t => {
  let [now, pages] = [0, 0]
  t.mock.method(realClock, 'now', () => now)
  const server = createServer(current).on('request', ({ url, headers }) => {
    if (url === '/' && headers.host === 'shop.inxt') pages++
  })
  const [http, other] = [await portOf(t, server), await portOf(t, createServer(current))]
  for (const [httpPort, expected] of [
    [http, 2],
    [other, 10],
  ] as const) {
    const prober = proberAt(httpPort, http)
    pages = 0
    for (now = 0; now < 360_000; now += 9000) await prober.ports()
    assert.equal(pages, expected)
  }
})

/** A proxy that answers the start page of `shop` itself. */
const proxyWith =
  (page: RequestListener): RequestListener =>
  (request, response) =>
    (request.url === '/' && request.headers.host === 'shop.inxt' ? page : current)(
      request,
      response.setHeader('server', 'nginx'),
    )

test('only a team may put its own login in front of pages', async t => {
  for (const status of [401, 403]) {
    const front = proxyWith(answer(status, '', {}))
    assert.equal(await probe(t, front, current, 0, { isPrivate: true }), '')
    assert.equal(await probe(t, front), 'HTTP')
  }
})

test('one failing site among withdrawn ones is no failure of the edge', async t => {
  for (const withdrawn of [2, 500]) {
    const labels = ['shop', ...Array.from({ length: withdrawn }, (_, i) => `unpaid-${i}`), 'blog']
    let turn = 0
    const found = await probe(t, proxyWith(badGateway), current, 0, {
      nextSite: () => labels[turn++ % labels.length],
      sequenceOf: label => (label.startsWith('unpaid') ? undefined : 7),
    })
    assert.equal(found, 'shop')
  }
})

test("another operator's IPv6 address cannot lead a probe into the prober's machine", async t => {
  let connections = 0
  const http = await portOf(
    t,
    createServer(current).on('connection', () => connections++),
  )
  const target = () => ({
    address: '::ffff:7f00:1',
    dnsPort: 0,
    httpPort: http,
    browserPorts: { http, https: http },
  })
  const failing = async (isPrivate: boolean) =>
    (await ipv6Prober({ suffix: 'inxt', target, ownAddress: 'fd00::1', isPrivate }).ports(false)).failing
  assert.deepEqual([await failing(false), connections], [['HTTP', 'HTTPS'], 0])
  assert.deepEqual(await failing(true), [])
})
