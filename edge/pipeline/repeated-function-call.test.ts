// Equal requests to a function within a second: each one asks the function, and its response is complete.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import { createIngress } from '../ingress.ts'
import type { OriginAnswer, OriginRequest } from '../proxy/origin-messages.ts'
import { type Field, fieldValue } from '../semantics/message.ts'

const plain: readonly Field[] = [['Content-Type', 'text/plain']]
const other: readonly Field[] = [['X-Other', 'yes']]

function rig() {
  const asked: OriginRequest[] = []
  let matched = 0
  let root = 'r1'
  let answer: () => Partial<OriginAnswer> = () => ({})
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: [],
    routes: {},
    meter: createMeter(),
    edgeName: 'edge',
    sites: { find: () => ({ root, sequence: 1 }) },
    content: {
      resolve: async () => ({ kind: 'missing' }),
      async *read() {},
      block: async () => undefined,
    },
    functions: {
      connect() {},
      find: () => ({
        answersRest: false,
        match() {
          matched++
          return root === 'static' ? undefined : { route: root }
        },
      }),
      async request(_site, _route, request) {
        asked.push(request)
        const whole = utf8(`answer ${asked.length}`)
        const body = (async function* () {
          yield whole
        })()
        const usual = {
          status: 200,
          fields: plain,
          whole,
          body,
          trailers: () => [],
          ended: Promise.resolve(),
        }
        return { ...usual, ...answer() }
      },
    },
  })
  const send = async (more: { fields?: readonly Field[]; client?: string } = {}) => {
    const { fields = [], client = '192.0.2.1' } = more
    const response = await ingress({
      method: 'GET',
      target: '/api?a=1',
      version: '1.1',
      secure: false,
      client,
      receivedAt: 5000,
      fields: [['Host', 'a.inxt'], ...fields],
      body: (async function* () {})(),
      signal: new AbortController().signal,
    })
    const { status, sizeBytes, body = [] } = response
    const parts: Uint8Array[] = []
    for await (const part of body instanceof Uint8Array ? [body] : body) parts.push(part as Uint8Array)
    const text = Buffer.concat(parts).toString().slice(0, 9)
    return { status, sizeBytes, text, fields: response.fields }
  }
  return {
    asked,
    send,
    matched: () => matched,
    /** From then on, the request is known. */
    async sendTwice() {
      await send()
      await send()
    },
    answerWith: (next: typeof answer) => void (answer = next),
    publish: (next: string) => void (root = next),
  }
}

test('the function gets each request as its visitor sent it, and the steps before it run twice', async () => {
  const { asked, send, matched } = rig()
  const first = await send()
  await send()
  assert.equal(matched(), 2)
  const second = await send({ fields: [['Cookie', 'a=b']], client: '192.0.2.2' })
  assert.deepEqual(second, { ...first, text: 'answer 3' })
  assert.equal(fieldValue(second.fields, 'content-length'), '8')
  assert.equal(matched(), 2)
  const [before, , request] = asked as [OriginRequest, OriginRequest, OriginRequest]
  assert.deepEqual([before.path, request.path], ['/api?a=1', '/api?a=1'])
  const seen = ['cookie', 'x-forwarded-for', 'host'].map(name => fieldValue(request.fields, name))
  assert.deepEqual(seen, ['a=b', '192.0.2.2', 'a.inxt'])
  assert.equal(fieldValue(before.fields, 'x-forwarded-for'), '192.0.2.1')
})

test('an answer with another header, status, length or an error is not finished like the first', async () => {
  const { asked, send, sendTwice, answerWith } = rig()
  await sendTwice()
  const rows: [() => Partial<OriginAnswer>, number, string][] = [
    [() => ({ fields: other }), 200, 'answer 3'],
    [() => ({ status: 404 }), 404, 'answer 4'],
    [() => ({ whole: utf8('long answer') }), 200, 'long answ'],
    [() => ({ whole: undefined as never }), 200, 'answer 6'],
    [
      () => {
        throw new Fault('function/limited', 'over its limit')
      },
      503,
      '<!doctype',
    ],
    [() => ({}), 200, 'answer 8'],
  ]
  for (const [answer, status, text] of rows) {
    answerWith(answer)
    const response = await send()
    assert.deepEqual([response.status, response.text], [status, text])
    assert.equal(fieldValue(response.fields, 'x-other'), text === 'answer 3' ? 'yes' : undefined)
    const length = fieldValue(response.fields, 'content-length')
    assert.equal(length, response.sizeBytes === undefined ? undefined : `${response.sizeBytes}`)
  }
  assert.equal(asked.length, 8, 'no request is sent twice')
})

test('a new version of the site, and a request in a loop, take all steps', async () => {
  const { asked, send, sendTwice, publish } = rig()
  await sendTwice()
  assert.equal((await send({ fields: [['CDN-Loop', 'inxt, inxt, inxt, inxt']] })).status, 508)
  assert.equal(asked.length, 2)
  publish('static')
  assert.equal((await send()).status, 404)
})

test('an answer that no step takes, because the site has changed meanwhile, is closed', async () => {
  const { send, sendTwice, publish, answerWith } = rig()
  await sendTwice()
  const closed = Promise.withResolvers<void>()
  answerWith(() => {
    publish('static')
    const body: OriginAnswer['body'] = {
      [Symbol.asyncIterator]: () => ({
        next: () => new Promise(() => {}),
        return: async () => {
          closed.resolve()
          return { done: true, value: undefined }
        },
      }),
    }
    return { whole: undefined as never, body }
  })
  assert.equal((await send()).status, 404)
  await closed.promise
})
