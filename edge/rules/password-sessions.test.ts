import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { SiteFunctions } from '../dependencies.ts'
import { type Sent, startEdge, startOrigin, type TestSite } from '../io/testing-proxy.ts'
import type { OriginRequest } from '../proxy/origin-messages.ts'
import { noBody } from '../semantics/body.ts'
import { fieldValue, type IngressRequest } from '../semantics/message.ts'
import { cookieKeyOf } from './password-cookie.ts'

const rule = { action: 'password', secret: 'USERS', form: true, when: { paths: ['/staff/*'] } } as const
const secrets = { USERS: 'ann:sésame', [cookieKeyOf('USERS')]: 'a random key' }
const right = { rule: '0', to: '/staff/a?b=c', user: 'ann', password: 'sésame' }

async function start(t: TestContext, more: TestSite = {}) {
  const { url: origin, seen } = await startOrigin(t, (_, to) =>
    to.setHeader('Cache-Control', 'public, s-maxage=60').end('secret page'),
  )
  const edge = await startEdge(t, { origin, rules: [rule], secrets, ...more })
  const signIn = (form: Partial<typeof right> = {}, sent: Sent = {}) =>
    edge.send('/.inxt/sign-in', {
      method: 'POST',
      body: `${new URLSearchParams({ ...right, ...form })}`,
      ...sent,
    })
  const newCookie = async () => (await signIn()).headers['set-cookie']![0]!.split(';')[0]!
  const statusWith = async (cookie: string, host = 'shop.example') =>
    (await edge.send('/staff/a', { headers: { cookie, host } })).status
  const call = (cookie: string, changes: Partial<IngressRequest>) =>
    edge.ingress({
      ...{
        method: 'HEAD',
        target: '/staff/a',
        version: '1.1',
        secure: false,
        body: noBody,
        client: '192.0.2.1',
      },
      fields: [
        ['Host', 'shop.example'],
        ['Cookie', cookie],
      ],
      receivedAt: Date.now(),
      signal: t.signal,
      ...changes,
    })
  return { ...edge, seen, signIn, newCookie, statusWith, call }
}

test('a form sets a cookie, the origin gets its own credentials only, and no cache shares the page', async t => {
  const { send, seen, signIn } = await start(t)
  const form = await send('/staff/a?"><b>')
  assert.deepEqual([form.status, form.headers['cache-control']], [401, 'no-store'])
  assert.match(form.text, /name="to" value="\/staff\/a\?&quot;&gt;&lt;b&gt;"/)
  assert.doesNotMatch(`${form.headers['www-authenticate']}`, /basic/i)
  const wrong = await signIn({ user: '"<ann>' })
  assert.deepEqual([wrong.status, wrong.headers['set-cookie']], [401, undefined])
  assert.match(wrong.text, /role="alert".*value="&quot;&lt;ann&gt;"/s)
  const { status, headers } = await signIn()
  assert.deepEqual([status, headers.location, seen.length], [303, right.to, 0])
  const [own, attributes] = headers['set-cookie']![0]!.split(/; (.*)/)
  assert.equal(attributes, 'Path=/; Max-Age=604800; HttpOnly; SameSite=Lax')
  await send('/staff/api', { headers: { cookie: `a=1; ${own}; b=2`, authorization: 'Bearer token' } })
  await send('/open', { headers: { cookie: own! } })
  const page = await send('/staff/a', { headers: { cookie: own! } })
  assert.deepEqual([page.text, page.headers['cache-control']], ['secret page', 'private'])
  assert.deepEqual(
    seen.map(({ headers }) => [headers.cookie, headers.authorization]),
    [
      ['a=1; b=2', 'Bearer token'],
      [undefined, undefined],
      [undefined, undefined],
    ],
  )
  assert.equal((await send('/staff/a')).status, 401)
  assert.match(`${(await send('/.inxt/sign-out')).headers['set-cookie']}`, /^inxt-password-\w+=; .*Max-Age=0/)
})

test('the cookie works at another edge, but not with another password, key, host or date', async t => {
  const first = await start(t)
  const cookie = await first.newCookie()
  assert.equal(await (await start(t)).statusWith(cookie), 200)
  for (const changed of [{ USERS: 'ann:other' }, { [cookieKeyOf('USERS')]: 'the key of the next owner' }])
    assert.equal(await (await start(t, { secrets: { ...secrets, ...changed } })).statusWith(cookie), 401)
  assert.equal(await (await start(t, { secrets: { USERS: secrets.USERS } })).statusWith(cookie), 503)
  assert.equal(await first.statusWith(cookie, 'www.shop.example'), 401)
  for (const forged of [
    cookie.replace('=1', '=2'),
    cookie.slice(0, -1),
    cookie.replace(/\..*/, `.${'A'.repeat(43)}`),
  ])
    assert.equal(await first.statusWith(forged), 401)
  const after = async (days: number) =>
    (await first.call(cookie, { receivedAt: Date.now() + days * 86_400_000 })).status
  assert.deepEqual([await after(6.9), await after(7)], [200, 401])
})

test('the form has the limit on guesses, a limit on its size, and leads to no other host', async t => {
  const { signIn } = await start(t)
  for (const to of ['//evil.test', '/\\evil.test', '/\t/evil.test', 'https://evil.test', '/a\r\nb: c', ''])
    assert.match(`${(await signIn({ to })).headers.location}`, /^\/(evil\.test)?$/, to)
  assert.equal((await signIn({ password: 'x'.repeat(33_000) })).status, 400)
  assert.equal((await signIn({ rule: 'gone' })).headers['set-cookie'], undefined)
  for (let i = 0; i < 20; i++) assert.equal((await signIn({ password: `${i}` })).status, 401)
  assert.deepEqual(
    [(await signIn()).status, (await signIn({}, { localAddress: '127.0.1.1' })).status],
    [429, 303],
  )
})

test('a page of another site neither signs a visitor in nor uses up the guesses', async t => {
  const { signIn } = await start(t)
  const from = (site: string) => ({ headers: { 'sec-fetch-site': site } })
  for (let i = 0; i < 21; i++) await signIn({ password: `${i}` }, from('cross-site'))
  assert.equal((await signIn({}, from('same-site'))).headers['set-cookie'], undefined)
  assert.equal((await signIn({}, from('same-origin'))).headers['set-cookie']?.length, 1)
})

test('blocks of visitors apply to the form, and blocks of pages do not', async t => {
  const { signIn } = await start(t, {
    rules: [
      rule,
      { action: 'block', when: { methods: ['POST'] } },
      { action: 'block', when: { addresses: ['127.0.1.1'] } },
    ],
  })
  assert.deepEqual(
    [(await signIn()).status, (await signIn({}, { localAddress: '127.0.1.1' })).status],
    [303, 403],
  )
})

test('with HTTPS, the cookie belongs to the host alone, and never travels without it', async t => {
  const { signIn, call } = await start(t, { ingress: { httpsPort: 443 } })
  assert.equal((await signIn()).status, 308)
  async function* body() {
    yield Buffer.from(`${new URLSearchParams(right)}`)
  }
  const { fields } = await call('', { method: 'POST', target: '/.inxt/sign-in', secure: true, body: body() })
  const [, cookie = ''] = /^__Host-(.*?);.*; Secure$/.exec(fieldValue(fields, 'set-cookie')!) ?? []
  assert.equal((await call(`__Host-${cookie}`, { secure: true })).status, 200)
  assert.equal((await call(cookie, { secure: true })).status, 401)
})

test('a file behind a rewrite needs the cookie, also for a function, which never sees it', async t => {
  const seen: OriginRequest[] = []
  const functions: SiteFunctions = {
    connect() {},
    find: () => ({ answersRest: false, match: ([first]) => (first === 'api' ? { route: '' } : undefined) }),
    async request(_site, _route, request) {
      seen.push(request)
      return { status: 204, fields: [], body: undefined } as never
    },
  }
  const files = { 'staff/plan.txt': 'secret', _redirects: '/open /staff/plan.txt 200' }
  const { send, newCookie, call } = await start(t, {
    files,
    ingress: { functions, secretsOf: () => ({ values: secrets }) },
  })
  const headers = { cookie: await newCookie() }
  assert.equal((await send('/open')).status, 401)
  assert.match(`${(await send('/open', { headers })).headers['cache-control']}`, /^private/)
  for (const sent of [{ headers }, {}]) await send('/api', sent)
  assert.doesNotMatch(JSON.stringify([seen[0]!.fields, seen[0]!.visit]), /inxt-password/)
  assert.equal(seen[0]!.passwordCookies, headers.cookie)
  const asAsset = async ({ visit }: OriginRequest) =>
    (await call('', { target: '/open', isForFiles: true, admission: visit!.admission })).status
  assert.deepEqual([await asAsset(seen[0]!), await asAsset(seen[1]!)], [200, 401])
})
