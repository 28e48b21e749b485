// HTTP origins named by site rules: what origins receive, what clients get, and how sites are separated.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { realClock } from '../../base/io/clock.ts'
import { createMeter } from '../../base/meter.ts'
import { updatedFields } from '../cache/revalidation.ts'
import type { Content } from '../dependencies.ts'
import { createIngress } from '../ingress.ts'
import { collect } from '../semantics/body.ts'
import { type Field, fieldValue, type Handler, type IngressRequest } from '../semantics/message.ts'
import type { Origin, OriginRequest } from './origin-messages.ts'
import { createOriginPull, type OriginPullOptions, pullByName } from './origin-pull.ts'
import { allocateOriginMemory, OriginState } from './origin-state.ts'

const byHash = 'bafkreifzjut3te7nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e'

const rulesOf: Readonly<Record<string, string>> = {
  one: '/api/* https://api.example/v1/:splat 200\n/moved /about\n/* http://pages.example/:splat 200',
  two: '/api/* https://api.example/v1/:splat 200',
  [byHash]: '/* https://api.example/:splat 200!',
  private: '/* https://private.example/:splat 200!',
}

/** Sites with index.html, about.html and their rules. A root is a label with a version. */
const content: Content = {
  async resolve(root, path) {
    const text = textOf(`${root}:${path}`)
    return text === undefined
      ? { kind: 'missing' }
      : { kind: 'file', cid: `${root}:${path}`, sizeBytes: text.length }
  },
  async *read(_root, cid, { start, end }) {
    yield utf8(textOf(cid)!).subarray(start, end)
  },
  block: async () => undefined,
}

function textOf(cid: string): string | undefined {
  const [root, path] = cid.split(':')
  if (path === '_redirects') return rulesOf[root!.split('.')[0]!]
  return path === 'index.html' || path === 'about.html' ? `file ${path}` : undefined
}

interface Bench {
  readonly requested: (OriginRequest & { origin: string })[]
  readonly ingress: Handler
  readonly versions: Record<string, number>
  /** Completes all responses that are held back. */
  readonly end: () => void
  send(
    url: string,
    more?: Partial<IngressRequest>,
  ): Promise<{ status: number; text: string; fields: readonly Field[] }>
}

function bench(
  options: Partial<OriginPullOptions> & { fields?: readonly Field[]; held?: boolean } = {},
): Bench {
  const { fields = [['Cache-Control', 'max-age=60']], held = false, ...more } = options
  const requested: (OriginRequest & { origin: string })[] = []
  const ends: (() => void)[] = []
  const versions: Record<string, number> = {}
  const open = (origin: string): Origin => ({
    name: origin,
    async request(request) {
      requested.push({ ...request, origin })
      const ended = held ? new Promise<void>(resolve => ends.push(resolve)) : Promise.resolve()
      const text = utf8(`${origin}${request.path} ${requested.length}`)
      const body = (async function* () {
        yield text
      })()
      return { status: 200, fields, body, trailers: () => [], ended }
    },
  })
  const meter = createMeter()
  const now = (): number => Date.UTC(2026, 10, 22)
  const pull = createOriginPull({
    name: 'inxt',
    meter,
    now,
    after: realClock.after,
    open,
    headMs: 60_000,
    backoffMs: 0,
    backoffMaxMs: 0,
    staleOnErrorMs: 60_000,
    sharesCookies: false,
    state: new OriginState(allocateOriginMemory(1 << 20), realClock),
    bodyBytesMax: 1 << 16,
    heuristic: { share: 0, lifetimeMaxMs: 0 },
    sliceBytes: 1 << 14,
    connectionsMax: 100,
    requestsPerSiteMax: 2,
    waitingPerSiteMax: 0,
    streamsPerSiteMax: 0,
    onFull: () => {},
    refuses: origin => (origin === 'https://private.example' ? 'nobody may' : undefined),
    onBug: error => assert.fail(String(error)),
    ...more,
  })
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: [],
    content,
    routes: {},
    meter,
    pull,
    edgeName: 'this',
    hstsS: 9,
    sites: {
      find: label =>
        label in rulesOf ? { root: `${label}.${versions[label] ?? 1}`, sequence: 1 } : 'unknown',
      labelOfDomain: host => (host === 'one.example' ? 'one' : undefined),
    },
    gateway: { isServed: () => true },
  })
  const requestPage: Bench['send'] = async (url, more = {}) => {
    const { host, pathname, search } = new URL(url)
    const answer = await ingress({
      method: 'GET',
      target: `${pathname}${search}`,
      version: '1.1',
      secure: false,
      client: '192.0.2.1',
      body: (async function* () {})(),
      receivedAt: now(),
      signal: new AbortController().signal,
      ...more,
      fields: [['Host', host], ...(more.fields ?? [])],
    })
    const { status, body } = answer
    const bytes = body === undefined || body instanceof Uint8Array ? body : await collect(body, 1e6)
    return { status, text: Buffer.from(bytes ?? []).toString(), fields: answer.fields }
  }
  const end = (): void => {
    for (const one of ends.splice(0)) one()
  }
  return { requested, ingress, versions, send: requestPage, end }
}

const how = ({ fields }: { fields: readonly Field[] }): string | undefined =>
  fieldValue(fields, 'cache-status')

test('a file precedes the rule, the rule precedes the 404 page', async () => {
  const { send: load } = bench()
  const rows = [
    ['http://one.inxt/about', 'file about.html'],
    ['http://one.inxt/api/a?b', 'https://api.example/v1/a?b 1'],
    ['http://one.inxt/x/', 'http://pages.example/x/ 2'],
    ['http://two.inxt/', 'file index.html'],
  ] as const
  for (const [url, text] of rows) assert.equal((await load(url)).text, text)
  assert.equal((await load('http://two.inxt/x')).status, 404)
})

test('a response that the origin compressed without Vary is kept from clients with other codings', async () => {
  const { send, requested } = bench({
    fields: [
      ['Cache-Control', 'max-age=60'],
      ['Content-Encoding', 'gzip'],
    ],
  })
  const withGzip = () => send('http://one.inxt/api/', { fields: [['Accept-Encoding', 'gzip']] })
  await withGzip()
  assert.deepEqual([fieldValue((await withGzip()).fields, 'vary'), requested.length], ['Accept-Encoding', 1])
  await send('http://one.inxt/api/')
  assert.equal(requested.length, 2)
})

test('a 304 with a Vary of its own leaves a compressed response varying by coding', () => {
  const stored: Field[] = [
    ['Content-Encoding', 'gzip'],
    ['Vary', 'Origin, Accept-Encoding'],
  ]
  assert.equal(fieldValue(updatedFields(stored, [['Vary', 'Origin']]), 'vary'), 'Origin, Accept-Encoding')
})

test('header fields of requests to the origin and of its responses', async () => {
  const { send: fetchPage, requested } = bench({
    fields: [
      ['Set-Cookie', 'a=b; Domain=inxt; Path=/'],
      ['Alt-Svc', 'h3=":443"'],
      ['X-Inxt-Edge', 'another'],
      ['Via', '1.1 theirs'],
      ['Cache-Control', 'no-store'],
    ],
  })
  const { fields } = await fetchPage('http://one.inxt:8080/api/', {
    fields: [['X-Forwarded-Host', 'forged']],
  })
  const forwardedFields = requested[0]!.fields.filter(([name]) => /^(host|x-forwarded-host|via)$/i.test(name))
  assert.deepEqual(forwardedFields, [['X-Forwarded-Host', 'one.inxt:8080']])
  const value = (name: string) => fieldValue(fields, name)
  assert.deepEqual([value('set-cookie'), value('alt-svc')], ['a=b; Path=/', undefined])
  assert.deepEqual([value('x-inxt-edge'), value('via')], ['this', '1.1 theirs, 1.1 this'])
  for (const own of ['x-content-type-options', 'strict-transport-security', 'x-ipfs-path'])
    assert.equal(value(own), undefined)
})

test('stored responses belong to a site, its host and the origin, not to a version', async () => {
  const { send: load, requested, versions } = bench()
  await load('http://one.inxt/api/a')
  assert.match(how(await load('http://one.inxt/api/a'))!, /^inxt; hit/)
  versions['one'] = 2
  assert.match(how(await load('http://one.inxt/api/a'))!, /^inxt; hit/)
  for (const url of ['http://two.inxt/api/a', 'http://one.example/api/a', 'http://one.inxt:81/api/a'])
    assert.match(how(await load(url))!, /fwd=uri-miss/, url)
  assert.match(how(await load('http://one.inxt/api/a', { secure: true }))!, /fwd=uri-miss/)
  assert.equal(requested.length, 5)
})

test('other methods go to the origin and invalidate stored responses', async () => {
  const { send: load, requested } = bench()
  await load('http://one.inxt/api/a')
  assert.equal((await load('http://one.inxt/api/a', { method: 'POST' })).status, 200)
  assert.match(how(await load('http://one.inxt/api/a'))!, /fwd=uri-miss/)
  assert.equal((await load('http://one.inxt/about', { method: 'PUT' })).status, 200)
  assert.equal((await load('http://one.inxt/api/a', { method: 'OPTIONS' })).status, 200)
  assert.equal(requested.length, 5)
  const kept: [string, Partial<IngressRequest>, number][] = [
    ['http://one.inxt/api/a', { method: 'OPTIONS', fields: [['Max-Forwards', '0']] }, 204],
    ['http://one.inxt/moved', { method: 'POST' }, 405],
    ['http://two.inxt/about', { method: 'POST' }, 405],
    ['http://two.inxt/api/', { method: 'TRACE' }, 405],
  ]
  for (const [url, more, status] of kept) assert.equal((await load(url, more)).status, status, url)
  assert.equal(requested.length, 5)
})

test('502 for refused origins, sites under a CID, disabled origins and loops', async () => {
  const { send: load, requested } = bench()
  assert.match((await load('http://private.inxt/')).text, /nobody may/)
  const loops: Field[] = Array.from({ length: 4 }, () => ['CDN-Loop', 'inxt'])
  assert.equal((await load('http://one.inxt/api/a', { fields: loops })).status, 508)
  assert.equal(requested.length, 0)
  assert.match((await load(`http://${byHash}.ipfs.inxt/`)).text, /requested by its CID/)
  const none = await pullByName(undefined, { isByHash: () => false, suffixes: [] })(
    { request: {} as IngressRequest },
    {
      kind: 'origin',
      origin: 'https://api.example',
      path: '/',
      alias: '',
    },
  )
  assert.equal(none.status, 502)
  assert.equal(requested.length, 0)
  assert.equal((await load('http://one.inxt/api/a')).status, 200)
})

test('concurrent requests of a site are limited; without a queue, further ones fail at once', async () => {
  const { send: load, end } = bench({ held: true, fields: [['Cache-Control', 'no-store']] })
  for (const client of ['192.0.2.1', '192.0.2.2'])
    assert.equal((await load(`http://one.inxt/${client}/a`, { client })).status, 200)
  const { status, text } = await load('http://one.inxt/api/c')
  assert.equal(status, 503)
  assert.match(text, /too many requests of the site/)
  assert.equal((await load('http://two.inxt/api/c')).status, 200)
  end()
  await Promise.resolve()
  assert.equal((await load('http://one.inxt/api/c')).status, 200)
})

test('arriving bodies of all sites and origins have one limit', async () => {
  const end = Promise.withResolvers<void>()
  let count = 0
  const open = (name: string): Origin => ({
    name,
    async request() {
      count++
      const body = (async function* () {
        yield utf8('x'.repeat(60))
        await end.promise
      })()
      return {
        status: 200,
        body,
        trailers: () => [],
        ended: end.promise,
        fields: [
          ['Cache-Control', 'max-age=60'],
          ['Content-Length', '60'],
        ],
      }
    },
  })
  const state = new OriginState(allocateOriginMemory(1 << 20, 100), realClock)
  const { send: load } = bench({ open, state, requestsPerSiteMax: 9 })
  const all = ['http://one.inxt/api/a', 'http://one.inxt/x/', 'http://two.inxt/api/a']
  const answers = Promise.all(all.map(url => load(url)))
  await new Promise(resolve => setImmediate(resolve))
  end.resolve()
  await answers
  assert.equal(count, 3)
  const kept = []
  for (const url of all) kept.push(/hit/.test(how(await load(url)) ?? ''))
  assert.deepEqual([kept, count], [[true, false, false], 5])
})

test('the checks of an edge pass the cache and full slots, and that of an origin asks its start page', async () => {
  const { send, requested, end } = bench({ held: true })
  await send('http://two.inxt/api/a')
  assert.equal((await send('http://two.inxt/api/c')).status, 503)
  assert.equal((await send('http://two.inxt/api/a', { check: 'page' })).status, 200)
  assert.equal((await send('http://two.inxt/api/pay', { method: 'HEAD', check: 'origin' })).status, 200)
  assert.equal((await send('http://two.inxt/other', { method: 'HEAD', check: 'origin' })).status, 204)
  assert.deepEqual(
    requested.map(({ method, path }) => `${method} ${path}`),
    ['GET /v1/a', 'GET /v1/a', 'HEAD /'],
  )
  end()
})
