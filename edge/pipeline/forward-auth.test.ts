import assert from 'node:assert/strict'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { createOrigin } from '../io/origin/origin-client.ts'
import { startEdge, startOrigin, type TestSite } from '../io/testing-proxy.ts'
import { checkRule } from '../rules/check-rule.ts'
import type { AuthService } from '../sites/auth-service.ts'

/** The service admits the user that the cookie names. The origin allows caching of its personal pages. */
async function start(
  t: TestContext,
  settings: Partial<AuthService> = {},
  more: (service: string, origin: string) => TestSite = () => ({}),
) {
  const service = await startOrigin(t, ({ url, headers: { cookie, host } }, to) => {
    to.setHeader('Cache-Control', 'public, max-age=600').setHeader('Set-Cookie', 'session=new')
    if (url !== '/check') to.end(`service ${url}`)
    else if (cookie === undefined) to.writeHead(401).end('who?')
    else if (cookie === 'expired') to.writeHead(302, { Location: `http://${host}/portal` }).end()
    else if (cookie === 'crash') to.destroy()
    else to.writeHead(202, { 'X-Forwarded-User': cookie, 'X-Internal': 'secret' }).end()
  })
  const origin = await startOrigin(t, async (from, to) => {
    to.setHeader('Cache-Control', 'public, max-age=600')
    to.end(`${from.headers['x-forwarded-user']}${await text(from)}`)
  })
  const rule = checkRule({
    action: 'auth',
    url: `${service.url}/check`,
    copyHeaders: ['X-Forwarded-User', 'Remote-Groups'],
    when: { paths: ['/private/*'] },
    ...settings,
  })
  const { send } = await startEdge(t, { origin: origin.url, rules: [rule], ...more(service.url, origin.url) })
  return { service, origin, send, visit: (cookie: string) => send('/private/a', { headers: { cookie } }) }
}

test('the service gets the head of a request, and the origin gets its body and its user', async t => {
  const { service, send } = await start(t)
  const headers = {
    cookie: 'ann',
    'x-forwarded-uri': '/public',
    'if-match': '"1"',
    connection: 'x-forwarded-user',
  }
  const page = await send('/private/a?b=%2F', { method: 'POST', headers, body: '!' })
  assert.deepEqual([page.text, page.headers['set-cookie']], ['ann!', ['session=new']])
  const { method, headers: seen } = service.seen[0]!
  assert.deepEqual([method, seen['content-length'], seen['if-match']], ['GET', undefined, undefined])
  assert.deepEqual(
    ['method', 'proto', 'host', 'uri', 'for'].map(name => seen[`x-forwarded-${name}`]),
    ['POST', 'http', 'shop.example', '/private/a?b=%2F', '127.0.0.1'],
  )
})

test("a visitor's own identity fields reach the origin on no path", async t => {
  const { origin, send } = await start(t)
  const headers = {
    cookie: 'ann',
    'x-forwarded-user': 'root',
    'REMOTE-groups': 'root',
    remote_groups: 'root',
  }
  for (const path of ['/private/a', '/public']) assert.equal((await send(path, { headers })).status, 200)
  assert.doesNotMatch(origin.seen.flatMap(one => one.rawHeaders).join(), /root|secret/)
})

test('neither a check nor a personal page is shared, whatever the cache rules say', async t => {
  const { visit, send } = await start(t, {}, () => ({
    cache: [{ path: '/*', lifetime: 60, ignoreCookies: '*' }],
  }))
  for (const user of ['ann', 'bob']) {
    const { text, headers } = await visit(user)
    assert.deepEqual([text, headers['cache-control']], [user, 'private, max-age=600'])
  }
  const { status, text, headers } = await send('/private/a')
  assert.deepEqual([status, text, headers['cache-control']], [401, 'who?', 'no-store'])
})

test('without copied fields, admitted visitors share the cache', async t => {
  const { visit, send } = await start(t, { copyHeaders: undefined })
  assert.deepEqual([(await visit('ann')).isHit, (await visit('bob')).isHit], [false, true])
  assert.equal((await send('/private/a')).status, 401)
})

test('a refused visitor is sent to the portal, or to the pages of the service', async t => {
  const { service, origin, send, visit } = await start(t, {
    when: undefined,
    servicePath: '/sso',
    signIn: '/sso/in?rd=',
  })
  assert.equal((await visit('expired')).headers.location, `${service.url}/portal`)
  assert.equal(
    (await send('/ssox?a&b')).headers.location,
    '/sso/in?rd=http%3A%2F%2Fshop.example%2Fssox%3Fa%26b',
  )
  assert.equal((await send('/', { method: 'POST' })).status, 401)
  assert.equal((await send('/sso/in?rd=x')).text, 'service /sso/in?rd=x')
  assert.equal(origin.seen.length, 0)
})

test('a service that fails or may not be contacted admits nobody, and a publisher cannot replace it', async t => {
  const broken = await start(t, {}, (service, origin) => ({
    files: {
      '_proxy.json': JSON.stringify({ origins: { [service]: { fallbacks: origin } } }),
      '_502.html': 'own',
    },
  }))
  const refused = await start(t, {}, service => ({
    pull: { refuses: url => (url === service ? 'no' : undefined) },
  }))
  for (const { status, text } of [await broken.visit('crash'), await refused.visit('ann')])
    assert.deepEqual([status, text.includes('sign-in service')], [502, true])
  assert.deepEqual([broken.origin.seen, refused.origin.seen, refused.service.seen], [[], [], []])
})

for (const kind of ['app', 'tunnel'])
  test(`the service may be ${kind}:NAME, which gets the visitor's host`, async t => {
    const { service, visit } = await start(t, { url: `${kind}:sso/check` }, service => ({
      pull: {
        open(name) {
          const url = name === `http://sso.${kind}.internal` ? service : name
          const client = createOrigin({ url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000 })
          t.after(() => client.close())
          return client
        },
      },
    }))
    assert.deepEqual([(await visit('ann')).text, service.seen[0]!.headers.host], ['ann', 'shop.example'])
  })

test('invalid settings are refused', () => {
  const urls = ['ftp://a/', 'https://u:p@a/', 'https://a/#b', 'app:', 'tunnel:a..b', 'tunnel:-a']
  const wrong = [{ copyHeaders: ['Content_Length'] }, { servicePath: '/' }, { signIn: 'login' }]
  for (const settings of [...urls.map(url => ({ url })), ...wrong])
    assert.throws(() => checkRule({ action: 'auth', url: 'app:sso', ...settings }), { code: 'input/invalid' })
})

test('a page behind the service gets no second URL, which the rules of the service may not cover', async t => {
  const files = {
    _redirects: '',
    _headers: '/*\n X-Inxt-Trailing-Slash: optional',
    'private.html': 'a',
    'open.html': 'b',
  }
  const { send } = await start(t, {}, () => ({ files }))
  assert.equal((await send('/open/')).text, 'b')
  assert.equal((await send('/private/')).status, 401)
  assert.equal((await send('/private/', { headers: { cookie: 'ann' } })).headers.location, '/private')
})

test('the service is not asked about a second URL of a page that a rule names by its file', async t => {
  const files = { _redirects: '', _headers: '/*\n X-Inxt-Trailing-Slash: always', 'private.html': 'a' }
  const { send, service } = await start(t, {}, url => ({
    files,
    rules: [checkRule({ action: 'auth', url: `${url}/check`, when: { paths: ['/private.html'] } })],
  }))
  assert.equal((await send('/private/?b')).headers.location, '/private.html?b')
  assert.equal(service.seen.length, 0)
  assert.equal((await send('/private.html', { headers: { cookie: 'ann' } })).text, 'a')
})
