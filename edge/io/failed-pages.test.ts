import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request as requestHttp1 } from 'node:http'
import { connect } from 'node:http2'
import type { Readable } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import type { EndedRequest } from '../request-log.ts'
import type { Field } from '../semantics/message.ts'
import { RedirectLoops } from './redirect-loops.ts'
import { serveHttp } from './server.ts'
import { address } from './testing-server.ts'

interface Visit {
  readonly type: string
  readonly sizeBytes?: number
  /** The request's Sec-Fetch-Dest. */
  readonly destination?: string
  /** What follows the first part of the body. */
  readonly next: 'cut' | 'end' | 'silence'
  /** How long the visitor waits for the second part. */
  readonly waitedMs?: number
  /** How long the visitor takes for the first part. */
  readonly readMs?: number
}

/** Returns the line of the request log. */
async function visit(t: TestContext, version: '1.1' | '2', given: Visit): Promise<EndedRequest> {
  const { type, sizeBytes, destination = 'empty', next, waitedMs = 0, readMs = 0 } = given
  const logged = Promise.withResolvers<EndedRequest>()
  const asked = Promise.withResolvers<void>()
  let skippedMs = 0
  async function* body(): AsyncGenerator<Uint8Array> {
    // Too large for the buffers of a visitor who does not read.
    yield Buffer.alloc(readMs > 0 ? 32 * 1024 * 1024 : 6)
    asked.resolve()
    if (next === 'cut') throw new Error('reset')
    if (next === 'silence') await new Promise(() => {})
  }
  const server = await serveHttp({
    address,
    port: 0,
    log: silentLog,
    meter: createMeter(),
    limits: { lingerMs: 1 },
    clock: { ...realClock, now: () => realClock.now() + skippedMs },
    ingress: () => ({ status: 200, fields: [['Content-Type', type]], body: body(), sizeBytes }),
    requestLog: { keyOf: () => 'shop', add: (_, ended) => logged.resolve(ended) },
  })
  t.after(() => server.close(0))
  const url = `http://${address}:${server.port}`
  const session = version === '2' ? connect(url).on('error', () => {}) : undefined
  t.after(() => session?.destroy())
  const headers = { 'sec-fetch-dest': destination }
  const request =
    session?.request({ ':path': '/page', ...headers }) ??
    requestHttp1(`${url}/page`, { agent: false, headers })
  request.on('error', () => {}).end()
  if (next === 'silence' || readMs > 0) {
    const [response] = await once(request, 'response')
    skippedMs += readMs
    ;((session ? request : response) as Readable).on('error', () => {}).resume()
    await asked.promise
    skippedMs += waitedMs
    if (next === 'silence') request.destroy()
  }
  return logged.promise
}

const [html, json, events] = ['text/html', 'application/json', 'text/event-stream']
const visits: [name: string, status: number, visit: Visit][] = [
  ['a complete page', 200, { type: html, next: 'end' }],
  ['a cut page', 502, { type: html, next: 'cut' }],
  ['cut JSON', 502, { type: json, next: 'cut' }],
  ['a body below its length', 502, { type: html, sizeBytes: 100, next: 'end' }],
  ['a page that hangs', 504, { type: html, destination: 'document', next: 'silence', waitedMs: 5000 }],
  ['a long poll with the default type of PHP', 200, { type: html, next: 'silence', waitedMs: 5000 }],
  ['a film that hangs', 504, { type: 'video/mp4', sizeBytes: 100, next: 'silence', waitedMs: 5000 }],
  ['a visitor who leaves', 200, { type: html, destination: 'document', next: 'silence' }],
  ['a slow visitor whom the origin drops', 200, { type: html, next: 'cut', readMs: 5000 }],
  ['a slow visitor who leaves', 200, { type: html, destination: 'document', next: 'silence', readMs: 5000 }],
  ['an idle event stream', 200, { type: events, next: 'silence', waitedMs: 5000 }],
  ['an event stream that times out', 200, { type: events, next: 'cut' }],
  ['an idle stream of JSON', 200, { type: json, next: 'silence', waitedMs: 5000 }],
]

for (const version of ['1.1', '2'] as const)
  describe(`over HTTP/${version}`, () => {
    for (const [name, status, given] of visits)
      test(`${name} counts as ${status}`, async t => {
        const { status: logged, trace } = await visit(t, version, given)
        assert.deepEqual([logged, trace.failedStatus], [status, status === 200 ? undefined : status])
        if (status !== 200) assert.match(trace.failure!, /^Status 200 was sent, but the page (breaks|stalls)/)
      })
  })

interface Hop {
  readonly host?: string
  readonly isSecure?: boolean
  readonly address?: string
  readonly cookie?: string
  readonly setsCookie?: boolean
  readonly at?: number
}

/** Returns whether the last of the redirects closes a loop. */
function isLoop(...hops: [target: string, location: string, more?: Hop][]): boolean {
  const loops = new RedirectLoops()
  const results = hops.map(([target, location, more = {}]) => {
    const {
      host = 'shop.test',
      isSecure = true,
      address = '192.0.2.1',
      cookie = '',
      setsCookie,
      at = 0,
    } = more
    const request = { method: 'GET', target, fields: Object.entries({ Host: host, Cookie: cookie }) }
    const fields: Field[] = Object.entries({ Location: location, ...(setsCookie && { 'Set-Cookie': 'a=1' }) })
    return loops.closesLoop(request, { status: 302, fields }, { address, isSecure }, at)
  })
  return results.at(-1)!
}

test('a start page loops if its redirects return to a URL', () => {
  assert.ok(isLoop(['/', '/']))
  assert.ok(isLoop(['/', 'https://shop.test/#top']))
  assert.ok(isLoop(['/', '/en'], ['/en', '/']))
  assert.ok(isLoop(['/', '/en'], ['/en', '/'], ['/', '/en']))
  assert.ok(isLoop(['/', '/en'], ['/', '/de', { host: 'blog.test' }], ['/en', '/']))
  assert.ok(isLoop(['/', '//www.shop.test'], ['/', '//shop.test', { host: 'www.shop.test' }]))
  assert.ok(isLoop(['/', '/login'], ['/login', 'login']))
  assert.ok(isLoop(['/', 'http://shop.test/'], ['/', 'https://shop.test/', { isSecure: false }]))
})

test('redirects to HTTPS, to a sign-in form and back, or with a cookie are no loop', () => {
  assert.ok(!isLoop(['/', 'https://shop.test/', { isSecure: false }], ['/', '/en/']))
  assert.ok(!isLoop(['/', 'https://shop.test/', { host: 'shop.test:443' }]))
  assert.ok(!isLoop(['/', '/login'], ['/', '/login']))
  assert.ok(!isLoop(['/', '/', { setsCookie: true }]))
  assert.ok(!isLoop(['/', '/session', { setsCookie: true }], ['/session', '/']))
  for (const later of [{ cookie: 'user=1' }, { address: '192.0.2.2' }, { at: 60_000 }, { setsCookie: true }])
    assert.ok(!isLoop(['/', '/login'], ['/login', '/', later]))
})
