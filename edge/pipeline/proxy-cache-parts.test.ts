import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { FairShare } from '../../base/limits/fair-share.ts'
import { type Answer, bytes, createTestCache, respond } from '../cache/testing-cache.ts'
import { type Field, fieldValue } from '../semantics/message.ts'

/** Waits until all pending microtasks are done. */
const turns = (): Promise<void> => new Promise(resolve => setImmediate(() => setImmediate(resolve)))

describe('range requests without a stored response', () => {
  /** An origin with ten digits that supports ranges. */
  const digits =
    (...fields: Field[]): Answer =>
    request => {
      const range = /^bytes=(\d)-(\d)$/.exec(fieldValue(request.fields, 'range') ?? '')
      if (range === null) return respond('0123456789', ...fields)
      const [from, to] = [Number(range[1]), Number(range[2])]
      const reply = respond('0123456789'.slice(from, to + 1), ...fields, [
        'Content-Range',
        `bytes ${from}-${to}/10`,
      ])
      return { ...reply, status: 206 }
    }

  const lasts: Field = ['Cache-Control', 'max-age=60']

  test('fetch the complete resource once in the background, for later ranges', async () => {
    const { get, forwarded, counts } = createTestCache(digits(['Cache-Control', 'max-age=60']))
    const [one, other] = await Promise.all([
      get('/', ['Range', 'bytes=2-3']),
      get('/', ['Range', 'bytes=4-6'], ['If-Range', '"a"']),
    ])
    assert.deepEqual([one.text, other.text], ['23', '456'])
    await turns()
    const next = await get('/', ['Range', 'bytes=7-8'])
    assert.deepEqual([next.status, next.text, next.how], [206, '78', 'inxt; hit; ttl=60'])
    assert.equal((await get('/')).text, '0123456789')
    const whole = forwarded.filter(({ fields }) => fieldValue(fields, 'range') === undefined)
    assert.deepEqual([forwarded.length, whole.length, counts()['cache.stored']], [3, 1, 1])
    assert.equal(fieldValue(whole[0]!.fields, 'if-range'), undefined)
  })

  test('do not fetch a file without a lifetime, however many visitors get a part', async () => {
    const { send, forwarded } = createTestCache(digits(['ETag', '"1"']))
    for (const client of ['192.0.2.1', '192.0.2.1', '192.0.2.2']) {
      await send('/', { client, fields: [['Range', 'bytes=2-3']] })
      await turns()
    }
    assert.deepEqual(
      forwarded.map(({ client }) => client),
      ['192.0.2.1', '192.0.2.1', '192.0.2.2'],
    )
  })

  test('fetch it also from an origin that ignores ranges', async () => {
    const { get, forwarded } = createTestCache(() => respond('0123456789', lasts))
    assert.equal((await get('/', ['Range', 'bytes=2-3'])).text, '0123456789')
    await turns()
    assert.equal((await get('/', ['Range', 'bytes=7-8'])).text, '78')
    assert.equal(forwarded.length, 2)
  })

  test('do not fetch it if it is not cacheable or too long', async () => {
    const part =
      (value: string): Answer =>
      () => ({ ...respond('23', lasts, ['Content-Range', value]), status: 206 })
    for (const [answer, ...fields] of [
      [digits()],
      [digits(['Cache-Control', 'private, max-age=60'])],
      [digits(lasts), ['Cache-Control', 'no-store']],
      [digits(lasts), ['Authorization', 'x']],
      [part('bytes 2-3/*')],
      [part('bytes 2-3/65537')],
      [part('2-3/10')],
    ] as [Answer, ...Field[]][]) {
      const { get, forwarded, bugs } = createTestCache(answer)
      await get('/', ['Range', 'bytes=2-3'], ...fields)
      await turns()
      assert.deepEqual([forwarded.length, bugs.length], [1, 0])
    }
  })

  test('fetch only a few complete resources at once, so that connections stay free', async () => {
    const end = Promise.withResolvers<void>()
    const { get, forwarded } = createTestCache(request => {
      if (fieldValue(request.fields, 'range') !== undefined) return digits(lasts)(request)
      const body = (async function* () {
        await end.promise
        yield bytes('0123456789')
      })()
      return { ...respond('0123456789', lasts), body }
    })
    const wholes = (): number =>
      forwarded.filter(({ fields }) => fieldValue(fields, 'range') === undefined).length
    for (let i = 0; i < 20; i++) await get(`/${i}`, ['Range', 'bytes=0-0'])
    await turns()
    assert.equal(wholes(), 4)
    end.resolve()
    await turns()
    await get('/20', ['Range', 'bytes=0-0'])
    await turns()
    assert.equal(wholes(), 5)
  })

  test('do not retry at once after the resource was longer than announced', async () => {
    const { get, forwarded } = createTestCache(request => {
      if (fieldValue(request.fields, 'range') !== undefined) return digits(lasts)(request)
      return { ...respond('x'.repeat(70_000), lasts), sizeBytes: undefined }
    })
    for (let i = 0; i < 3; i++) {
      await get('/', ['Range', 'bytes=0-0'])
      await turns()
    }
    assert.equal(forwarded.length, 4)
  })

  test('do not fetch it while too many other bodies arrive', async () => {
    const { get, forwarded } = createTestCache(digits(['Cache-Control', 'max-age=60']), {
      arriving: new FairShare(9).shareOf(''),
    })
    await get('/', ['Range', 'bytes=2-3'])
    await turns()
    assert.equal(forwarded.length, 1)
  })
})
