// What the owner of a site controls of its cache: rules, purges, compression and slices.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { RequestListener, ServerResponse } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { describe, test } from 'node:test'
import { brotliDecompressSync, createGunzip, gunzipSync } from 'node:zlib'
import { eventually } from '../../base/io/eventually.ts'
import type { Purge } from '../cache/purge-request.ts'
import { sliceBytes, startEdge, startOrigin } from '../io/testing-proxy.ts'
import { pattern } from '../io/testing-server.ts'

const hour = { 'Cache-Control': 'max-age=3600' }

describe('cache rules', () => {
  const echo: RequestListener = ({ url, headers }, to) =>
    to
      .writeHead(200, url === '/private' ? { 'Cache-Control': 'private' } : {})
      .end(`${url} ${headers.cookie}`)

  test('a lifetime applies to anonymous visitors only, with the keyed cookies and parameters', async t => {
    const { url: origin, seen } = await startOrigin(t, echo)
    const rule = {
      path: '/*',
      lifetime: '1h',
      ignoreCookies: '_ga*',
      keyCookies: 'lang',
      ignoreQuery: 'utm_*',
    }
    const { send } = await startEdge(t, { origin, cache: [{ path: '/cart/*', bypass: true }, rule] })
    for (const [path, cookie, text, isHit] of [
      ['/a?utm_source=x&p=1', '_ga=1', '/a?p=1 undefined', false],
      ['/a?p=1&utm_medium=y', '_gat=2', '/a?p=1 undefined', true],
      ['/a?p=1', 'lang=de; _ga=1', '/a?p=1 lang=de', false],
      ['/a?p=1', '_ga=2; lang=de', '/a?p=1 lang=de', true],
      ['/a?p=1', 'session=ann', '/a?p=1 session=ann', false],
      ['/a?p=1', 'session=bob', '/a?p=1 session=bob', false],
      ['/a?p=1', '', '/a?p=1 undefined', true],
      ['/private', '', '/private undefined', false],
      ['/private', '', '/private undefined', false],
      ['/cart/1?utm_a=1', '_ga=1', '/cart/1?utm_a=1 _ga=1', false],
      ['/cart/1?utm_a=1', '_ga=1', '/cart/1?utm_a=1 _ga=1', false],
    ] as const) {
      const got = await send(path, { headers: { cookie } })
      assert.deepEqual([got.text, got.isHit], [text, isHit], `${path} ${cookie}`)
    }
    assert.ok(seen.every(({ headers }) => headers['inxt-variant'] === undefined))
    await send('/a?p=1', { method: 'POST', headers: { cookie: 'session=ann' } })
    assert.equal((await send('/a?p=1')).isHit, false)
  })

  test('a lifetime does not apply to a request with credentials in any usual field', async t => {
    const { url: origin } = await startOrigin(t, ({ url, headers }, to) => to.end(headers[url!.slice(1)]))
    const { send } = await startEdge(t, { origin, cache: [{ path: '/*', lifetime: '1h' }] })
    for (const name of ['authorization', 'x-api-key', 'apikey', 'private-token', 'x-auth', 'x-session-id'])
      for (const user of ['ann', '', 'bob']) {
        const headers = user === '' ? {} : { [name]: user }
        assert.equal((await send(`/${name}`, { headers })).text, user, name)
      }
    assert.equal((await send('/apikey', { headers: { 'x-requested-with': 'fetch' } })).isHit, true)
  })

  test('reloads, cookies that bypass, a key of some parameters, and stale responses for errors', async t => {
    let status = 200
    const { url: origin } = await startOrigin(t, ({ url }, to) =>
      to.writeHead(status, url === '/' ? hour : { 'Cache-Control': 'max-age=0', ETag: '"1"' }).end('page'),
    )
    const cache = [
      { path: '/', ignoreReloads: true, bypassCookies: 'wordpress_logged_in_*', keyQuery: [] },
      { path: '/kept', staleOnError: '1d' },
    ]
    const { send } = await startEdge(t, { origin, cache })
    for (const path of ['/', '/kept', '/other']) await send(path)
    assert.equal((await send('/?x', { headers: { 'cache-control': 'no-cache' } })).isHit, true)
    assert.equal((await send('/', { headers: { cookie: 'wordpress_logged_in_1=a' } })).isHit, false)
    status = 503
    assert.deepEqual([(await send('/kept')).status, (await send('/other')).status], [200, 503])
  })
})

describe('a purge', () => {
  test('removes what it names, by the paths that visitors use', async t => {
    const { url } = await startOrigin(t, (from, to) =>
      to.writeHead(200, { ...hour, 'Cache-Tag': `all, T${from.url!.length}`, 'Surrogate-Key': 'x y' }).end(),
    )
    const files = { _redirects: `/api/* ${url}/:splat 200\n/* ${url}/:splat 200` }
    const { send, purge } = await startEdge(t, { files })
    const paths = ['/a', '/a?x=1&y=2', '/a?x=2', '/ab', '/api/a', '/caf%C3%A9/']
    const rows: [Purge, string[], string?][] = [
      [{ urls: ['/a'] }, ['/a', '/a?x=1&y=2', '/a?x=2']],
      [{ urls: ['https://www.shop.example/a?y=2&x=1#top'] }, ['/a', '/a?x=1&y=2']],
      [{ urls: ['/api/a', '/café'] }, ['/api/a', '/caf%C3%A9/']],
      [{ prefixes: ['/ap', 'http://shop.example/ab'] }, ['/ab', '/api/a']],
      [{ tags: ['t3'] }, ['/ab']],
      [{ tags: ['y'] }, paths],
      [{ all: true }, paths],
      [{ all: true }, [], 'other'],
    ]
    for (const path of paths) await send(path)
    for (const [named, expected, label] of rows) {
      purge(named, label)
      const missed = []
      for (const path of paths) if (!(await send(path)).isHit) missed.push(path)
      assert.deepEqual(missed, expected, JSON.stringify(named))
    }
  })

  test('also affects a response that is on its way', async t => {
    const held: ServerResponse[] = []
    const { url: origin } = await startOrigin(t, (_, to) => held.push(to.writeHead(200, hour)))
    const { send, purge } = await startEdge(t, { origin })
    const before = send('/')
    await eventually('the requests reach the origin', () => held.length === 1)
    purge({ urls: ['/'] })
    const after = send('/')
    await eventually('the requests reach the origin', () => held.length === 2)
    held[1]!.end('new')
    assert.equal((await after).text, 'new')
    held[0]!.end('old')
    await before
    assert.equal((await send('/')).text, 'new')
  })

  test('that the edge may have missed makes it ask the origin', async t => {
    const { url: origin } = await startOrigin(t, (_, to) => to.writeHead(200, hour).end())
    const knowledge = [true, true, false]
    const otherEdges = { knowsPurges: async () => knowledge.shift()! }
    const { send } = await startEdge(t, { origin, otherEdges, cache: [{ path: '/*', ignoreReloads: true }] })
    for (const isHit of [false, true, false]) assert.equal((await send('/')).isHit, isHit)
  })

  test('takes effect within ten seconds at an edge that is cut off', async t => {
    const { url: origin } = await startOrigin(t, (_, to) => to.writeHead(200, hour).end())
    let passedMs = 0
    const pull = { now: () => Date.now() + passedMs }
    const { send } = await startEdge(t, { origin, pull, otherEdges: { knowsPurges: () => 'cut off' } })
    for (const isHit of [false, true]) assert.equal((await send('/')).isHit, isHit)
    passedMs = 11_000
    assert.equal((await send('/', { headers: { 'cache-control': 'max-age=60' } })).isHit, false)
  })
})

describe('compression', () => {
  const page = '<p>Many words.</p>'.repeat(5000)
  const accepting = (coding: string) => ({ headers: { 'accept-encoding': coding } })

  test('happens once for each cached response and coding, with one request to the origin', async t => {
    const { url: origin, seen } = await startOrigin(t, (_, to) =>
      to.writeHead(200, { ...hour, 'Content-Type': 'text/html', ETag: '"1"' }).end(page),
    )
    const { send, counts } = await startEdge(t, { origin, settings: {} })
    for (let i = 0; i < 3; i++) {
      assert.equal(`${brotliDecompressSync((await send('/', accepting('gzip, br'))).bytes)}`, page)
      const { bytes, headers } = await send('/', accepting('gzip'))
      assert.deepEqual(
        [`${gunzipSync(bytes)}`, headers.etag, headers.vary],
        [page, '"1-inxt-gzip"', 'Accept-Encoding'],
      )
    }
    assert.equal((await send('/')).text, page)
    assert.equal((await send('/', { headers: { 'accept-encoding': 'br', range: 'bytes=0-2' } })).text, '<p>')
    assert.equal((await send('/', { headers: { 'if-none-match': 'W/"1"' } })).status, 304)
    const unchanged = await send('/', { headers: { 'if-none-match': '"0", "1-inxt-br"' } })
    assert.deepEqual(
      [unchanged.status, unchanged.headers.etag, unchanged.headers.vary],
      [304, '"1-inxt-br"', 'Accept-Encoding'],
    )
    const resumed = await send('/', { headers: { range: 'bytes=9-', 'if-range': '"1-inxt-br"' } })
    assert.deepEqual([resumed.status, resumed.text], [200, page])
    assert.deepEqual([counts()['origin.compressed'], seen.length], [2, 1])
    const unlisted = await startEdge(t, { origin })
    assert.equal((await unlisted.send('/', accepting('gzip'))).text, page)
  })

  test('confirms the coded tag of an origin that is an edge too', async t => {
    const fields = { ETag: '"1-inxt-gzip"', 'Content-Encoding': 'gzip', 'Cache-Control': 'max-age=600' }
    const { url: origin } = await startOrigin(t, (_, to) => to.writeHead(200, fields).end('coded'))
    const { send } = await startEdge(t, { origin, settings: {} })
    const statusFor = async (tag: string) =>
      (await send('/', { headers: { 'accept-encoding': 'gzip', 'if-none-match': tag } })).status
    assert.deepEqual([await statusFor('"0-inxt-gzip"'), await statusFor(fields.ETag)], [200, 304])
  })

  test('leaves alone what a client may rely on, unless the owner demands it', async t => {
    const { url: origin } = await startOrigin(t, ({ headers }, to) =>
      to
        .writeHead(200, { 'Content-Type': 'text/plain', ...JSON.parse(`${headers['x-answer'] ?? '{}'}`) })
        .end(page),
    )
    const usual = await startEdge(t, { origin, settings: {} })
    const always = await startEdge(t, { origin, settings: { compress: true } })
    const [shown, fetched] = [{ 'sec-fetch-dest': 'document' }, { 'sec-fetch-dest': 'empty' }]
    const signed = { authorization: 'AWS4-HMAC-SHA256 Signature=1' }
    for (const [line, asked, answer, isCompressed] of [
      ['GET /', {}, {}, true],
      ['POST /', {}, { ETag: 'W/"1"' }, true],
      ['GET /', {}, { ETag: '"1"', 'Content-Type': 'text/css' }, true],
      ['GET /', { ...signed, ...fetched }, {}, true],
      ['GET /', { ...signed, ...shown }, { ETag: '"1"', 'X-Amz-Request-Id': '1' }, true],
      ['GET /', signed, { 'Content-Type': 'text/html' }, false],
      ['GET /?a=1&X-Amz-Signature=1', {}, {}, false],
      ['GET /', {}, { 'X-Amz-Request-Id': '1', 'Content-Type': 'text/html' }, false],
      ['GET /', {}, { 'Docker-Content-Digest': 'sha256:1' }, false],
      ['GET /', fetched, { 'X-Checksum-Sha1': '1' }, false],
      ['GET /', fetched, { ETag: '"1"' }, false],
      ['GET /', {}, { ETag: '1' }, false],
      ['GET /', shown, { 'Content-Disposition': 'attachment' }, false],
      ['PUT /', {}, {}, false],
    ] as const) {
      const [method, path] = line.split(' ') as [string, string]
      const headers = { ...asked, 'accept-encoding': 'gzip', 'x-answer': JSON.stringify(answer) }
      const { bytes } = await usual.send(path, { method, headers })
      assert.equal(`${isCompressed ? gunzipSync(bytes) : bytes}`, page, `${line} ${JSON.stringify(headers)}`)
      assert.equal(`${gunzipSync((await always.send(path, { method, headers })).bytes)}`, page)
    }
  })

  test('gives the origin its own tags back, but joins no range to compressed bytes', async t => {
    const { url: origin, seen } = await startOrigin(t, (_, to) =>
      to.writeHead(200, { 'Content-Type': 'text/html', ETag: '"1"' }).end(page),
    )
    const { send } = await startEdge(t, { origin, settings: {} })
    const tag = (await send('/', accepting('br'))).headers.etag!
    for (const [method, name, value, expected, others] of [
      ['PUT', 'if-match', `"0", ${tag}`, '"0", "1"'],
      ['PUT', 'if-match', 'W/"1"', 'W/"1"'],
      ['PUT', 'if-none-match', tag, '"1"'],
      [
        'MOVE',
        'if',
        `(<urn:a> [${tag}]) (Not [${tag}])`,
        '(<urn:a> ["1"]) (Not ["1"])',
        { destination: '/b' },
      ],
      ['PUT', 'x-note', tag, tag],
      ['GET', 'if-match', tag, tag, { range: 'bytes=9-' }],
      ['GET', 'if-range', tag, tag, { range: 'bytes=9-' }],
    ] as const) {
      const before = seen.length
      await send('/', { method, headers: { [name]: value, ...others } })
      assert.equal(seen[before]!.headers[name], expected, `${method} ${name}`)
    }
  })

  test('passes each part of a personal page on at once, and a broken page as broken', async t => {
    let reply: ServerResponse | undefined
    const { url: origin } = await startOrigin(t, (_, to) => {
      reply = to.writeHead(200, { 'Content-Type': 'text/html' })
      reply.write('head')
    })
    const response = await (await startEdge(t, { origin, settings: {} })).open('/', accepting('gzip'))
    const failed = once(response, 'error')
    assert.equal(`${(await once(response.pipe(createGunzip()), 'data'))[0]}`, 'head')
    reply!.destroy()
    await failed
  })
})

describe('a large file', () => {
  const size = 10 * sliceBytes + 100
  const range = (text: string) => ({ headers: { range: `bytes=${text}` } })
  const bytesOf = (start: number, end: number, version = 0) =>
    Buffer.from(pattern(version + start, version + end))

  /** Serves a file whose bytes are shifted by its version number. */
  function film(state = { version: 0 }): RequestListener {
    return ({ headers, method }, to) => {
      const [, first = 0, last] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? '') ?? []
      const [start, end] = [Number(first), Math.min(size, last ? Number(last) + 1 : size)]
      const part = headers.range && { 'Content-Range': `bytes ${start}-${end - 1}/${size}` }
      to.writeHead(part ? 206 : 200, {
        ...hour,
        ...part,
        ETag: `"${state.version}"`,
        'Content-Length': end - start,
      })
      to.end(method === 'PUT' ? Buffer.alloc(size) : bytesOf(start, end, state.version))
    }
  }

  test('is fetched in slices, each once, and only where somebody reads', async t => {
    const { url: origin, seen } = await startOrigin(t, film())
    const { send, counts } = await startEdge(t, { origin })
    const deep = 7 * sliceBytes + 9000
    assert.deepEqual((await send('/', range(`${deep}-`))).bytes, bytesOf(deep, size))
    await eventually('the slices are stored', () => counts()['cache.stored'] === 4)
    const slices = [7, 8, 9, 10].map(i => `bytes=${i * sliceBytes}-${(i + 1) * sliceBytes - 1}`)
    assert.deepEqual(seen.map(({ headers }) => headers.range).sort(), [`bytes=${deep}-`, ...slices].sort())
    assert.deepEqual((await send('/', range('0-'))).bytes, bytesOf(0, size))
    await eventually('the slices are stored', () => counts()['cache.stored'] === 11)
    const before = seen.length
    assert.deepEqual((await send('/', range('5-70000'))).bytes, bytesOf(5, 70_001))
    assert.deepEqual((await send('/', range('-200'))).bytes, bytesOf(size - 200, size))
    assert.equal((await send('/', range(`${size}-`))).status, 416)
    const whole = await send('/', { headers: { range: 'bytes=5-', 'if-range': '"other"' } })
    assert.deepEqual(
      [whole.status, whole.headers['content-range'], whole.bytes],
      [200, undefined, bytesOf(0, size)],
    )
    assert.deepEqual((await send('/')).bytes, bytesOf(0, size))
    assert.equal(seen.length, before)
  })

  test('is never joined from two versions, and goes with a purge or a change', async t => {
    const state = { version: 0 }
    const { url: origin } = await startOrigin(t, film(state))
    const { send, open, purge, counts } = await startEdge(t, { origin })
    await send('/', range('0-9'))
    await eventually('the slices are stored', () => counts()['cache.stored'] === 1)
    state.version++
    await assert.rejects(open('/', range('0-')).then(buffer))
    for (const change of [() => {}, () => purge({ urls: ['/'] }), () => send('/', { method: 'PUT' })]) {
      await change()
      assert.deepEqual((await send('/', range('0-'))).bytes, bytesOf(0, size, state.version++))
    }
  })
})
