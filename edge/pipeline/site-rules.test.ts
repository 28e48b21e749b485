import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { type Sent, startEdge, startOrigin, type TestSite } from '../io/testing-proxy.ts'
import type { RuleConditions, SiteRule } from '../rules/site-rule.ts'
import { emptyResponse } from '../semantics/message.ts'

const password = { action: 'password', secret: 'USERS' } as const
const secrets = { USERS: 'shared' }
const login = { headers: { authorization: `Basic ${btoa('ann:shared')}` } }
const at = (host: string): Sent => ({ headers: { host } })
const from = (localAddress: string): Sent => ({ localAddress })
const earlierVersion = at('abcdefgh--shop.ipfs.cdn.example.org')
const countryOf = (address: string) => (address === '127.0.2.1' ? 'DE' : undefined)
const token = 'k'.repeat(22)

async function start(t: TestContext, rules: TestSite['rules'] & {}, more: TestSite = {}) {
  const { url: origin, seen } = await startOrigin(t, ({ url }, to) =>
    to
      .setHeader('Cache-Control', 'max-age=60')
      .end(url!.endsWith(token) ? `${token}.${'a'.repeat(43)}` : 'page'),
  )
  const { send } = await startEdge(t, { origin, rules, secrets, ingress: { countryOf }, ...more })
  const expect = async (...rows: readonly (readonly [path: string, status: number, sent?: Sent])[]) => {
    for (const [path, status, sent] of rows)
      assert.equal((await send(path, sent)).status, status, `${path} ${JSON.stringify([sent, rules])}`)
  }
  return { send, seen, expect }
}

test('each condition selects requests, and exempts them', async t => {
  const cases: [RuleConditions, string, Sent][] = [
    [{ hosts: ['*.shop.example'] }, '/', at('A.b.shop.example.:80')],
    [{ paths: ['/*.php'] }, '/a/B.PHP?x', {}],
    [{ paths: ['/büro/:id'] }, '/bu%CC%88ro/1', {}],
    [{ queries: [{ name: 'do', value: 'login' }] }, '/?id=a&d%6f=login', {}],
    [{ methods: ['POST'] }, '/', { method: 'POST' }],
    [{ addresses: ['2001:db8::/32', '127.0.1.0/24'] }, '/', from('127.0.1.9')],
    [{ countries: ['DE'] }, '/', from('127.0.2.1')],
    [{ agents: ['(GPTBot+'] }, '/', { headers: { 'user-agent': 'Mozilla (gptbot+1)' } }],
    [{ headers: [{ name: 'Referer', value: '*spam*' }] }, '/', { headers: { referer: 'http://spam.test' } }],
    [{ headers: [{ name: 'X-Key' }] }, '/', { headers: { 'x-key': '' } }],
  ]
  for (const [when, path, sent] of cases) {
    await (await start(t, [{ action: 'block', when }])).expect(['/', 200], [path, 403, sent])
    await (await start(t, [{ action: 'block', unless: when }])).expect([path, 200, sent], ['/', 403])
    await (await start(t, [password, { action: 'allow', when }])).expect([path, 200, sent], ['/', 401])
  }
})

test('a smoke test passes a rule by its address only for the start page, and never as loopback', async t => {
  const headers = { 'user-agent': 'inxt-smoke-test' }
  const office = { addresses: ['127.0.0.0/8', '192.0.0.8'] }
  const guarded: SiteRule[][] = [
    [{ action: 'block', unless: office }],
    [password, { action: 'allow', when: office }],
  ]
  for (const rules of guarded) {
    const { expect, seen } = await start(t, rules)
    await expect(['/', 200, { headers }], ['/heating/off', 403, { headers }], ['/heating/off', 200])
    assert.deepEqual(
      seen.map(one => `${one.url} ${one.headers['x-forwarded-for']}`),
      ['/ 192.0.0.8', '/heating/off 127.0.0.1'],
    )
  }
  const open = await start(t, [password, { action: 'allow', when: { paths: ['/health'] } }])
  await open.expect(['/health', 200, { headers }])
})

test('a repeated parameter neither evades a block nor abuses an exception', async t => {
  const queries = [{ name: 'do', value: 'login' }]
  const twice = '/?do=login&do=admin'
  await (await start(t, [{ action: 'block', when: { queries } }])).expect([twice, 403])
  await (await start(t, [{ action: 'block', unless: { queries } }])).expect([twice, 403])
  await (await start(t, [password, { action: 'allow', when: { queries } }])).expect([twice, 401])
})

test('hotlink protection is one block rule, and a Referer opens no other rule', async t => {
  const referer = (value: string) => ({ headers: [{ name: 'Referer', value }] })
  const { expect } = await start(t, [
    {
      action: 'block',
      when: { paths: ['/*.png'], ...referer('http*') },
      unless: referer('https://shop.example/*'),
    },
    { action: 'block', when: { addresses: ['127.0.1.1'] } },
  ])
  const [own, foreign] = ['https://shop.example/a', 'https://shop.example.test/'].map(referer => ({
    headers: { referer },
  }))
  await expect(
    ['/a.png', 200],
    ['/a.png', 200, { headers: { referer: '' } }],
    ['/a.png', 200, own!],
    ['/', 200, foreign!],
  )
  await expect(['/a.png', 403, foreign!], ['/a.png', 403, { ...own, ...from('127.0.1.1') }])
})

test('actions have an order, and an allow rule skips only what it names', async t => {
  const { expect } = await start(t, [
    password,
    { action: 'limit', count: 2, periodS: 3600 },
    { action: 'block', when: { paths: ['/x'], methods: ['GET'] } },
    { action: 'allow', skips: ['limit'], when: { addresses: ['127.0.1.1'] } },
  ])
  await expect(
    ['/x', 403, { method: 'HEAD' }],
    ['/x', 401, { method: 'PUT' }],
    ['/', 200, login],
    ['/', 429, login],
  )
  for (let i = 0; i < 3; i++) await expect(['/', 401, from('127.0.1.1')])
})

test('no spelling of a path evades a password or abuses an allow rule', async t => {
  const { expect } = await start(t, [
    { ...password, when: { paths: ['/admin/*'] } },
    { action: 'allow', when: { paths: ['/admin/open/*'] } },
  ])
  await expect(['/admin/a', 200, login], ['/admin/open/a', 200], ['/administrator', 200])
  for (const path of ['/admin/a', '//ADMIN//a', '/%61dmin', '/x/..;/admin', '/admin\\a', '/admin/open/..;/a'])
    await expect([path, 401])
  for (const path of ['/a', '/admin/open/a'])
    await expect([path, 401, { method: 'MOVE', headers: { destination: '/admin/a' } }])
})

test('a request for a whole folder must pass the rules of the paths below it', async t => {
  const when = { paths: ['/dav/:user/private', '/dav/*.key'] }
  const { expect } = await start(t, [{ ...password, when }])
  const blocked = await start(t, [{ action: 'block', when }])
  for (const method of ['DELETE', 'PROPFIND', 'LOCK', 'REPORT', 'SEARCH', 'COPY', 'MOVE'])
    for (const path of ['/', '/dav', '/DAV/ann/', '//dav/%61nn', '/dav/ann/photos']) {
      const headers = { destination: '/copy' }
      await expect([path, 401, { method, headers }], ['/other', 200, { method, headers }])
      await expect([path, 200, { method, headers: { ...headers, ...login.headers } }])
      await blocked.expect([path, 403, { method, headers }])
    }
  const list = (depth: string, more = {}) => ({ method: 'PROPFIND', headers: { depth, ...more } })
  await expect(
    ['/dav/ann', 200, list('0')],
    ['/dav/ann', 401, list('1')],
    ['/dav/ann/photos', 401, list('1')],
    ['/other', 200, list('1')],
    ['/dav/ann/photos', 200, { method: 'PUT' }],
    ['/dav/ann/private', 401, list('1')],
    ['/dav/ann/photos', 401, list('infinity')],
    ['/dav/ann', 401, list('1, infinity')],
    ['/dav/ann', 401, list('0', { connection: 'Depth' })],
    ['/dav', 401, { method: 'DELETE', headers: { depth: '0' } }],
  )
})

test('rules for other paths leave the DELETE of a REST API alone', async t => {
  const method = 'DELETE'
  const { expect } = await start(t, [
    { action: 'block', when: { paths: ['/*.sql', '/*/.git', '/api/admin'] } },
    { ...password, when: { paths: ['/v2/*', '/a/b/c'] }, unless: { paths: ['/v2/session/*', '/v2/files'] } },
    { ...password, when: { paths: ['/files/*.key'] } },
    { action: 'limit', count: 1, periodS: 60, when: { paths: ['/api/users/:id/mail'] } },
  ])
  for (const path of ['/api/users/5', '/api/users/5', '/api/users/', '/v2/session'])
    await expect([path, 200, { method }], [path, 200, { method: 'PUT' }])
  await expect(['/v2/files', 401, { method }], ['/v2/files', 200, { method: 'PUT' }], ['/', 403, { method }])
  await expect(['/api', 403, { method }], ['/api', 200, { method: 'POST' }])
})

test('an allow rule admits a request for a folder only with its content', async t => {
  const { expect } = await start(t, [
    password,
    {
      action: 'allow',
      when: { paths: ['/', '/files', '/files/:name', '/session/*', '/dav/*'] },
      unless: { paths: ['/dav/a/private/*', '/dav/c/*.key'] },
    },
  ])
  for (const method of ['DELETE', 'PROPFIND', 'REPORT'])
    await expect(['/', 401, { method }], ['/dav/a', 401, { method }], ['/dav/b', 200, { method }])
  for (const path of ['/files', '/files/a', '/dav/c/sub'])
    await expect([path, 401, { method: 'DELETE' }], [path, 401, { method: 'PROPFIND' }], [path, 200])
  await expect(['/session', 200, { method: 'DELETE' }])
})

test('a rule that keeps visitors out covers everything below its path', async t => {
  const below = [
    '/admin',
    '/admin/',
    '/admin/users',
    '/ADMIN%2Fa/b',
    '/admin;x/a',
    '/admin.html',
    '/admin%2Ehtml',
    '/admin.json',
    '/Admin.CSV/',
    '/admin.json.gz',
    '/admin.',
    '/admin.php/users',
  ]
  const service = await startOrigin(t, (_, to) => to.writeHead(401).end())
  const effects = [
    [password, 401],
    [{ action: 'block' }, 403],
    [{ action: 'maintenance' }, 503],
    [{ action: 'auth', url: service.url }, 401],
  ] as const
  for (const [effect, status] of effects) {
    const { expect } = await start(t, [{ ...effect, when: { paths: ['/admin'] } }])
    for (const path of below) await expect([path, status])
    for (const path of ['/', '/administrator', '/admin-help.json', '/my.admin.js', '/a/admin.js'])
      await expect([path, 200])
  }
  const inFile = await start(t, [], { access: [{ path: '/admin/', passwordSecret: 'USERS' }] })
  for (const path of below) await inFile.expect([path, 401], [path, 200, login])
  const cases = [
    ['/', '/a/b', undefined],
    ['/login.php', '/login.php/x', '/login.php5'],
    ['/:language/staff', '/de/staff/a', '/de/a/staff'],
    ['/*/staff', '/a/b/staff/c/d', '/staff/a'],
    ['/a/x*.php', '/a/x/b.php/c/d', '/a/b.php/x'],
    ['/admin/*', '/admin.json', '/administrator.json'],
    ['/v1.0/v1', '/v1.0/v1.json', '/v1.1/v1.json'],
    ['/api/v1', '/api/v1.mp4', '/api/v1.1/users'],
    ['/staff', '/staff.1', '/staff1'],
    ['/:language/staff', '/de/staff.json', '/staff.json'],
    ['/*/staff', '/a/staff.php/mystaff.js', '/a/mystaff.js'],
    ['/*-draft', '/a/b-draft.json', '/a/b-drafts.json'],
    ['/*.map', '/a.map.html', '/jquery.map.js'],
  ] as const
  for (const [pattern, closed, open] of cases) {
    const { expect } = await start(t, [{ action: 'block', when: { paths: [pattern] } }])
    await expect([closed, 403])
    if (open) await expect([open, 200])
  }
})

test('an exception, an allow rule, a redirect and a limit cover nothing below their path', async t => {
  const { expect } = await start(t, [
    { ...password, when: { paths: ['/admin'] }, unless: { paths: ['/admin', '/admin/help'] } },
    { action: 'allow', when: { paths: ['/admin/health'] } },
    { action: 'redirect', to: '/new', when: { paths: ['/old'] } },
    { action: 'limit', count: 1, periodS: 3600, when: { paths: ['/'] } },
  ])
  await expect(['/admin', 200], ['/admin.html', 200], ['/admin/help', 200], ['/admin/health', 200])
  await expect(['/admin.json', 200], ['/admin/help.json', 401], ['/old.json', 200])
  await expect(['/admin/a', 401], ['/admin/help/a', 401], ['/admin/health/a', 401])
  await expect(['/old', 302], ['/old/a', 200], ['/', 200], ['/', 429])
  const page = { when: { paths: ['/files'] }, unless: { paths: ['/files/:name/*'] } }
  await (await start(t, [{ action: 'block', ...page }])).expect(['/files/', 403], ['/files/a', 200])
})

test('a rule covers earlier versions and tunnels, and unknown rules close both', async t => {
  const tunnel = at('home.shop.cdn.example.org')
  const ingress = {
    findTunnelled: (host: string) =>
      host.startsWith('home.') ? async () => emptyResponse(204, []) : undefined,
  }
  const cases: [SiteRule[] | 'unknown', number, number, number][] = [
    [[password], 401, 401, 401],
    [[{ ...password, when: { hosts: ['finance.shop.example'] } }], 200, 401, 204],
    [[{ action: 'block', when: { hosts: ['shop.example'] } }], 403, 200, 204],
    ['unknown', 503, 503, 503],
  ]
  for (const [rules, live, earlier, tunnelled] of cases)
    await (await start(t, rules, { ingress })).expect(
      ['/', live],
      ['/', earlier, earlierVersion],
      ['/', tunnelled, tunnel],
    )
})

test('a file is protected at its clean URL, behind a rewrite and as an error page', async t => {
  const files = { 'plan.html': 'secret', '404.html': 'secret', _redirects: '/open /plan.html 200' }
  const { expect, send } = await start(t, [{ ...password, when: { paths: ['/*.html'] } }], { files })
  await expect(['/plan', 401], ['/open', 401], ['/open', 200, login], ['/open', 401], ['/none', 404])
  assert.doesNotMatch((await send('/none')).text, /secret/)
  assert.match(`${(await send('/open', login)).headers['cache-control']}`, /^private/)
})

test('_proxy.json gets the same password, and no allow rule opens it', async t => {
  const access = [{ path: '/*', passwordSecret: 'USERS' }]
  const { expect, seen } = await start(t, [password, { action: 'allow', when: { paths: ['/a'] } }], {
    access,
  })
  await expect(['/', 200, login], ['/a', 401])
  assert.equal(seen[0]!.headers.authorization, undefined)
})

test('a password is asked for only over HTTPS, where the host has it', async t => {
  const [ingress, access] = [{ httpsPort: 443 }, [{ path: '/*', passwordSecret: 'USERS' }]]
  await (await start(t, [password], { ingress })).expect(['/', 308], ['/', 308, login])
  await (await start(t, [], { ingress, access })).expect(['/', 308], ['/', 200, login])
  await (await start(t, [], { ingress: { ...ingress, hasCertificate: async () => false }, access })).expect([
    '/',
    401,
  ])
  const local = await start(t, [password], { ingress: { ...ingress, hasPlainDomains: true } })
  await local.expect(['/', 401], ['/', 308, earlierVersion])
})

test('a list of blocked addresses keeps responses shareable, and a list of admitted ones does not', async t => {
  for (const [rule, expected] of [
    [{ when: { addresses: ['192.0.2.1'] } }, 'max-age=60'],
    [{ unless: { addresses: ['127.0.0.1'] } }, 'private, max-age=60'],
  ] as const) {
    const { send } = await start(t, [{ action: 'block', ...rule }])
    assert.equal((await send('/')).headers['cache-control'], expected)
  }
})

test('a redirect neither loops nor leads to a host that the visitor chooses', async t => {
  for (const [rule, path, location] of [
    [{ to: 'https://new.example/', keepsPath: true }, '/a?b', 'https://new.example/a?b'],
    [{ to: 'https://shop.example', keepsPath: true }, '//evil.test', 'https://shop.example/evil.test'],
    [{ to: '/', keepsPath: true }, '//evil.test', undefined],
    [{ to: '/new', keepsPath: true }, '/new/a', undefined],
    [{ to: '/new' }, '/new/a', '/new'],
    [{ to: '/new' }, '/new?a', undefined],
  ] as const) {
    const { send } = await start(t, [{ action: 'redirect', ...rule }])
    assert.equal((await send(path)).headers.location, location)
  }
})

test('maintenance lets challenges pass, and no page at their path', async t => {
  const ingress = { challenges: async (_: string, asked: string) => (asked === 'own' ? 'proof' : undefined) }
  const { send, expect } = await start(t, [{ action: 'maintenance', page: '<p>Später' }], { ingress })
  const { status, text, headers } = await send('/')
  assert.deepEqual(
    [status, text, headers['retry-after'], headers['cache-control']],
    [503, '<p>Später', '300', 'no-store'],
  )
  const folder = '/.well-known/acme-challenge/'
  await expect([`${folder}own`, 200], [folder + token, 200], [folder + 'x'.repeat(22), 404])
})

test('forward auth decides after the other rules, and its fields cannot be forged', async t => {
  const service = await startOrigin(t, ({ headers, url }, to) =>
    to.writeHead(headers.cookie || url === '/sso/start' ? 200 : 401, { 'Remote-User': 'ann' }).end(),
  )
  const { expect, seen } = await start(t, [
    {
      action: 'auth',
      url: `${service.url}/check`,
      copyHeaders: ['Remote-User'],
      servicePath: '/sso/',
      unless: { paths: ['/open'] },
    },
    { action: 'block', when: { addresses: ['127.0.1.1'] } },
  ])
  await expect(
    ['/', 200, { headers: { cookie: 'a=b' } }],
    ['/', 401],
    ['/open', 200, { headers: { 'remote-user': 'eve' } }],
  )
  await expect(['/sso/start', 200], ['/sso/start', 403, from('127.0.1.1')])
  assert.deepEqual(
    seen.map(({ headers }) => headers['remote-user']),
    ['ann', undefined],
  )
})
