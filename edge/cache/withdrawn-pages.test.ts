import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { standInAddress } from '../../base/pages/own-requests.ts'
import { type Field, fieldValue, type IngressRequest, type IngressResponse } from '../semantics/message.ts'
import { type Answer, bytes, cacheable, createTestCache, readResponse, respond } from './testing-cache.ts'

type Visit = Partial<IngressRequest>

const status =
  (code: number, ...fields: Field[]): Answer =>
  () => ({ ...respond('other', ...fields), status: code })
const privatePage = status(200, ['Cache-Control', 'private'])
const cookie: Field = ['Cookie', 'session=1']
const reload: Field = ['Cache-Control', 'no-cache']
const copies: Visit[] = [{}, { secure: true }, { fields: [['Accept-Encoding', 'br']] }]

/** Stores `/` in both schemes and two variants. Answers are received by another thread. */
async function storedPage(
  page: Answer = () => cacheable('page', ['Vary', 'Accept-Encoding']),
  visits = copies,
) {
  let answer = page
  const cache = createTestCache(request => answer(request))
  const other = cache.addThread()
  const visit = async (next: Answer, more: Visit = {}) => {
    answer = next
    const response = await readResponse(await other.send('/', more))
    await nextTurn()
    return response
  }
  for (const one of visits) await visit(page, one)
  /** Counts the copies that stand in while the origin fails. */
  const survivors = async (): Promise<number> => {
    answer = status(503)
    let count = 0
    for (const one of visits) if ((await readResponse(await cache.send('/', one))).status < 300) count++
    return count
  }
  return { ...cache, visit, survivors }
}

const withdrawals: Record<string, Answer> = {
  ...Object.fromEntries([401, 403, 404, 410, 451].map(code => [code, status(code)])),
  ...Object.fromEntries([301, 302, 303, 307, 308].map(code => [code, status(code, ['Location', '/new'])])),
  'a cacheable 404': status(404, ['Cache-Control', 'max-age=5'], ['Vary', 'Accept-Encoding']),
  'a private page': privatePage,
  'no-store': status(200, ['Cache-Control', 'no-store']),
  'a private 304': status(304, ['Cache-Control', 'private']),
}
const requests: Record<string, Visit> = {
  GET: {},
  HTTPS: { secure: true },
  HEAD: { method: 'HEAD' },
  Range: { fields: [['Range', 'bytes=0-1']] },
  'If-None-Match': { fields: [['If-None-Match', '"1"']] },
  'If-Match': { fields: [['If-Match', '"1"']] },
  'another coding': { fields: [['Accept-Encoding', 'zstd']] },
}

for (const [what, answer] of Object.entries(withdrawals))
  test(`${what} ends all copies, fresh or expired, whatever the request`, async () => {
    for (const [kind, more] of Object.entries(requests))
      for (const isExpired of [true, false]) {
        const { visit, survivors, pass } = await storedPage()
        if (isExpired) pass(70_000)
        await visit(answer, isExpired ? more : { ...more, fields: [reload, ...(more.fields ?? [])] })
        assert.equal(await survivors(), 0, kind)
      }
  })

test('a visitor with a cookie ends every copy with 404, and an expired one with 403', async () => {
  for (const [code, ageMs] of [
    [404, 0],
    [403, 70_000],
  ] as const) {
    const { visit, survivors, pass } = await storedPage()
    pass(ageMs)
    await visit(status(code), { fields: [cookie, reload] })
    assert.equal(await survivors(), 0)
  }
})

test('a 404 ends the slices of a file, and a 429 in the middle of a download does not', async () => {
  const film: Answer = ({ fields }) => {
    const [start, last] = /(\d+)-(\d+)/.exec(fieldValue(fields, 'range')!)!.slice(1).map(Number)
    const range: Field = ['Content-Range', `bytes ${start}-${last}/1000000`]
    return { ...cacheable('x'.repeat(last! + 1 - start!), ['ETag', '"1"'], range), status: 206 }
  }
  const part = (range: string): Visit => ({ fields: [['Range', `bytes=${range}`]] })
  const { visit, survivors } = await storedPage(film, [part('0-9'), part('16384-16390')])
  await assert.rejects(visit(status(429), part('0-40000')))
  assert.equal(await survivors(), 2)
  await visit(status(404), { method: 'HEAD' })
  assert.equal(await survivors(), 0)
})

for (const late of ['head', 'body'])
  for (const code of [403, 404])
    test(`an earlier fetch whose ${late} arrives after ${code} is not stored`, async () => {
      const gate = Promise.withResolvers<void>()
      async function* body(): AsyncGenerator<Uint8Array> {
        await gate.promise
        yield bytes('page')
      }
      const slow = async (): Promise<IngressResponse> => {
        if (late === 'head') await gate.promise
        return { ...cacheable('page'), body: body() }
      }
      const { visit } = await storedPage(slow, [])
      const earlier = visit(slow)
      await nextTurn()
      await visit(status(code), { fields: [['If-Match', '*']] })
      gate.resolve()
      await earlier
      assert.equal((await visit(status(503))).status, 503)
    })

test('answers that are about one visitor or one request end no copy', async () => {
  const bypass = { publicTarget: '/', alias: '', bypassesCache: true }
  const rows: [what: string, Answer, Visit, ageMs: number][] = [
    ['the page of a signed-in visitor', privatePage, { fields: [cookie] }, 70_000],
    ['its head', privatePage, { method: 'HEAD', fields: [cookie] }, 70_000],
    ['a wrong password', status(401), { fields: [['Authorization', 'x'], reload] }, 0],
    ['a redirect to the account', status(302), { proxied: bypass }, 70_000],
    ['a rate limit', status(429), {}, 70_000],
    ['a malformed request', status(400), {}, 70_000],
    ['a refused upgrade', status(403), { fields: [['Upgrade', 'websocket']] }, 70_000],
    ['a request with no-store', status(304), { fields: [['Cache-Control', 'no-store']] }, 70_000],
  ]
  for (const [what, answer, more, ageMs] of rows) {
    const { visit, survivors, pass } = await storedPage()
    pass(ageMs)
    await visit(answer, more)
    assert.equal(await survivors(), copies.length, what)
  }
})

test('a redirect to HTTPS, or for another language, leaves the copy', async () => {
  const secure = await storedPage(undefined, [{ secure: true }])
  await secure.visit(status(301, ['Location', 'https://a.example/']))
  assert.equal(await secure.survivors(), 1)
  const vary: Field = ['Vary', 'Accept-Language']
  const english = await storedPage(() => cacheable('page', vary), [{}])
  await english.visit(status(302, vary), { fields: [['Accept-Language', 'de']] })
  assert.equal(await english.survivors(), 1)
})

test('a visitor who keeps getting 403 costs the others one fetch a minute', async () => {
  const page = () => respond('page', ['Cache-Control', 'max-age=3600'])
  const { visit, pass } = await storedPage(page)
  let misses = 0
  for (let second = 0; second < 120; second++) {
    await visit(status(403), { fields: [reload] })
    if (!(await visit(page)).how?.includes('hit')) misses++
    pass(1000)
  }
  assert.equal(misses, 2)
})

test('a slow response is stored unless its own page was withdrawn after the request', async () => {
  for (const [path, isStored] of [
    ['/', false],
    ['/other', true],
  ] as const) {
    const asked = Promise.withResolvers<void>()
    const late = Promise.withResolvers<IngressResponse>()
    const cache = createTestCache(request => {
      if (request.method === 'HEAD') return status(404)(request)
      asked.resolve()
      return late.promise
    })
    const other = cache.addThread()
    await other.send('/', { method: 'HEAD' })
    const slow = cache.get('/')
    await asked.promise
    await other.send(path, { method: 'HEAD' })
    late.resolve(cacheable('page'))
    await slow
    await nextTurn()
    const cached = await cache.get('/', ['Cache-Control', 'only-if-cached'])
    assert.equal(cached.status, isStored ? 200 : 504, path)
  }
})

test('PURGE over HTTP also ends the copy for HTTPS', async () => {
  const { visit, survivors } = await storedPage()
  await visit(status(200), { method: 'PURGE' })
  assert.equal(await survivors(), 0)
})

test('a refresh in the background names no visitor, and its 404 ends the copy', async () => {
  const page = () => respond('page', ['Cache-Control', 'max-age=1, stale-while-revalidate=60'])
  const { visit, survivors, pass, forwarded } = await storedPage(page)
  pass(2000)
  assert.equal((await visit(status(404))).text, 'page')
  assert.equal(forwarded.at(-1)!.client, standInAddress)
  assert.equal(await survivors(), 0)
})
