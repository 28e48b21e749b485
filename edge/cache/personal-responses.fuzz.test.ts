import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { type Field, fieldValue, type IngressRequest, type IngressResponse } from '../semantics/message.ts'
import { createTestCache, readResponse, startedAt, stream } from './testing-cache.ts'

const lastModified: Field = ['Last-Modified', new Date(startedAt - 1e10).toUTCString()]
/** All users' files have the same date and version number, so the origin confirms any of these validators. */
const validators: Field[][] = [[], [lastModified], [['ETag', '"1"']], [lastModified, ['ETag', 'W/"1"']]]
const controls = [
  'public',
  'max-age=0',
  'public, max-age=0',
  's-maxage=0',
  'no-cache',
  'max-age=60, no-cache',
  'must-revalidate',
  'max-age=soon',
  'stale-if-error=0',
  'max-age=60',
  'max-age=60, must-revalidate',
  'max-age=60, stale-while-revalidate=600',
]

const application = fc.record({
  credential: fc.oneof(
    fc.constantFrom('Cookie', 'Authorization', 'X-API-Key', 'Client-Id'),
    fc.stringMatching(/^X-[A-Za-z]{1,12}$/),
  ),
  type: fc.constantFrom('text/html', 'text/javascript', 'image/png', 'video/mp4'),
  status: fc.constantFrom(200, 200, 200, 301, 404),
  validators: fc.constantFrom(...validators),
  control: fc.constantFrom<Field[]>(
    [],
    [],
    [['Expires', '0']],
    ...controls.map((value): Field[] => [['Cache-Control', value]]),
  ),
})

const visit = fc.record({
  user: fc.constantFrom('a', 'b', 'c', undefined),
  method: fc.constantFrom('GET', 'GET', 'GET', 'HEAD'),
  more: fc.constantFrom<Field[]>(
    [],
    [],
    [],
    [['Range', 'bytes=0-']],
    [['Cache-Control', 'max-stale']],
    [['Cache-Control', 'only-if-cached, max-stale']],
  ),
  thread: fc.nat(1),
})

/** The visits of one round are concurrent. */
const round = fc.record({
  origin: fc.constantFrom('up', 'up', 'failing', 'slow'),
  visits: fc.array(visit, { minLength: 1, maxLength: 4 }),
  pauseS: fc.constantFrom(0, 1, 90, 4000),
})

const settle = () => new Promise(setImmediate)

test('unless an origin says that it is public, nobody gets the response of another user', async () => {
  await fc.assert(
    fc.property(application, fc.array(round, { minLength: 2, maxLength: 8 }), async (app, rounds) => {
      let isFailing = false
      let ready: Promise<void> = Promise.resolve()
      const answer = async ({ method, fields }: IngressRequest): Promise<IngressResponse> => {
        await ready
        if (isFailing) return { status: 503, fields: [], body: stream('down'), sizeBytes: 4 }
        const user = fieldValue(fields, app.credential.toLowerCase()) ?? '-'
        const head: Field[] = [...app.validators, ...app.control, ['Content-Type', app.type]]
        if (fields.some(([name]) => /^if-(none-match|modified-since)$/i.test(name)))
          return { status: 304, fields: head, body: undefined, sizeBytes: undefined }
        const isPart = app.status === 200 && fieldValue(fields, 'range') !== undefined
        if (isPart) head.push(['Content-Range', 'bytes 0-0/1'])
        const body = method === 'HEAD' ? undefined : stream(user)
        return { status: isPart ? 206 : app.status, fields: [...head, ['Owner', user]], body, sizeBytes: 1 }
      }
      const { addThread, pass, bugs } = createTestCache(answer)
      const threads = [addThread(), addThread()]
      for (const { origin, visits, pauseS } of rounds) {
        const gate = Promise.withResolvers<void>()
        ready = gate.promise
        isFailing = origin === 'failing'
        const pending = visits.map(({ user, method, more, thread }) => {
          const fields: Field[] = user === undefined ? more : [[app.credential, user], ...more]
          return threads[thread]!.send('/export', { method, fields }).then(readResponse)
        })
        await settle()
        if (origin === 'slow') pass(2000)
        await settle()
        gate.resolve()
        for (const [i, { status, text, fields, how }] of (await Promise.all(pending)).entries()) {
          const { user = '-', method, more } = visits[i]!
          const mayBeCached =
            user === '-' && /max-age=60(?!, no-cache)/.test(`${app.control}`) && status < 500
          if (`${more}`.includes('only-if-cached') && !mayBeCached) assert.equal(status, 504)
          else if (isFailing && !mayBeCached) assert.equal(status, 503, how)
          else
            assert.deepEqual(
              [fieldValue(fields, 'owner'), method === 'HEAD' ? user : text],
              [user, user],
              how,
            )
        }
        await settle()
        pass(1000 * pauseS)
      }
      assert.deepEqual(bugs, [])
    }),
    { seed: 1, numRuns: 300 },
  )
})
