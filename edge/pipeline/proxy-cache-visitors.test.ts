import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { bytes, cacheable, createTestCache, respond, startedAt, stream } from '../cache/testing-cache.ts'
import { type Field, fieldLines, fieldValue, type IngressRequest } from '../semantics/message.ts'

const cookie = (value: string): Field => ['Cookie', value]
const lastModified: Field = ['Last-Modified', new Date(startedAt - 1e10).toUTCString()]
const cookieOf = ({ fields }: IngressRequest): string => fieldValue(fields, 'cookie') ?? 'nobody'

describe('what belongs to one visitor', () => {
  test('a response that sets a cookie reaches only the visitor who caused it', async () => {
    let session = 0
    const { get } = createTestCache(() => cacheable('x', ['Set-Cookie', `session=${++session}`]))
    const cookies = async (): Promise<readonly string[]> => fieldLines((await get('/')).fields, 'set-cookie')
    assert.deepEqual(await Promise.all([cookies(), cookies()]), [['session=1'], ['session=2']])
    assert.deepEqual(await cookies(), ['session=3'])
  })

  test('a cookie that comes with a confirmation is not stored', async () => {
    let session = 0
    const { get, clock } = createTestCache(({ fields }) =>
      fieldValue(fields, 'if-none-match') === undefined
        ? cacheable('x', ['ETag', '"1"'])
        : {
            status: 304,
            fields: [
              ['Cache-Control', 'max-age=60'],
              ['Set-Cookie', `session=${++session}`],
            ],
            body: undefined,
            sizeBytes: 0,
          },
    )
    await get('/')
    clock.now += 61_000
    assert.deepEqual(fieldLines((await get('/')).fields, 'set-cookie'), ['session=1'])
    assert.deepEqual(fieldLines((await get('/')).fields, 'set-cookie'), [])
  })

  test('unless the operator lets all visitors share cookies', async () => {
    let session = 0
    const setCookie = (): Field => ['Set-Cookie', `session=${++session}`]
    const { get, clock } = createTestCache(
      ({ fields }) => {
        const isKnown = fieldValue(fields, 'if-none-match') !== undefined
        return { ...cacheable('x', ['ETag', '"1"'], setCookie()), ...(isKnown && { status: 304 }) }
      },
      { sharesCookies: true },
    )
    const cookies = async (): Promise<readonly string[]> => fieldLines((await get('/')).fields, 'set-cookie')
    assert.deepEqual([await cookies(), await cookies()], [['session=1'], ['session=1']])
    clock.now += 61_000
    assert.deepEqual([await cookies(), await cookies()], [['session=2'], ['session=2']])
  })

  test('a page for a cookie is shared only if the origin calls it public', async () => {
    const heuristic = { share: 0.1, lifetimeMaxMs: 60_000 }
    const guessed = createTestCache(request => respond(cookieOf(request), lastModified), { heuristic })
    assert.equal((await guessed.get('/', cookie('alice'))).text, 'alice')
    assert.equal((await guessed.get('/', cookie('bob'))).text, 'bob')
    assert.equal((await guessed.get('/')).text, 'nobody')
    assert.equal((await guessed.get('/')).how?.split(';')[1], ' hit')
    assert.equal((await guessed.get('/', cookie('bob'))).text, 'bob', 'nor does he get the anonymous page')
    const stated = createTestCache(request =>
      respond(cookieOf(request), ['Cache-Control', 'public, max-age=60']),
    )
    assert.equal((await stated.get('/', cookie('alice'))).text, 'alice')
    assert.equal((await stated.get('/', cookie('bob'))).text, 'alice')
  })
})

describe('a visitor does not wait for another one', () => {
  test('longer than five seconds if it sends Authorization, and then later ones do not wait at all', async () => {
    const slow = Promise.withResolvers<void>()
    const { get, forwarded, pass } = createTestCache(async request => {
      if (cookieOf(request) === 'heavy') await slow.promise
      return respond('page')
    })
    const heavy = get('/', cookie('heavy'))
    const light = get('/', ['Authorization', 'light'])
    assert.equal(forwarded.length, 1)
    pass(5000)
    assert.equal((await light).text, 'page')
    assert.equal((await get('/', ['Authorization', 'late'])).text, 'page')
    assert.equal(forwarded.length, 3)
    slow.resolve()
    assert.equal((await heavy).text, 'page')
  })

  test('nor gets an error of the other one: one waiting request is forwarded for the rest', async () => {
    const head = Promise.withResolvers<void>()
    const { get, forwarded } = createTestCache(async request => {
      if (cookieOf(request) !== 'broken') return cacheable('page')
      await head.promise
      return { status: 502, fields: [], body: bytes('no origin'), sizeBytes: 9 }
    })
    const waiting = [get('/', cookie('broken')), get('/'), get('/'), get('/')]
    head.resolve()
    const statuses = (await Promise.all(waiting)).map(({ status }) => status)
    assert.deepEqual(statuses, [502, 200, 200, 200])
    assert.equal(forwarded.length, 2)
  })

  test('who reads a long response of unknown length slowly', async () => {
    const { send } = createTestCache(() => ({
      ...cacheable(''),
      body: stream(...Array.from({ length: 100 }, () => 'x'.repeat(10_000))),
      sizeBytes: undefined,
    }))
    const slow = (await send('/export')).body as AsyncIterable<Uint8Array>
    await slow[Symbol.asyncIterator]().next()
    let size = 0
    for await (const chunk of (await send('/export')).body as AsyncIterable<Uint8Array>) size += chunk.length
    assert.equal(size, 1_000_000)
  })

  test('but shares the response while it arrives if its length is known', async () => {
    const rest = Promise.withResolvers<void>()
    const { get, forwarded } = createTestCache(() => ({
      ...cacheable('abcd'),
      body: (async function* () {
        yield bytes('ab')
        await rest.promise
        yield bytes('cd')
      })(),
    }))
    const waiting = [get('/'), get('/')]
    rest.resolve()
    assert.deepEqual(
      (await Promise.all(waiting)).map(({ text }) => text),
      ['abcd', 'abcd'],
    )
    assert.equal(forwarded.length, 1)
  })
})
