import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import { emptyResponse, fieldValue } from '../semantics/message.ts'
import { type Answer, bytes, cacheable, createTestCache, readResponse, respond } from './testing-cache.ts'

const waits = new Promise<never>(() => {})

test('the largest site evicts, and sites share no response', async () => {
  const cache = createTestCache(() => cacheable('x'.repeat(5000)), { bytesMax: 220_000 })
  const [small, large] = [cache.addThread('small'), cache.addThread('large')]
  const usage = (site: string) => cache.state.storeOf(site).usage()
  for (let i = 0; i < 3; i++) await small.get(`/${i}`)
  for (let i = 0; i < 200; i++) for (const path of [`/${i}`, '/popular']) await large.get(path)
  assert.equal(cache.forwarded.length, 204)
  assert.equal(usage('small').entries, 3)
  assert(usage('small').bytes + usage('large').bytes <= 165_000)
  assert(usage('large').entries >= 12)
  cache.state.storeOf('large').purge(() => true)
  assert.deepEqual([usage('large'), usage('small').entries], [{ entries: 0, bytes: 0 }, 3])
  for (let i = 0; i < 18; i++) await small.get(`/${i}`)
  assert.equal(usage('small').entries, 18)
})

test('a URL keeps its 16 newest variants', async () => {
  const { get, state } = createTestCache(() => cacheable('x', ['Vary', 'Foo']))
  for (let i = 0; i < 40; i++) await get('/', ['Foo', `${i}`])
  assert.equal(state.storeOf('shop').usage().entries, 16)
  assert.match((await get('/', ['Foo', '24'])).how!, /hit/)
})

const tagged: Answer = ({ fields }) =>
  fieldValue(fields, 'if-none-match') ? emptyResponse(304, []) : cacheable('page', ['ETag', '"a"'])

test('a response whose body is freed during its revalidation is fetched again', async () => {
  const cache = createTestCache(request => {
    if (cache.forwarded.length === 2) cache.state.storeOf('shop').purge(() => true)
    if (cache.forwarded.length === 2) cache.pass(40_000)
    return tagged(request)
  })
  await cache.get('/')
  assert.equal((await cache.get('/', ['Cache-Control', 'no-cache'])).text, 'page')
  assert.equal(cache.forwarded.length, 3)
})

describe('two threads', () => {
  test('send one request for a crowd, and one when the response is stale', async () => {
    const cache = createTestCache(tagged)
    const other = cache.addThread()
    for (const status of [200, 304]) {
      const crowd = await Promise.all([cache, other, cache, other].map(({ get }) => get('/')))
      assert(crowd.every(({ text }) => text === 'page'))
      assert(crowd.slice(1).every(({ how }) => how!.includes(`fwd-status=${status}; stored; collapsed`)))
      assert.equal(cache.forwarded.splice(0).length, 1)
      cache.pass(61_000)
    }
  })

  for (const change of ['purge', 'POST'])
    for (const isAlone of [false, true])
      test(`store no ${isAlone ? 'unshared' : 'shared'} fetch that began before a ${change}`, async () => {
        const gate = Promise.withResolvers<void>()
        let answer: Answer = () => respond('private')
        const cache = createTestCache(request => answer(request))
        const other = cache.addThread()
        if (isAlone) await other.get('/')
        answer = () => gate.promise.then(() => cacheable('old'))
        const early = cache.get('/')
        answer = () => cacheable('new')
        if (change === 'POST') await other.send('/', { method: 'POST' })
        else cache.state.storeOf('shop').purge(() => false)
        assert.equal((await cache.get('/')).text, 'new')
        gate.resolve()
        assert.equal((await early).text, 'old')
        for (const { get } of [cache, other]) assert.equal((await get('/')).text, 'new')
      })

  test('abort a request when the last of its clients has left', async () => {
    const cache = createTestCache(() => waits)
    const clients = [cache, cache.addThread()].map(({ send }) => {
      const client = new AbortController()
      return { client, response: send('/', { signal: client.signal }) }
    })
    for (const { client, response } of clients) {
      assert.equal(cache.forwarded[0]!.signal.aborted, false)
      client.abort(new Fault('net/unreachable', 'left'))
      await assert.rejects(response, /left/)
    }
    await eventually('the request is aborted', async () => cache.forwarded[0]!.signal.aborted)
  })

  test('do not wait for an endless response that is another variant', async () => {
    const cache = createTestCache(() => ({
      ...cacheable('', ['Vary', 'Foo']),
      body: stalled(),
      sizeBytes: undefined,
    }))
    await Promise.all(
      [cache, cache.addThread()].map(({ send }, i) => send('/', { fields: [['Foo', `${i}`]] })),
    )
    assert.equal(cache.forwarded.length, 2)
  })

  test('go on when the one that fetches ends', async () => {
    const answers = [waits, { ...cacheable('page'), body: stalled() }]
    const cache = createTestCache(() => answers.shift() ?? cacheable('page'))
    const dying = cache.addThread()
    void dying.send('/no-head')
    await dying.send('/half')
    const [waiting, reading] = [cache.get('/no-head'), readResponse(await cache.send('/half'))]
    dying.end()
    await assert.rejects(reading, { code: 'net/unreachable' })
    assert.deepEqual([(await waiting).text, (await cache.get('/half')).text], ['page', 'page'])
  })
})

async function* stalled(): AsyncGenerator<Uint8Array> {
  yield bytes('pa')
  await waits
}
