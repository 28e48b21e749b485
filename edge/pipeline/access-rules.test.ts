import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SiteFunctions } from '../dependencies.ts'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'
import { chunksOf } from '../semantics/body.ts'
import { fieldValue } from '../semantics/message.ts'

const basic = (text: string) => ({
  headers: { authorization: `Basic ${Buffer.from(text).toString('base64')}` },
})

test('a password protects every spelling of a path, also when the response is cached', async t => {
  const { url: origin, seen } = await startOrigin(t, (_, to) =>
    to.setHeader('Cache-Control', 'max-age=60').end(),
  )
  const access = [{ path: '/admin/*', except: '/admin/open/*', passwordSecret: 'USERS' }]
  const { send } = await startEdge(t, { origin, access, secrets: { USERS: 'ann:pä:ss\r\nshared\n\n' } })
  for (const right of ['ann:pä:ss', 'anybody:shared'])
    assert.equal((await send('/admin/a', basic(right))).status, 200)
  assert.deepEqual([seen.length, seen[0]!.headers.authorization], [1, undefined])
  for (const wrong of ['bob:pä:ss', 'ann:', ':', ''])
    assert.equal((await send('/admin/a', basic(wrong))).status, 401)
  const spellings = [
    '/admin',
    '//admin//a',
    '/ADMIN/a',
    '/%61dmin/a',
    '/admin%2Fa',
    '/admin;x/a',
    '/x/..;/admin/a',
  ]
  for (const path of [...spellings, '/admin\\a', '/admin/open/..;/a', '/admin/open/..%5Ca'])
    assert.equal((await send(path)).status, 401, path)
  for (const path of ['/', '/administrator', '/admin/open/a'])
    assert.equal((await send(path)).status, 200, path)
  const statuses = new Set()
  for (let i = 0; i < 40; i++) statuses.add((await send('/admin/a', basic(`ann:${i}`))).status)
  assert.deepEqual([...statuses], [401, 429])
})

test('a function does not get the password, but an edge that runs it in place of this one does', async t => {
  const seen: (string | undefined)[] = []
  const functions: SiteFunctions = {
    connect() {},
    find: () => ({ match: () => ({ route: '{}' }), answersRest: false }),
    async request(_site, _route, { fields, password }) {
      seen.push(fieldValue(fields, 'authorization'), password)
      return {
        status: 204,
        fields: [],
        body: chunksOf(new Uint8Array()),
        trailers: () => [],
        ended: Promise.resolve(),
      }
    },
  }
  const access = [{ path: '/*', passwordSecret: 'USERS' }]
  const { send } = await startEdge(t, {
    files: {},
    access,
    ingress: { functions, secretsOf: () => ({ values: { USERS: 'shared' } }) },
  })
  assert.equal((await send('/api', basic('ann:shared'))).status, 204)
  assert.deepEqual(seen, [undefined, basic('ann:shared').headers.authorization])
})

test('no cache in front of the edge may share a protected response', async t => {
  const { url: origin } = await startOrigin(t, (_, to) =>
    to
      .setHeader('Cache-Control', 'public, max-age=60, s-maxage=600')
      .setHeader('CDN-Cache-Control', 'max-age=60')
      .end(),
  )
  const access = [
    { path: '/admin/*', passwordSecret: 'USERS' },
    { path: '/team/*', allow: ['127.0.0.0/8'] },
  ]
  const { send } = await startEdge(t, { origin, access, secrets: { USERS: 'shared' } })
  // The second response of each path comes from the cache.
  for (const path of ['/admin/a', '/admin/a', '/team/a', '/team/a']) {
    const { headers } = await send(path, basic('ann:shared'))
    assert.deepEqual(
      [headers['cache-control'], headers['cdn-cache-control']],
      ['private, max-age=60', undefined],
    )
  }
  assert.match(`${(await send('/open')).headers['cache-control']}`, /^public/)
})

test('addresses and countries', async t => {
  const countryOf = async (address: string) => ({ '127.0.2.1': 'DE', '127.0.3.1': 'FR' })[address]
  const access = [
    { path: '/*', deny: ['127.0.1.128/25', 'FR'] },
    { path: '/team.txt', allow: ['127.0.1.0/24', '2001:db8::/32', 'DE'] },
  ]
  const files = { 'team.txt': 'a', 'all.txt': 'b' }
  const { send } = await startEdge(t, { files, access, ingress: { countryOf } })
  for (const [localAddress, all, team] of [
    ['127.0.1.127', 200, 200],
    ['127.0.1.128', 403, 403],
    ['127.0.2.1', 200, 200],
    ['127.0.3.1', 403, 403],
    ['127.0.4.1', 200, 403],
  ] as const) {
    const statusOf = async (path: string) => (await send(path, { localAddress })).status
    assert.deepEqual([await statusOf('/all.txt'), await statusOf('/team.txt')], [all, team], localAddress)
  }
})

test('a rate limit counts each client, path and method', async t => {
  const { url: origin } = await startOrigin(t, (_, to) => to.end())
  const { send } = await startEdge(t, { origin, access: [{ path: '/login', methods: 'POST', rate: '2/h' }] })
  const post = { method: 'POST' }
  for (const status of [200, 200, 429]) assert.equal((await send('/login', post)).status, status)
  assert.equal((await send('/login', post)).headers['retry-after'], '1800')
  const others = [send('/login'), send('/', post), send('/login', { ...post, localAddress: '127.0.0.2' })]
  for (const { status } of await Promise.all(others)) assert.equal(status, 200)
})

test('a rule that cannot be checked refuses, and the rules are not served', async t => {
  const file = { 'a.txt': 'a' }
  for (const [site, why] of [
    [{ files: file, access: [{ path: '/*', passwordSecret: 'USERS' }] }, /the secret USERS is not set/],
    [{ files: file, access: [{ path: '/*', deny: 'FR' }] }, /no country database/],
    [{ files: { ...file, '_proxy.json': '{"acess": []}' } }, /_proxy.json is invalid/],
  ] as const) {
    const { status, text } = await (await startEdge(t, site)).send('/a.txt')
    assert.equal(status, 503)
    assert.match(text, why)
  }
  const { send } = await startEdge(t, { files: file, access: [{ path: '/a.txt', allow: '127.0.0.1' }] })
  assert.equal((await send('/_proxy.json')).status, 404)
})

test('a site that wants HTTPS only redirects plain requests, if the edge has HTTPS', async t => {
  const { url: origin } = await startOrigin(t, (_, to) => to.end())
  const files = { '_proxy.json': '{"httpsOnly": true}' }
  const { send } = await startEdge(t, { origin, files, ingress: { httpsPort: 8443 } })
  const { status, headers } = await send('//a%2Fb?c', { method: 'POST' })
  assert.deepEqual([status, headers.location], [308, 'https://shop.example:8443//a%2Fb?c'])
  assert.equal((await send('/.well-known/acme-challenge/token')).status, 200)
  assert.equal((await (await startEdge(t, { origin, files })).send('/')).status, 200)
})

test('a site of plain files can ask for HTTPS too', async t => {
  const rows = [
    [{ '_proxy.json': '{ "httpsOnly": true }' }, 308],
    [{ _redirects: 'http://shop.example/* https://shop.example/:splat 301!' }, 301],
  ] as const
  for (const [rules, expected] of rows) {
    const { send } = await startEdge(t, { files: { ...rules, 'a.txt': 'a' }, ingress: { httpsPort: 443 } })
    const { status, headers } = await send('/a.txt?b')
    assert.deepEqual([status, headers.location], [expected, 'https://shop.example/a.txt?b'])
  }
})

test('the current rules protect the host of an earlier version too', async t => {
  const { url: origin } = await startOrigin(t, (_, to) => to.end())
  const access = [{ path: '/admin/*', passwordSecret: 'USERS' }]
  const { send } = await startEdge(t, { origin, access, secrets: { USERS: 'ann:right' } })
  const statusOf = async (path: string, headers = {}) =>
    (await send(path, { headers: { host: 'abcdefgh--shop.ipfs.cdn.example.org', ...headers } })).status
  assert.deepEqual(
    [await statusOf('/'), await statusOf('/admin/a'), await statusOf('//admin/a')],
    [200, 401, 401],
  )
  assert.equal(await statusOf('/admin/a', basic('ann:right').headers), 200)
})

test('COPY and MOVE need the password of their destination, and of all below both paths', async t => {
  const { url: origin } = await startOrigin(t, (_, to) => to.end())
  const access = [
    { path: '/dav/locked/*', except: '/dav/locked/open/*', passwordSecret: 'USERS' },
    { path: '/archive/*', methods: 'PUT', passwordSecret: 'USERS' },
  ]
  const { send } = await startEdge(t, { origin, access, secrets: { USERS: 'shared' } })
  const cases = [
    ['/dav/a', 'http://shop.example/dav/b', 200],
    ['/dav/a', '/dav/locked/open/a', 200],
    ['/dav/a', 'https://shop.example/dav/locked/a', 401],
    ['/dav/a', '/dav//%4Cocked%2Fa', 401],
    ['/dav/a', '/dav/b/../locked/a', 401],
    ['/dav/a', `${origin}/dav/b`, 401],
    ['/dav/a', '/archive/a', 401],
    ['/dav', '/copy', 401],
    ['/copy', '/dav/', 401],
  ] as const
  for (const method of ['COPY', 'MOVE'])
    for (const [path, destination, status] of cases) {
      assert.equal((await send(path, { method, headers: { destination } })).status, status, destination)
      const headers = { destination, ...basic(':shared').headers }
      assert.equal((await send(path, { method, headers })).status, 200, destination)
    }
})

test('a placeholder keeps the text beside it', async t => {
  const { url: origin } = await startOrigin(t, (_, to) => to.end())
  const access = [{ path: '/*', except: '/:name.PNG', passwordSecret: 'USERS' }]
  const { send } = await startEdge(t, { origin, access, secrets: { USERS: 'shared' } })
  assert.deepEqual([(await send('/logo.png')).status, (await send('/salaries.csv')).status], [200, 401])
})
