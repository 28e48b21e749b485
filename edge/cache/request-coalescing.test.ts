import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { eventually } from '../../base/io/eventually.ts'
import { type Field, fieldValue } from '../semantics/message.ts'
import { type Answer, bytes, cacheable, createTestCache, respond } from './testing-cache.ts'

const personal = () => respond('page', ['Cache-Control', 'private'])
const publicPage = () => respond('page', ['Cache-Control', 'public, max-age=60'])
const withCookie = (i: number): Field[] => [['Cookie', `sid=${i}`]]

/** Creates a cache whose origin takes 20 s per response. */
function slowCache(answer: Answer) {
  let gate = Promise.withResolvers<void>()
  const cache = createTestCache(request => gate.promise.then(() => answer(request)))
  const threads = [cache, cache.addThread()]
  /** Sends 12 visitors. Returns how many requests reached the origin at once, and how many in all. */
  const crowd = async (path = '/', fieldsOf = (_: number): Field[] => []) => {
    const before = cache.forwarded.length
    gate = Promise.withResolvers()
    const texts: string[] = []
    for (let i = 0; i < 12; i++)
      void threads[i % 2]!.get(path, ...fieldsOf(i)).then(({ text }) => texts.push(text))
    const atOnce = cache.forwarded.length - before
    cache.pass(20_000)
    await nextTurn()
    gate.resolve()
    await eventually('all are answered', () => texts.length === 12)
    assert.deepEqual(texts, Array(12).fill('page'))
    return [atOnce, cache.forwarded.length - before]
  }
  return { ...cache, crowd, purge: () => cache.state.storeOf('shop').purge('all') }
}

test('a crowd on two threads sends one request for a slow page, also with cookies and after a purge', async () => {
  const { crowd, purge } = slowCache(publicPage)
  assert.deepEqual(await crowd(), [1, 1])
  purge()
  assert.deepEqual(await crowd('/', withCookie), [1, 1])
})

test('a crowd with cookies sends two requests for a slow page that is not yet known to be public', async () => {
  assert.deepEqual(await slowCache(publicPage).crowd('/', withCookie), [1, 2])
})

test('a crowd with cookies shares no page that has only a lifetime', async () => {
  assert.deepEqual(await slowCache(() => cacheable('page')).crowd('/', withCookie), [1, 12])
})

test('a page is shared if it has no length, or takes longer than its lifetime', async () => {
  const unsized = () => ({ ...cacheable('page'), sizeBytes: undefined })
  for (const answer of [unsized, () => respond('page', ['Cache-Control', 'max-age=1'])])
    assert.deepEqual(await slowCache(answer).crowd(), [1, 1])
})

test('a crowd sends one request for each variant', async () => {
  const { crowd } = slowCache(() => cacheable('page', ['Vary', 'Accept-Language']))
  assert.deepEqual(await crowd('/', i => [['Accept-Language', `${i % 3}`]]), [1, 3])
})

test('nobody waits for a page that is known to be personal, until it is public', async () => {
  let answer = personal
  const { crowd, pass, purge } = slowCache(() => answer())
  assert.deepEqual(await crowd('/poll?after=1'), [1, 12])
  pass(86_400_000)
  assert.deepEqual(await crowd('/poll?after=1'), [12, 12])
  assert.deepEqual(await crowd('/poll?after=2'), [12, 12])
  answer = () => cacheable('page')
  await crowd('/poll?after=1')
  purge()
  assert.deepEqual(await crowd('/poll?after=1'), [1, 1])
})

test('visitors who are logged in, or who forbid storing, do not end the coalescing for others', async () => {
  const { crowd } = slowCache(({ fields }) => (fieldValue(fields, 'cookie') ? personal() : cacheable('page')))
  await crowd('/', withCookie)
  await crowd('/', () => [['Cache-Control', 'no-store']])
  assert.deepEqual(await crowd(), [1, 1])
})

test('the whole crowd gets the stale page after one failed request', async () => {
  let status = 200
  const { crowd, pass } = slowCache(() => (status === 200 ? cacheable('page') : { ...respond('no'), status }))
  await crowd()
  pass(60_000)
  status = 503
  assert.deepEqual(await crowd(), [1, 1])
})

for (const [type, waitMs] of Object.entries({ 'audio/mpeg': 5000, 'application/json': 30_000 }))
  test(`a cacheable stream of ${type} without an end holds up others once`, async () => {
    async function* radio(): AsyncGenerator<Uint8Array> {
      yield bytes('la')
      await new Promise(() => {})
    }
    const { send, pass, forwarded } = createTestCache(() => ({
      ...cacheable('', ['Content-Type', type]),
      body: radio(),
      sizeBytes: undefined,
    }))
    await send('/')
    const second = send('/')
    pass(waitMs)
    await second
    await send('/')
    assert.equal(forwarded.length, 3)
  })

test('a fetch that comes back through another edge does not wait for itself', async () => {
  const cache: ReturnType<typeof createTestCache> = createTestCache(async ({ fields }) =>
    cacheable(fields.length > 0 ? 'page' : (await cache.get('/', ['CDN-Loop', 'inxt'])).text),
  )
  const first = cache.get('/')
  cache.pass(5000)
  assert.equal((await first).text, 'page')
})

test('visitors with cookies wait half a second for another one whose page never arrives', async () => {
  let count = 0
  const { get, pass } = createTestCache(() => (count++ === 0 ? new Promise<never>(() => {}) : personal()))
  void get('/poll', ...withCookie(1))
  const others = [2, 3, 4].map(i => get('/poll', ...withCookie(i)))
  pass(500)
  for (const other of others) assert.equal((await other).text, 'page')
})
