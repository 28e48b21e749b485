// What an origin receives of a visitor's request, and what the visitor receives of its response.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request, type ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { BodyQueue } from '../io/body-queue.ts'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'
import { noBody } from '../semantics/body.ts'
import { Canceller } from '../semantics/cancellation.ts'
import { fieldValue } from '../semantics/message.ts'

test('the origin gets what a rule captures as it was sent', async t => {
  const { url } = await startOrigin(t, (from, to) => to.end(from.url))
  const rules = [
    '/admin/* /404.html 404!',
    '/old/* https://new.example/:splat 301!',
    `/api/* ${url}/v1/:splat 200`,
    `/pkg/:name/info ${url}/p/:name 200`,
    `/img-*.png ${url}/i/:splat 200`,
    `/find/* ${url}/?q=:splat 200`,
    `/* ${url}/:splat 200`,
  ]
  const { send } = await startEdge(t, { files: { _redirects: rules.join('\n') } })
  for (const [path, expected = path] of [
    ['/@team%2Ftool'],
    ['/c%2B%2B;v=1?a=%2b+%E9&&b'],
    ['//resize/https://img.example//a.png?'],
    ['/caf%E9.html'],
    ['/api//a%2fb/%41/', '/v1//a%2fb/%41/'],
    ['/pkg/@team%2Ftool/info', '/p/@team%2Ftool'],
    ['/%69mg-a%2Bb.p%6Eg', '/i/a%2Bb'],
    ['/find/a&b', '/?q=a%26b'],
  ] as const) {
    assert.equal((await send(path)).text, expected)
    assert.equal((await send(path, { method: 'POST' })).text, expected)
  }
  assert.equal((await send('/old/a%2Fb%E9')).headers.location, 'https://new.example/a%2Fb%E9')
  for (const path of ['/admin%2Fusers', '/api/..%2Fsecret', '/api/%2e%2e/secret'])
    assert.equal((await send(path)).status, 400, path)
  assert.equal((await send('/admin%2Fusers', { method: 'POST' })).status, 405)
})

test('the owner chooses the Host, and visitors cannot forge what origins trust', async t => {
  const { url: origin, seen } = await startOrigin(t, (_, to) => to.end())
  const names = [
    'CF-Connecting-IP',
    'True-Client-IP',
    'X_Forwarded_For',
    'X.Forwarded.For',
    'X-Original-URL',
    'X-Original-Method',
    'X_Original_Forwarded_For',
    'X-Real-IP',
    'Proxy',
  ]
  const headers = Object.fromEntries([...names, 'X_Key'].map(name => [name, 'forged']))
  const secrets = { KEY: 'right\n' }
  const secretHeaders = { 'X-Key': 'KEY' }
  for (const [settings, host] of [
    [{ secretHeaders }, 'shop.example'],
    [{ secretHeaders, host: 'origin' }, new URL(origin).host],
    [{ secretHeaders, host: 'backend.internal', addressHeader: 'CF-Connecting-IP' }, 'backend.internal'],
  ] as const) {
    await (await startEdge(t, { origin, settings, secrets })).send('/', { headers })
    const got = seen.at(-1)!.headers
    const address = got['addressHeader' in settings ? 'cf-connecting-ip' : 'x-real-ip']
    assert.deepEqual([got.host, got['x-key'], address], [host, 'right', '127.0.0.1'])
    assert.doesNotMatch(JSON.stringify(got), /forged/)
  }
  const { status, text } = await (await startEdge(t, { origin, settings: { secretHeaders } })).send('/')
  assert.deepEqual([status, seen.length], [502, 3])
  assert.match(text, /the secret KEY is not set/)
})

test('fields of the application arrive, even if their names resemble those of proxies', async t => {
  const { url: origin, seen } = await startOrigin(t, (_, to) => to.end())
  const headers = { 'x-original-filename': 'a.txt', 'x-original-format': 'raw', 'x-hostname': 'laptop' }
  await (await startEdge(t, { origin })).send('/', { headers })
  assert.partialDeepStrictEqual(seen[0]!.headers, headers)
})

test('every upgrade passes, except to a protocol that carries further requests', async t => {
  const { url: origin, server } = await startOrigin(t, ({ headers }, to) => to.end(headers.upgrade ?? 'none'))
  server.on('upgrade', async (from, socket) => {
    const received = await text(from)
    socket.write(`HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: ${from.headers.upgrade}\r\n\r\n`)
    socket.once('data', (part: Buffer) => socket.end(`${received}${part}`))
  })
  const { port, send } = await startEdge(t, { origin, settings: {} })
  for (const [method, upgrade, body, passed = upgrade] of [
    ['POST', 'tailscale-control-protocol', ''],
    ['POST', 'tcp', '{"Tty":true}'],
    ['GET', 'SPDY/3.1', ''],
    ['GET', 'h2c, websocket', '', 'websocket'],
  ] as const) {
    const headers = { host: 'shop.example', connection: 'Upgrade', upgrade }
    const asked = request({ host: '127.0.0.1', port, method, headers, agent: false }).end(body)
    asked.on('response', ({ statusCode }) => asked.emit('error', new Error(`${upgrade} got ${statusCode}`)))
    const [response, socket] = await once(asked, 'upgrade')
    socket.write('ping')
    assert.deepEqual(
      [response.headers.upgrade, `${(await once(socket, 'data'))[0]}`],
      [passed, `${body}ping`],
    )
    socket.destroy()
  }
  for (const upgrade of [
    'h2c',
    'H2C',
    'h2c-14',
    'h2',
    'HTTP/2.0',
    'TLS/1.2, HTTP/1.1',
    'a h2c',
    '"h2c"',
    ',',
  ])
    assert.equal((await send('/', { headers: { connection: 'Upgrade', upgrade } })).text, 'none', upgrade)
})

test('cookies keep a Domain of the owner, and none that reaches other sites', async t => {
  const { url: origin } = await startOrigin(t, ({ url }, to) =>
    to.setHeader('Set-Cookie', `a=b; Domain=${url!.slice(1)}`).end(),
  )
  const { send } = await startEdge(t, { origin, settings: {} })
  for (const [host, domain, isKept] of [
    ['www.shop.example', '.Shop.example', true],
    ['www.shop.example', 'other.example', false],
    ['shop.cdn.example.org', 'shop.cdn.example.org', true],
    ['shop.cdn.example.org', 'cdn.example.org', false],
    ['www.example.org', 'example.org', false],
  ] as const) {
    const { headers } = await send(`/${domain}`, { headers: { host } })
    assert.deepEqual(headers['set-cookie'], [isKept ? `a=b; Domain=${domain}` : 'a=b'], `${host} ${domain}`)
  }
})

test('a challenge that is not of the edges reaches the origin, and no file', async t => {
  const { url: origin } = await startOrigin(t, (_, to) => to.end('of the origin'))
  const ingress = {
    challenges: async (_: string, token: string) => (token === 'ours' ? 'of the edge' : undefined),
  }
  const { send } = await startEdge(t, { origin, ingress })
  assert.equal((await send('/.well-known/acme-challenge/ours')).text, 'of the edge')
  assert.equal((await send('/.well-known/acme-challenge/theirs')).text, 'of the origin')
  const files = await startEdge(t, { files: { _redirects: '/* /a.txt 200', 'a.txt': 'a file' } })
  assert.equal((await files.send('/.well-known/acme-challenge/theirs')).status, 404)
})

test('an origin without TLS that demands it gets an explanation instead of an endless redirect', async t => {
  const { url: origin } = await startOrigin(t, ({ headers, url }, to) =>
    to.writeHead(301, { location: `https://${headers.host}${url === '/old' ? '/new' : url}` }).end(),
  )
  const { ingress, send } = await startEdge(t, { origin, settings: {} })
  assert.equal((await send('/a')).headers.location, 'https://shop.example/a')
  const visit = {
    method: 'GET',
    version: '1.1',
    secure: true,
    body: noBody,
    client: '',
    receivedAt: 0,
  } as const
  const secure = (target: string) =>
    ingress({ ...visit, target, fields: [['Host', 'shop.example']], signal: t.signal })
  assert.equal((await secure('/a')).status, 502)
  assert.equal(fieldValue((await secure('/old')).fields, 'location'), 'https://shop.example/new')
})

test('a burst of long polls is accepted, and pages pass it', async t => {
  const polls: ServerResponse[] = []
  const { url: origin } = await startOrigin(t, ({ url }, to) => (url === '/page' ? to.end() : polls.push(to)))
  const { send } = await startEdge(t, { origin, pull: { requestsPerSiteMax: 16, connectionsMax: 16 } })
  const waiting = Array.from({ length: 100 }, (_, i) => send(`/poll/${i}`))
  assert.equal((await send('/page')).status, 200)
  await eventually('the requests reach the origin', () => polls.length === 100)
  assert.equal((await send('/page')).status, 200)
  for (const poll of polls) poll.end('news')
  for (const { text } of await Promise.all(waiting)) assert.equal(text, 'news')
})

test('`_headers` applies to a listed origin', async t => {
  const { url: origin } = await startOrigin(t, (_, to) => to.setHeader('X-Powered-By', 'PHP').end())
  const files = { _headers: '/*\n  X-Frame-Options: DENY\n  ! X-Powered-By\n  Content-Encoding: br' }
  const fieldsWith = async (site: { settings?: object }) => {
    const { headers } = await (await startEdge(t, { origin, files, ...site })).send('/')
    return [headers['x-frame-options'], headers['x-powered-by'], headers['content-encoding']]
  }
  assert.deepEqual(await fieldsWith({ settings: {} }), ['DENY', undefined, undefined])
  assert.deepEqual(await fieldsWith({ settings: { applyHeaders: false } }), [undefined, 'PHP', undefined])
  assert.deepEqual(await fieldsWith({}), [undefined, 'PHP', undefined])
})

test('a personal response needs no abort signal and no stream', async t => {
  const { url: origin } = await startOrigin(t, (_, to) =>
    to.setHeader('Cache-Control', 'private').end('yours'),
  )
  const { send } = await startEdge(t, { origin, settings: {} })
  await send('/first')
  const signals = t.mock.getter(Canceller.prototype, 'signal')
  const streams = t.mock.method(BodyQueue.prototype, 'push')
  for (const path of ['/first', '/second']) assert.equal((await send(path)).text, 'yours')
  assert.deepEqual([signals.mock.callCount(), streams.mock.callCount()], [0, 0])
})

test('the limit of the owner holds, and a visitor does not wait for a page in the backlog of a scraper', async t => {
  const held: ServerResponse[] = []
  const { url: origin, seen } = await startOrigin(t, (_, to) => held.push(to))
  const { send, counts } = await startEdge(t, { origin, settings: { concurrency: 1 } })
  const scraped: Promise<unknown>[] = []
  for (let i = 1; i <= 40; i++) {
    scraped.push(send(`/${i}`))
    await eventually('the request has arrived', () => counts()['origin.requests'] === i)
  }
  const visit = send('/40', { localAddress: '127.0.0.2' })
  await eventually('the visitor has a request of their own', () => counts()['origin.requests'] === 41)
  for (let i = 0; i < 41; i++) {
    await eventually('the next request reaches the origin', () => held.length > i)
    assert.equal(held.length, i + 1)
    held[i]!.end('page')
  }
  assert.deepEqual([seen[1]!.url, (await visit).text], ['/40', 'page'])
  await Promise.all(scraped)
})
