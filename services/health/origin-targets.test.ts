import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { realClock } from '../../base/io/clock.ts'
import { allocateSharedCache, SharedCache } from '../../base/io/threads/byte-cache.ts'
import { notesIn } from '../../base/io/threads/notes.ts'
import { ServerState } from '../../edge/proxy/server-states.ts'
import { noBody, noTrailers } from '../../edge/semantics/body.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import { readRules } from '../../edge/sites/rule-files.ts'
import { originTargets } from './origin-targets.ts'

type Answer = (asked: string) => number | string

/** `answer` gets the server, method, host and path, and returns a status or the address of a redirect. */
function setUp(
  redirects: string,
  origin: object | undefined,
  answer: Answer,
  defaultCheck: 'on' | 'off' = 'on',
) {
  const proxy = origin && { '_proxy.json': utf8(JSON.stringify({ origins: { 'http://a.test': origin } })) }
  const { rules, errors } = readRules({ _redirects: utf8(redirects), ...proxy })
  assert.deepEqual(errors, [])
  const asked: string[] = []
  const notes = notesIn(new SharedCache(allocateSharedCache({ bytesMax: 65_536, entriesMax: 64 })), 1)
  const targets = originTargets(rules, {
    label: 'shop',
    tenure: 'shop',
    clock: realClock,
    hasDefaultCheck: defaultCheck === 'on',
    checksOwnChoice: true,
    observers: () => [],
    hosts: () => ['shop.test', 'www.shop.test', 'shop.inxt'],
    notesOf: () => notes,
    servers: {
      refuses: url => (url.endsWith(':25') ? 'its port is not allowed: see origin.ports' : undefined),
      open: name => ({
        name,
        async close() {},
        async request({ method, path, fields }) {
          asked.push(`${name} ${method} ${fieldValue(fields, 'host') ?? ''}${path}`)
          const given = answer(asked.at(-1)!)
          const head =
            typeof given === 'number'
              ? { status: given, fields: [] }
              : { status: 301, fields: [['Location', given] as const] }
          return { ...head, body: noBody, trailers: noTrailers, ended: Promise.resolve() }
        },
      }),
    },
  })
  const probe = async (): Promise<string> => {
    const { state, reason } = (await targets[0]!.probe({ hasPassed: false }))!
    return `${state} ${reason}`.trim()
  }
  return { targets, asked, probe, notes }
}

const whole = '/* http://a.test/:splat 200!'
const api = '/api/* http://a.test/:splat 200'
const folder = '/api/* http://a.test/v1/:splat 200'

test('the default check fails only for an outage', async () => {
  const failed = async (rule: string): Promise<number[]> => {
    const statuses = [200, 401, 404, 405, 500, 501, 502, 503]
    const results = await Promise.all(statuses.map(status => setUp(rule, undefined, () => status).probe()))
    return statuses.filter((_, i) => results[i] !== 'healthy')
  }
  assert.deepEqual(
    [await failed(whole), await failed(api), await failed(folder)],
    [[500, 502, 503], [502, 503], []],
  )
})

test('an origin that rejects the default check stays healthy, and its status is shown', async () => {
  for (const rule of [whole, api, folder])
    for (const status of [400, 421])
      assert.equal(await setUp(rule, undefined, () => status).probe(), `healthy it answered ${status} for /`)
})

test('the default check can be switched off, and an open network has none', () => {
  const count = (origin: object, defaultCheck: 'on' | 'off') =>
    setUp(whole, origin, () => 200, defaultCheck).targets.length
  assert.deepEqual(
    [count({ check: 'none' }, 'on'), count({}, 'off'), count({ healthPath: '/up' }, 'off')],
    [0, 0, 1],
  )
})

test('a check names the domain of the site, and follows a redirect to another of its hosts', async () => {
  const toWww: Answer = asked => (asked.includes('www') ? 502 : 'https://www.shop.test/up')
  assert.equal(
    await setUp(whole, { healthPath: '/up' }, toWww).probe(),
    'failing it answered 502 for www.shop.test/up',
  )
  const onlySuffix: Answer = asked => (asked.includes('shop.inxt') ? 200 : 404)
  assert.match(
    await setUp(whole, { check: 'http:/up' }, onlySuffix).probe(),
    /^healthy it passes only for shop.inxt/,
  )
})

test('a redirect to HTTPS proves nothing', async () => {
  assert.match(await setUp(whole, {}, () => 'https://shop.test/').probe(), /^failing .* visitors get a loop/)
  assert.equal(await setUp(whole, {}, () => 'https://shop.test/login').probe(), 'healthy')
  assert.match(await setUp(whole, { host: 'origin' }, () => 'https://shop.test/').probe(), /get a loop/)
  const own: Answer = asked => (asked.startsWith('https:') ? 502 : 'https://a.test/')
  assert.match(await setUp(whole, { host: 'origin' }, own).probe(), /^failing it answered 502/)
})

test('a port that is not allowed is not asked', async () => {
  const { asked, probe } = setUp('/* http://a.test:25/:splat 200', undefined, () => 200)
  assert.deepEqual([await probe(), asked], ['not-checked its port is not allowed: see origin.ports', []])
})

test('the edge uses its own results to choose a server', async () => {
  const { probe, notes } = setUp(whole, { fallbacks: 'http://b.test' }, () => 502)
  const states = []
  for (let i = 0; i < 2; i++) states.push(await probe().then(() => new ServerState(notes, 0).isHealthy))
  assert.deepEqual(states, [true, false])
})

test('the default check requests only a start page, also after a redirect', async () => {
  const paths = {
    [folder]: '/',
    '/tick http://a.test/heating/off/ 200': '/',
    '/*.php http://a.test/scripts/:splat 200': '/',
    '/* http://a.test/blog/:splat 200!': '/blog/',
    '/ http://a.test/home.php 200!': '/home.php',
  }
  for (const [rule, path] of Object.entries(paths)) {
    const { asked, probe } = setUp(rule, undefined, () => '/heating/off')
    assert.deepEqual([await probe(), asked], ['healthy', [`http://a.test HEAD ${path}`]], rule)
  }
})

test('a relative redirect of the start page to itself is a loop, if visitors get it', async () => {
  for (const origin of [undefined, {}, { host: 'origin' }])
    assert.match(await setUp(whole, origin, () => '/').probe(), /^failing .* visitors get a loop$/)
  assert.equal(await setUp(api, undefined, () => '/').probe(), 'healthy')
  assert.equal(await setUp(whole, { check: 'http:/ status=301' }, () => '/').probe(), 'healthy')
})

test('the cache learns that a single server fails, and that it is back', async () => {
  let status = 200
  const { probe, notes } = setUp(whole, { healthPath: '/up' }, () => status)
  const server = new ServerState(notes, 0)
  const failures: boolean[] = []
  for (status of [200, 503, 200, 503]) {
    await probe()
    failures.push(server.isFailingAt(realClock.now()))
  }
  assert.deepEqual(failures, [false, true, false, true])
  assert.equal(server.isFailingAt(realClock.now() + 600_000), false)
})
