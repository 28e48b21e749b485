import assert from 'node:assert/strict'
import type { RequestListener } from 'node:http'
import { type TestContext, test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { createOrigin } from '../io/origin/origin-client.ts'
import { serveHttp } from '../io/server.ts'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'
import { type Handler, withChanges } from '../semantics/message.ts'
import type { ShieldWay } from './other-edges.ts'
import { readEdgeRequest } from './shield-field.ts'

/** Starts an origin, a shield that serves the version `root`, and an edge that uses it. */
async function shielded(
  t: TestContext,
  answer: RequestListener,
  root = 'root',
  pull = {},
  cache: object[] = [],
) {
  const { url, seen } = await startOrigin(t, answer)
  const site = { origin: url, settings: { shield: true }, cache }
  const sites = { find: () => ({ root, sequence: 1 }), labelOfDomain: () => 'shop' }
  const shield = await startEdge(t, { ...site, pull, ingress: { sites } })
  const ingress: Handler = request =>
    shield.ingress(withChanges(request, { fromEdge: readEdgeRequest(request.fields) }))
  const server = await serveHttp({
    address: '127.0.0.1',
    port: 0,
    ingress,
    log: silentLog,
    meter: createMeter(),
  })
  const way = createOrigin({
    url: `http://127.0.0.1:${server.port}`,
    connectMs: 20_000,
    headMs: 60_000,
    idleMs: 60_000,
  })
  t.after(() => Promise.all([way.close(), server.close(0)]))
  const { send } = await startEdge(t, {
    ...site,
    otherEdges: { shieldOf: async (...question) => (question[3] === 'cache' ? way : undefined) },
  })
  const proxiesPassed = () => seen.map(({ headersDistinct }) => headersDistinct['cdn-loop']!.length)
  return { send, shield, seen, proxiesPassed }
}

test('a request that the origin drops behind the shield is not sent again', async t => {
  const { send, proxiesPassed } = await shielded(t, ({ socket }) => socket.destroy())
  assert.equal((await send('/once')).status, 502)
  assert.deepEqual(proxiesPassed(), [2])
})

test('a shield with another version of the site declines before it asks the origin', async t => {
  const { send, proxiesPassed } = await shielded(t, (_, to) => to.end('page'), 'newer')
  assert.equal((await send('/once')).text, 'page')
  assert.deepEqual(proxiesPassed(), [1])
})

test('an edge that has seen a 404 does not take the copy of the shield', async t => {
  let status = 200
  const { send, seen } = await shielded(t, (_, to) =>
    to.writeHead(status, { 'cache-control': 'max-age=600' }).end(),
  )
  await send('/file')
  assert.equal(seen[0]!.headers['x-inxt-shield'], undefined)
  status = 404
  await send('/file', { method: 'HEAD', headers: { 'cache-control': 'no-cache' } })
  status = 503
  assert.equal((await send('/file')).status, 503)
})

for (const rules of [[], [{ path: '/*', ignoreReloads: true }]])
  test(`an author gets the new page from a shield that was not told, with ${rules.length} rules`, async t => {
    let version = 0
    const answer: RequestListener = ({ method, url }, to) => {
      if (method === 'GET') to.writeHead(200, { 'cache-control': 'max-age=600' }).end(`${version}`)
      else to.writeHead(303, { location: '/page' }).end(`${url} ${++version}`)
    }
    const { shield, send } = await shielded(t, answer, 'root', {}, rules)
    await shield.send('/page')
    for (const wanted of ['1', '2', '3']) {
      await send('/edit', { method: 'POST' })
      assert.equal((await send('/page')).text, wanted)
      assert.deepEqual(await shield.send('/page').then(({ text, isHit }) => [text, isHit]), [wanted, true])
    }
  })

test('a file without a lifetime comes from the shield once the origin has confirmed it', async t => {
  const { send, shield, seen } = await shielded(t, ({ headers }, to) =>
    to
      .writeHead(headers['if-none-match'] ? 304 : 200, { etag: '"1"', 'content-type': 'image/png' })
      .end('photo'),
  )
  await shield.send('/a.png')
  assert.equal((await send('/a.png')).text, 'photo')
  assert.deepEqual(
    seen.map(({ headers }) => headers['if-none-match']),
    [undefined, '"1"'],
  )
})

test('an edge does not take a copy whose lifetime the shield has guessed', async t => {
  const fields = { 'last-modified': new Date(0).toUTCString() }
  const answer: RequestListener = ({ headers }, to) => to.writeHead(200, fields).end(headers.from)
  const { send, shield } = await shielded(t, answer, 'root', {
    heuristic: { share: 0.1, lifetimeMaxMs: 60_000 },
  })
  await shield.send('/file', { headers: { from: 'a' } })
  assert.equal((await shield.send('/file', { headers: { from: 'b' } })).text, 'a')
  assert.equal((await send('/file', { headers: { from: 'b' } })).text, 'b')
})

test('an edge takes only public copies from a laxer shield, and all copies from a strict one', async t => {
  const { url: origin } = await startOrigin(t, (_, to) => to.end('own page'))
  const { url } = await startOrigin(t, (from, to) => {
    const control = from.url === '/public' ? 'public, max-age=60' : 'max-age=60'
    const how = from.url === '/miss' ? 'inxt; fwd=uri-miss; fwd-status=200; stored' : 'inxt; hit; ttl=50'
    to.writeHead(200, {
      'x-inxt-shield': 'root',
      'x-inxt-credentials': 'private',
      'cache-status': how,
      'cache-control': control,
    }).end('copy')
  })
  const way = createOrigin({ url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000 })
  t.after(() => way.close())
  const { send } = await startEdge(t, {
    origin,
    settings: { shield: true },
    otherEdges: { shieldOf: async () => way },
  })
  const texts = []
  for (const path of ['/account', '/public', '/miss']) texts.push((await send(path)).text)
  assert.deepEqual(texts, ['own page', 'copy', 'copy'])

  const later = await shielded(t, (_, to) => to.writeHead(200, { 'cache-control': 'max-age=60' }).end('page'))
  await later.shield.send('/page')
  const { text, headers } = await later.send('/page')
  assert.deepEqual([text, headers['x-inxt-credentials'], later.seen.length], ['page', undefined, 1])
})

test('an edge does not take a slice without a lifetime with which a shield of 0.7.0 hides an outage', async t => {
  const range = { etag: '"1"', 'content-range': 'bytes 0-0/9000000' }
  const { url: origin } = await startOrigin(t, (_, to) => to.writeHead(503).end())
  const how = { 'x-inxt-shield': 'root', 'cache-status': 'inxt; fwd=partial; fwd-status=503; stored; ttl=-5' }
  const { url, seen } = await startOrigin(t, (_, to) => to.writeHead(206, { ...range, ...how }).end('a'))
  const way = createOrigin({ url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000 })
  t.after(() => way.close())
  const otherEdges = { shieldOf: async () => way }
  const { send } = await startEdge(t, { origin, settings: { shield: true }, otherEdges })
  assert.equal((await send('/file', { headers: { range: 'bytes=0-0' } })).status, 503)
  assert.equal(seen.length, 1)
})

/** Starts an edge whose first way is silent until a check, after `undecided` others, has returned `verdict`. */
async function withLateWay(t: TestContext, first: 'shield' | 'origin', verdict: ShieldWay, undecided = 0) {
  const checked = Promise.withResolvers<void>()
  const serve = (name: string) =>
    startOrigin(t, async (from, to) => {
      const isLost = name === first && verdict !== 'quicker' && from.method === 'GET'
      if (name === first) await checked.promise
      if (!isLost) to.writeHead(200, name === 'shield' ? { 'x-inxt-shield': 'root' } : {}).end(name)
    })
  const [origin, shield] = [await serve('origin'), await serve('shield')]
  const way = createOrigin({ url: shield.url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000 })
  t.after(() => way.close())
  let usesShield = first === 'shield'
  const otherEdges = {
    shieldOf: async () => (usesShield ? way : undefined),
    async checkWays(): Promise<ShieldWay> {
      if (undecided-- > 0) return 'slower'
      usesShield = verdict !== 'broken'
      checked.resolve()
      return verdict
    },
  }
  const { send } = await startEdge(t, { origin: origin.url, settings: { shield: true }, otherEdges })
  return { send, count: () => origin.seen.length + shield.seen.length }
}

for (const [first, verdict, answeredBy] of [
  ['shield', 'broken', 'origin'],
  ['origin', 'only', 'shield'],
  ['shield', 'quicker', 'shield'],
  ['origin', 'quicker', 'origin'],
] as const)
  test(`a late GET to the ${first} is answered by the ${answeredBy} after "${verdict}", and a POST stays`, async t => {
    const [page, form] = [await withLateWay(t, first, verdict), await withLateWay(t, first, verdict)]
    const answers = await Promise.all([page.send('/'), form.send('/', { method: 'POST' })])
    assert.deepEqual(
      answers.map(({ text }) => text),
      [answeredBy, first],
    )
    assert.deepEqual([page.count(), form.count()], [first === answeredBy ? 1 : 2, 1])
  })

test('a late GET changes its way if only a later check finds one that works', {
  timeout: 30_000,
}, async t => {
  const edges = [await withLateWay(t, 'origin', 'only', 1), await withLateWay(t, 'shield', 'broken', 1)]
  const texts = await Promise.all(edges.map(async ({ send }) => (await send('/')).text))
  assert.deepEqual([...texts, ...edges.map(({ count }) => count())], ['shield', 'origin', 2, 2])
})

test('without a shield, the first edge that has a copy serves it while the origin is down', async t => {
  const origin = await startOrigin(t, (_, to) => to.end())
  origin.server.close()
  const edges = await Promise.all(
    ['without', 'with', 'unasked'].map(name =>
      startOrigin(t, ({ url }, to) =>
        name === 'without' || url !== '/page'
          ? to.writeHead(502).end()
          : to.writeHead(200, { 'x-inxt-shield': 'root' }).end(name),
      ),
    ),
  )
  const ways = new Map(
    edges.map(({ url }) => [url, createOrigin({ url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000 })]),
  )
  t.after(() => Promise.all([...ways.values()].map(way => way.close())))
  const { send } = await startEdge(t, {
    origin: origin.url,
    settings: { shield: true },
    otherEdges: {
      sparesOf: async () => [...ways.keys()],
      shieldOf: async (_label, _origin, edge) => ways.get(`${edge}`),
    },
  })
  assert.equal((await send('/page')).text, 'with')
  assert.equal((await send('/page', { method: 'POST' })).status, 502)
  assert.deepEqual(
    edges.map(({ seen }) => seen.length),
    [1, 1, 0],
  )
  assert.equal((await send('/other')).status, 502)
})

test('a slow GET that the shield has declined is not repeated because the shield is broken', async t => {
  let checks = 0
  const late = Promise.withResolvers<void>()
  const origin = await startOrigin(t, (_, to) => void late.promise.then(() => to.end('page')))
  const shield = await startOrigin(t, (_, to) => to.writeHead(502).end())
  const way = createOrigin({ url: shield.url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000 })
  t.after(() => way.close())
  const checkWays = async (): Promise<ShieldWay> => {
    if (++checks === 2) setImmediate(late.resolve)
    return 'broken'
  }
  const otherEdges = { shieldOf: async () => way, checkWays }
  const { send } = await startEdge(t, { origin: origin.url, settings: { shield: true }, otherEdges })
  assert.deepEqual([(await send('/once')).text, origin.seen.length], ['page', 1])
})
