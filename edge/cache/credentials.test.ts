import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'
import { type Field, fieldValue } from '../semantics/message.ts'
import { createTestCache, readResponse, respond } from './testing-cache.ts'

const lifetime: Field = ['Cache-Control', 'max-age=60']

/** Returns whether a response passes from user to user, from user to stranger, and from stranger to user. */
async function sharing(name: string, head: Field[], path = '/account'): Promise<boolean[]> {
  const shares = async (first: Field[], second: Field[]): Promise<boolean> => {
    const { get, forwarded } = createTestCache(() => respond('page', ...head))
    await get(path, ...first)
    await nextTurn()
    await get(path, ...second)
    return forwarded.length === 1
  }
  const user = (value: string): Field[] => [[name, value]]
  return [await shares(user('a'), user('b')), await shares(user('a'), []), await shares([], user('a'))]
}

const [always, never] = [Array(3).fill(true), Array(3).fill(false)]

test('a response to a known user is shared only with public or s-maxage', async () => {
  const names =
    'Cookie Authorization X-API-Key Api-Key apikey Private-Token Remote-User X-Customer X_Access_Code ' +
    'Client-Id Tenant-Id Remote-Email Sid Ticket X-Trace-User'
  for (const name of names.split(' ')) {
    for (const control of ['max-age=60', 'max-age=60, must-revalidate'])
      assert.deepEqual(await sharing(name, [['Cache-Control', control]]), never, name)
    for (const control of ['public, max-age=60', 's-maxage=60'])
      assert.deepEqual(await sharing(name, [['Cache-Control', control]]), always, name)
  }
  const forEdges: Field = ['CDN-Cache-Control', 'max-age=60']
  assert.deepEqual(await sharing('Cookie', [forEdges]), never)
  assert.deepEqual(await sharing('Cookie', [forEdges, ['Cache-Control', 'public, max-age=0']]), always)
})

test('the fields of browsers, proxies and tracing name no user', async () => {
  const names =
    'User-Agent Sec-Fetch-User Sec-CH-UA Referer DNT X-Requested-With X-Forwarded-For X-Forwarded-User X-Real-IP ' +
    'X-Request-ID X-Amzn-Trace-Id traceparent X-Inxt-Shield'
  for (const name of names.split(' ')) assert.deepEqual(await sharing(name, [lifetime]), always, name)
})

test('an application’s own field names no user if the response varies by it', async () => {
  const { get, forwarded } = createTestCache(() => respond('page', lifetime, ['Vary', 'X-Theme']))
  for (const theme of ['dark', 'light', 'dark', 'light']) await get('/', ['X-Theme', theme]).then(nextTurn)
  assert.equal(forwarded.length, 2)
})

test('an extension or a type shares nothing between a user and anybody else', async () => {
  for (const [path, type] of Object.entries({
    '/a.css': 'text/css',
    '/a.jpg': 'image/jpeg',
    '/a.mp4': 'video/mp4',
  })) {
    const { get } = createTestCache(({ fields }) =>
      respond(fieldValue(fields, 'cookie') ?? 'stranger', lifetime, ['Content-Type', type]),
    )
    for (const user of ['sid=a', 'sid=b', undefined, 'sid=a', 'sid=b', undefined]) {
      assert.equal((await get(path, ...(user ? [['Cookie', user] as const] : []))).text, user ?? 'stranger')
      await nextTurn()
    }
  }
})

test('cookies of analytics name no user, split no variant, and reach the origin', async () => {
  const { get, forwarded } = createTestCache(() => respond('page', lifetime, ['Vary', 'Cookie']))
  const isHit = async (cookie: string) => /; hit/.test((await get('/', ['Cookie', cookie])).how!)
  await get('/', ['Cookie', '_ga=GA1.1.1']).then(nextTurn)
  assert.equal(fieldValue(forwarded[0]!.fields, 'cookie'), '_ga=GA1.1.1')
  for (const cookie of [
    '_ga=GA1.1.2; _ga_X1=GS2.1$o1',
    '_pk_id.1.ab12=3;_fbp=fb.1;',
    'sbjs_first=a%7Cb; hubspotutk=1; _gac_UA-1=2',
  ])
    assert.equal(await isHit(cookie), true, cookie)
  assert.match((await get('/')).how!, /; hit/)
  for (const cookie of ['_ga=1; sid=a', '_ga=1, sid=a', '_ga=1 sid=a', '_game=1', 'a_ga=1', '_ga'])
    assert.equal(await isHit(cookie), false, cookie)
})

test('a user’s revalidation or HEAD adds nothing personal to a public copy', async () => {
  for (const method of ['GET', 'HEAD']) {
    let response = respond('page', ['Cache-Control', 'public, max-age=60'], ['ETag', '"1"'])
    const { get, send, pass } = createTestCache(() => response)
    await get('/').then(nextTurn)
    pass(61_000)
    const fields: Field[] = [lifetime, ['ETag', '"1"'], ['Owner', 'alice']]
    response = { status: method === 'GET' ? 304 : 200, fields, body: undefined, sizeBytes: undefined }
    await send('/', { method, fields: [['Cookie', 'sid=alice']] }).then(readResponse)
    response = respond('for strangers')
    assert.equal((await get('/')).text, 'for strangers', method)
  }
})

test('a cache rule shares a response among the visitors for whose cookies it accounts', async t => {
  const { url: origin } = await startOrigin(t, ({ headers }, to) =>
    to.writeHead(200, { 'cache-control': 'max-age=60' }).end(`${headers.cookie} ${headers['x-client']}`),
  )
  const cache = [
    { path: '/keyed', keyCookies: 'lang', ignoreCookies: '_ga' },
    { path: '/lasting', lifetime: 60 },
  ]
  const { send } = await startEdge(t, { origin, files: { '_proxy.json': JSON.stringify({ cache }) } })
  const rows: [path: string, headers: Record<string, string>, isHit: boolean][] = [
    ['/keyed', { cookie: 'lang=de; _ga=1' }, false],
    ['/keyed', { cookie: 'lang=de; _ga=2' }, true],
    ['/keyed', { cookie: 'lang=de; sid=alice' }, false],
    ['/keyed', { cookie: 'lang=de; sid=bob' }, false],
    ['/keyed', { cookie: 'lang=de', 'x-client': 'alice' }, false],
    ['/lasting', { cookie: 'sid=alice' }, false],
    ['/lasting', { cookie: 'sid=bob', 'inxt-variant': 'anonymous' }, false],
    ['/lasting', { 'x-client': 'ios' }, false],
    ['/lasting', { 'x-client': 'android' }, false],
    ['/lasting', { cookie: '_ga=1' }, false],
    ['/lasting', { cookie: '_ga=2' }, true],
  ]
  for (const [path, headers, isHit] of rows) {
    const response = await send(path, { headers })
    assert.equal(/; hit/.test(`${response.headers['cache-status']}`), isHit, JSON.stringify([path, headers]))
  }
})
