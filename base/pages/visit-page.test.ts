import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { realClock } from '../io/clock.ts'
import { createHttpClient } from '../io/http-client.ts'
import { receivePage } from '../io/page-response.ts'
import { type PageTransport, type VisitOptions, visitPage } from './visit-page.ts'

/** With `expiresAt`, the time limit passes when the server has the request, or the client the head. */
async function visit(
  answer: RequestListener,
  { expiresAt, ...options }: Partial<VisitOptions> & { expiresAt?: 'request' | 'head' } = {},
) {
  const requested: string[] = []
  let expire = (): void => {}
  await using server = createServer((request, response) => {
    requested.push(request.url!)
    if (expiresAt === 'request') expire()
    answer(request, response)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = createHttpClient({ connectionsMax: 1 })
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const send: PageTransport = async ({ path, signal }) => {
    const response = await receivePage(receiver => client.request(origin + path, { ...receiver, signal }))
    if (expiresAt === 'head') setImmediate(expire)
    return response
  }
  const after: VisitOptions['after'] = (ms, action) => realClock.after(ms, (expire = action))
  const page = { host: 'shop.example', path: '/page', isSecure: false }
  const result = await visitPage(send, page, { totalMs: 30_000, after, follows: ['http:'], ...options })
  client.close()
  return { ...result, requested }
}

const redirects =
  (targets: Record<string, string>, fields = {}): RequestListener =>
  ({ url }, response) =>
    response.writeHead(url! in targets ? 302 : 200, { location: targets[url!] ?? '', ...fields }).end()

test('a page, a refusal and a maintenance page are no failures, but a server error is', async () => {
  const page = await visit((_, response) => response.end('hello'))
  assert.deepEqual([page.failure, page.status, `${page.body}`], [undefined, 200, 'hello'])
  const failureOf = async (status: number, fields = {}) =>
    (await visit((_, response) => response.writeHead(status, fields).end())).failure
  assert.equal(await failureOf(403), undefined)
  assert.equal(await failureOf(503, { 'x-inxt-maintenance': '1' }), undefined)
  assert.equal(await failureOf(503), 'server-error')
})

test('a closed connection and a time limit are told apart, before and after the head', async () => {
  assert.equal((await visit(({ socket }) => socket.destroy())).failure, 'no-answer')
  assert.equal((await visit(() => {}, { expiresAt: 'request' })).failure, 'timeout')
  const cut = await visit(({ socket }, response) => response.write('<html>', () => socket.destroy()))
  assert.deepEqual([cut.failure, cut.status], ['cut-body', 200])
  const hanging = await visit((_, response) => response.write('<html>'), { expiresAt: 'head' })
  assert.equal(hanging.failure, 'hanging-body')
})

test('a stream of events and a large body work without being read to the end', async () => {
  const events = await visit((_, response) =>
    response.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: 1\n\n'),
  )
  assert.equal(events.failure, undefined)
  const large = await visit((_, response) => response.write('x'.repeat(100)), { bytesMax: 10 })
  assert.deepEqual([large.failure, large.body.length], [undefined, 10])
})

test('a loop is a failure, unless a cookie may end it', async () => {
  assert.equal((await visit(redirects({ '/page': '/page' }))).failure, 'redirect-loop')
  assert.equal((await visit(redirects({ '/page': '/', '/': '/page' }))).failure, 'redirect-loop')
  assert.equal((await visit(redirects({ '/page': '/page' }, { 'set-cookie': 'a=1' }))).failure, undefined)
})

test('a redirect leads only to the start page and to permitted paths', async () => {
  for (const location of ['/heating/off', '/page?delete=7', '//other.example/', 'https://shop.example/']) {
    const { failure, requested } = await visit(redirects({ '/page': location }))
    assert.deepEqual([failure, requested], [undefined, ['/page']], location)
  }
  const { requested } = await visit(redirects({ '/page': '/', '/': '/en/' }), { permittedPaths: ['/en/'] })
  assert.deepEqual(requested, ['/page', '/', '/en/'])
})
