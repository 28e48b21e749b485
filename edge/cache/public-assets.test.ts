import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { eventually } from '../../base/io/eventually.ts'
import { standInAddress } from '../../base/pages/own-requests.ts'
import { dated, fileServer, session, typed, week } from '../io/testing-file-server.ts'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'
import { type Field, hasField } from '../semantics/message.ts'
import { createTestCache, respond } from './testing-cache.ts'

const picture = (text: string) => ({ text, fields: [week, typed('image/png')] })
const script = (text: string) => ({ text, fields: [week, typed('text/javascript')] })

test('a public asset is cached although every visitor has a session', async () => {
  for (const [path, file] of Object.entries({
    '/a.js?ver=6.7': script('code'),
    '/logo': picture('logo'),
    '/a.ttf': { text: 'font', fields: [week, typed('application/octet-stream')] },
  })) {
    const { visit, forwarded, bugs } = fileServer(() => file)
    const hits = []
    for (const user of ['a', 'a', 'b', 'c']) hits.push((await visit(path, session(user))).isHit)
    assert.deepEqual(hits, [false, true, true, true])
    assert.deepEqual(
      forwarded.slice(1).map(({ client, fields }) => [client, fields]),
      [[standInAddress, []]],
    )
    assert.deepEqual(bugs, [])
  }
})

test('the copy of a stranger is compared without a further request', async () => {
  const { visit, forwarded } = fileServer(() => picture('logo'))
  await visit('/logo')
  await visit('/logo', session('a'))
  assert.deepEqual([(await visit('/logo', session('b'))).isHit, forwarded.length], [true, 2])
})

test('a page, or an asset that varies by cookie, is never taken from strangers', async () => {
  const heads: Field[][] = [
    [typed('text/html')],
    [typed('application/json')],
    [typed('text/css'), ['Vary', 'Cookie']],
  ]
  for (const head of heads) {
    const { visit, forwarded } = fileServer((_, user) => ({
      text: user === 'admin' ? 'own' : 'common',
      fields: [week, ...head],
    }))
    await visit('/a.css')
    await visit('/a.css', session('guest'))
    assert.equal((await visit('/a.css', session('admin'))).text, 'own')
    assert.equal(forwarded.length, 3)
  }
})

test('equal validators do not make different bytes the same', async () => {
  const { visit } = fileServer((_, user) => ({ ...picture(user ?? '-'), tag: '"1"' }))
  for (const user of ['a', 'b', 'c']) assert.equal((await visit('/avatar', session(user))).text, user)
  assert.equal((await visit('/avatar')).text, '-')
})

test('a cookie for something else says nothing about sessions, and a difference ends the sharing', async () => {
  const { visit } = fileServer((_, user) => script(user === 'admin' ? 'own' : 'common'))
  const theme: Field = ['Cookie', 'theme=dark']
  await visit('/config.js', theme)
  assert.equal((await visit('/config.js', theme)).isHit, true)
  for (const user of ['admin', 'guest', 'admin'])
    assert.equal((await visit('/config.js', session(user))).text, user === 'admin' ? 'own' : 'common')
})

test('a user gets her own generated asset, although guests with sessions get that of strangers', async () => {
  const textFor = (user?: string): string => (user === 'member' ? 'own' : 'default')
  for (const asset of [picture, script]) {
    const { visit, statuses } = fileServer((_, user) => ({ ...asset(textFor(user)), isGenerated: true }))
    for (const user of ['a', 'b', 'c', 'member'])
      assert.equal((await visit('/me', session(user))).text, textFor(user))
    assert(statuses().includes(304))
  }
})

test('a reload gives a user her own asset, also for later requests', async () => {
  const { visit } = fileServer((_, user) => picture(user === 'b' ? 'own' : 'default'))
  await visit('/avatar', session('a'))
  assert.equal((await visit('/avatar', session('b'), ['Cache-Control', 'no-cache'])).text, 'own')
  assert.equal((await visit('/avatar', session('b'))).text, 'own')
})

test('a reload that shows a private response ends the sharing too', async () => {
  const { visit } = fileServer((_, user) =>
    user === 'b'
      ? { text: 'own', fields: [typed('image/png'), ['Cache-Control', 'private']] }
      : picture('default'),
  )
  await visit('/avatar', session('a'))
  await visit('/avatar', session('b'), ['Cache-Control', 'no-cache'])
  assert.equal((await visit('/avatar', session('b'))).text, 'own')
})

test('a member gets the whole book or film, although guests with sessions get the sample of strangers', async () => {
  for (const [type, repeats] of Object.entries({ 'application/pdf': 1, 'video/mp4': 10_000 })) {
    const textFor = (user?: string): string => (user === 'member' ? 'whole' : 'sample').repeat(repeats)
    const { visit, statuses } = fileServer((_, user) => ({
      text: textFor(user),
      fields: [week, typed(type)],
    }))
    for (const user of ['a', 'b', 'c', 'member'])
      assert.equal((await visit('/a', session(user))).text, textFor(user))
    assert(statuses().includes(304))
  }
})

test('a public refusal or placeholder that only the edge has asked for does not answer users', async () => {
  for (const status of [200, 302, 404]) {
    const { get } = createTestCache(({ fields }) =>
      hasField(fields, 'cookie')
        ? respond('own', week, dated, typed('image/png'))
        : { ...respond('other', ['Cache-Control', 'public, max-age=300'], typed('image/png')), status },
    )
    for (let i = 0; i < 3; i++)
      assert.equal((await get('/a.png', session('a')).finally(nextTurn)).text, 'own')
  }
})

test('an origin that ignores conditions is asked by the edge once', async () => {
  const { get, forwarded } = createTestCache(() => respond('code', typed('text/css'), ['ETag', '"1-gzip"']))
  for (let i = 0; i < 10; i++) await get('/a.css', session('a')).then(nextTurn)
  assert.equal(forwarded.length, 11)
})

test('an uncompressed copy without Vary does not end the hits of users', async () => {
  const { visit } = fileServer(({ fields }) => {
    const coded: Field[] = [
      ['Content-Encoding', 'gzip'],
      ['Vary', 'Accept-Encoding'],
    ]
    return {
      text: 'code',
      fields: [week, typed('text/css'), ...(hasField(fields, 'accept-encoding') ? coded : [])],
    }
  })
  const browser: Field[] = [session('a'), ['Accept-Encoding', 'gzip']]
  await visit('/a.css')
  await visit('/a.css', ...browser)
  assert.equal((await visit('/a.css', ...browser)).isHit, true)
})

test('bodies without a length are the same only if they end together', async () => {
  for (const [ownBytes, isShared] of [
    [20_000, true],
    [30_000, false],
  ] as const) {
    const { get } = createTestCache(({ fields }) => ({
      ...respond('x'.repeat(hasField(fields, 'cookie') ? ownBytes : 20_000), week, dated, typed('image/png')),
      sizeBytes: undefined,
    }))
    await get('/a.png', session('a')).then(nextTurn)
    const { text, how } = await get('/a.png', session('a'))
    assert.deepEqual([text.length, how!.includes('; hit')], [ownBytes, isShared])
  }
})

test('an expired asset that has become private is not renewed by its users', async () => {
  let isPrivate = false
  const { visit, pass } = fileServer((_, user) => (isPrivate && user === undefined ? 403 : picture('photo')))
  await visit('/photo', session('a'))
  pass(604_801_000)
  assert.match((await visit('/photo', session('a'))).how!, /fwd-status=304/)
  assert.equal((await visit('/photo', session('a'))).isHit, true)
  isPrivate = true
  pass(604_801_000)
  assert.equal((await visit('/photo', session('a'))).text, 'photo')
  assert.equal((await visit('/photo')).status, 403)
})

test('users get an expired asset while the origin fails', async () => {
  let isDown = false
  const { visit, pass } = fileServer(() => (isDown ? 503 : picture('photo')))
  await visit('/photo', session('a'))
  pass(604_801_000)
  isDown = true
  assert.equal((await visit('/photo', session('b'))).text, 'photo')
})

test('private pictures cost at most four refusals in ten minutes, and public ones are still cached', async () => {
  const { visit, get, addThread, statuses, pass } = fileServer(({ target }, user) =>
    user === undefined && !target.startsWith('/static/') ? 401 : picture('photo'),
  )
  const refusals = (): number => statuses().filter(status => status === 401).length
  const threads = [get, addThread().get]
  const gallery = async (pathOf: (i: number) => string): Promise<void> => {
    await Promise.all(Array.from({ length: 60 }, (_, i) => threads[i % 2]!(pathOf(i), session('a'))))
    for (let turn = 0; turn < 5; turn++) await nextTurn().then(() => pass(20))
  }
  await gallery(i => `/uploads/${i}/photo.png`)
  assert.equal(refusals(), 2)
  await visit('/static/logo.png', session('a'))
  assert.equal((await visit('/static/logo.png', session('a'))).isHit, true)
  await gallery(i => `/${i}.png`)
  assert.equal(refusals(), 4)
  pass(590_000)
  await gallery(i => `/other-${i}.png`)
  assert.equal(refusals(), 4)
})

test('a protected folder of uploads leaves those beside it cached', async () => {
  const { visit, statuses } = fileServer(({ target }, user) =>
    user === undefined && target.includes('/private/') ? 401 : picture('photo'),
  )
  for (const name of ['private/a', 'private/b', '2027/01/c'])
    await visit(`/site/uploads/${name}`, session('a'))
  assert.equal((await visit('/site/uploads/2027/01/c', session('b'))).isHit, true)
  assert.equal(statuses().filter(status => status === 401).length, 1)
})

test('what may be a personal link is requested by the edge only after a second user has got it', async () => {
  const links: Record<string, Field[]> = {
    '/once/abc.zip': [week, typed('application/zip')],
    '/a.png?token=abc': [week, typed('image/png')],
    '/b.png': [week, typed('image/png'), ['Content-Disposition', 'attachment']],
    '/c.png': [typed('image/png')],
  }
  for (const [path, fields] of Object.entries(links)) {
    const { visit, forwarded } = fileServer(() => ({ text: 'file', fields }))
    const own = (): number => forwarded.filter(request => !hasField(request.fields, 'cookie')).length
    // Some frameworks rewrite the cookie with every response.
    for (let i = 0; i < 3; i++) await visit(path, session(`a${i}`))
    assert.equal(own(), 0, path)
    await visit(path, session('b'))
    assert.match((await visit(path, session('c'))).how!, /; hit|fwd-status=304/, path)
    assert.equal(own(), 1, path)
  }
})

test('a public video is cached in slices for users, and its closing fails none of them', async () => {
  const text = 'abcdefg'.repeat(10_000)
  let isPrivate = false
  const { visit } = fileServer((_, user) =>
    isPrivate && user === undefined ? 403 : { text, fields: [week, typed('video/mp4')] },
  )
  const play = async (user: string, start: number) => {
    const part = await visit('/film', session(user), ['Range', `bytes=${start}-${start + 16_383}`])
    assert.equal(part.text, text.slice(start, start + 16_384))
    return part.isHit
  }
  const hits = [await play('a', 0), await play('b', 0), await play('c', 0)]
  hits.push(await play('c', 16_384), await play('d', 16_384))
  assert.deepEqual(hits, [false, false, true, false, true])
  isPrivate = true
  assert.deepEqual([await play('d', 49_152), await play('d', 0)], [false, false])
})

test('the lifetime of a rule reaches users only with what strangers get', async t => {
  const { url: origin } = await startOrigin(t, ({ url, headers }, to) => {
    const user = headers.cookie ?? headers['client-id']
    if (url!.startsWith('/uploads/') && user === undefined) to.writeHead(401).end('sign in')
    else
      to.writeHead(200, [...typed('image/png'), ...dated]).end(url!.startsWith('/uploads/') ? user : 'logo')
  })
  const { send } = await startEdge(t, { origin, cache: [{ path: '/*.png', lifetime: '1h' }] })
  for (const name of ['cookie', 'client-id']) {
    const of = (user: string) => ({ headers: { [name]: `sid=${user}` } })
    await eventually('a hit', async () => (await send('/logo.png', of('a'))).isHit)
    for (const user of ['a', 'b', 'a'])
      assert.equal((await send('/uploads/a.png', of(user))).text, `sid=${user}`)
    assert.equal((await send('/uploads/a.png')).status, 401)
  }
})

test('a default lifetime is not added to a bare 304', async t => {
  const { url: origin } = await startOrigin(t, ({ headers }, to) =>
    headers['if-none-match']
      ? to.writeHead(304).end()
      : to.writeHead(200, { 'cache-control': 'no-cache', etag: '"1"', 'content-type': 'text/css' }).end(),
  )
  const { send } = await startEdge(t, { origin, cache: [{ path: '/*', defaultLifetime: '2h' }] })
  for (let i = 0; i < 3; i++) assert.equal((await send('/a.css')).isHit, false)
})

test('a default lifetime leaves what the origin has said', async t => {
  const { url: origin } = await startOrigin(t, ({ url }, to) => {
    const control = decodeURIComponent(url!.slice(1))
    to.writeHead(200, control === '' ? {} : { 'cache-control': control }).end()
  })
  const { send } = await startEdge(t, { origin, cache: [{ path: '/*', defaultLifetime: '2h' }] })
  const rows = {
    '': /hit; ttl=7\d{3}$/,
    'max-age=90': /hit; ttl=[89]\d$/,
    'max-age=0': /fwd=/,
    'no-cache': /fwd=/,
  }
  for (const [control, wanted] of Object.entries(rows)) {
    await send(`/${control}`)
    assert.match(`${(await send(`/${control}`)).headers['cache-status']}`, wanted, control)
  }
})
