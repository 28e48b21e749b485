import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { defineRoutes, numberParameter } from '../base/api/route.ts'
import { Fault } from '../base/fault.ts'
import { serve } from './serve-route.ts'
import { callRoute } from './testing-routes.ts'

const api = defineRoutes({
  add: {
    method: 'POST',
    path: '/sums/<name>',
    summary: 'Adds numbers.',
    caller: 'anybody',
    rate: { perS: 1, burst: 20 },
    bytesMax: 100,
    query: v.object({ start: v.optional(numberParameter(0, 9), '1') }),
    body: v.object({ numbers: v.pipe(v.array(v.number()), v.maxLength(3)) }),
    response: v.object({ name: v.string(), sum: v.number() }),
  },
  closed: {
    method: 'GET',
    path: '/closed',
    summary: 'Names the caller.',
    caller: 'partner',
    response: v.string(),
  },
})

const sums = () =>
  serve(api.add, ({ params, query, body }) => ({
    name: params.name,
    sum: body.numbers.reduce((sum, one) => sum + one, query.start),
  }))

test('a handler gets checked values, and a caller learns which value is wrong', async () => {
  const routes = sums()
  const add = (body: string, query = '') => callRoute(routes, api.add, { params: { name: 'a' }, body, query })
  assert.deepEqual(await add('{"numbers":[2,3],"newer":true}'), { name: 'a', sum: 6 })
  const rows = [
    ['{', '', 'bytes/malformed', 'the body of the request is not JSON'],
    ['null', '', 'bytes/malformed', 'the body of the request must be an object'],
    ['{}', '', 'bytes/malformed', 'the body of the request: "numbers" is missing'],
    ['{"numbers":[1,"2"]}', '', 'bytes/malformed', 'the body of the request: "numbers.1" must be a number'],
    [
      '{"numbers":[1,2,3,4]}',
      '',
      'bytes/malformed',
      'the body of the request: "numbers" must have at most 3 entries',
    ],
    [' '.repeat(101), '', 'bytes/too-large', 'The body of the request has more than 100 bytes.'],
    ['{"numbers":[]}', 'start=10', 'input/invalid', 'the query: "start" must be a number from 0 to 9'],
  ] as const
  for (const [body, query, code, message] of rows) await assert.rejects(add(body, query), { code, message })
})

test('the rate limit of a row applies to each client', async () => {
  const routes = sums()
  const add = (client: string, receivedAt: number) =>
    callRoute(routes, api.add, { body: '{"numbers":[]}', client, receivedAt })
  for (let i = 0; i < 20; i++) await add('192.0.2.1', 0)
  await assert.rejects(add('192.0.2.1', 0), { code: 'net/limited' })
  await add('192.0.2.2', 0)
  await add('192.0.2.1', 1000)
})

test('the handler of a closed route runs only after the check of its caller', async () => {
  const check = ({ client }: { client: string }): string => {
    if (client === '192.0.2.1') return 'first edge'
    throw new Fault('access/denied', 'this is no edge')
  }
  const routes = serve(api.closed, { caller: 'partner', check }, ({ caller }) => caller)
  assert.equal(await callRoute(routes, api.closed), 'first edge')
  await assert.rejects(callRoute(routes, api.closed, { client: '192.0.2.2' }), { code: 'access/denied' })
})

test('a route without a caller, or without the check for its caller, does not compile', () => {
  // @ts-expect-error The caller is missing.
  defineRoutes({ open: { method: 'GET', path: '/open', summary: '' } })
  // @ts-expect-error The size limit is missing.
  defineRoutes({ open: { method: 'POST', path: '/open', summary: '', caller: 'anybody' } })
  // @ts-expect-error The check is missing.
  assert.throws(() => serve(api.closed, () => ''), /needs a check/)
  const publishers = { caller: 'publisher', check() {} } as const
  // @ts-expect-error The check is for other callers.
  assert.throws(() => serve(api.closed, publishers, () => ''), /needs a check/)
})
