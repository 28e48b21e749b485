// Which requests go to the functions of a site, and what their responses may contain.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import type { Content, SiteFunctions } from '../dependencies.ts'
import { createIngress } from '../ingress.ts'
import type { OriginRequest } from '../proxy/origin-messages.ts'
import { noBody } from '../semantics/body.ts'
import { type Field, fieldValue, type Handler } from '../semantics/message.ts'

const content: Content = {
  resolve: async (_root, path) =>
    ['index.html', 'page.html'].includes(path)
      ? { kind: 'file', cid: path, sizeBytes: 4 }
      : { kind: 'missing' },
  async *read() {
    yield utf8('file')
  },
  block: async () => undefined,
}

function bench(answersRest: boolean, fields: readonly Field[] = []) {
  const asked: OriginRequest[] = []
  let pipeline: Handler | undefined
  const functions: SiteFunctions = {
    connect: handler => void (pipeline = handler),
    find: ({ root }) =>
      root === 'static'
        ? undefined
        : {
            answersRest,
            match: ([first]) =>
              first === 'api' ? { route: 'r' } : first === 'functions' ? 'source' : undefined,
          },
    async request(_site, _route, request) {
      asked.push(request)
      if (request.path.endsWith('limit')) throw new Fault('function/limited', 'over its limit')
      const body = (async function* () {
        yield utf8('function')
      })()
      return { status: 200, fields, body, trailers: () => [], ended: Promise.resolve() }
    },
  }
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: [],
    content,
    routes: {},
    meter: createMeter(),
    functions,
    sites: {
      find: label => ({ root: label, sequence: 1 }),
      refusesPath: (_label, _root, segments) => segments.at(-1) === 'denied',
    },
    edgeName: 'this',
  })
  const send = async (method: string, url: string, more: { isForFiles?: boolean } = {}) => {
    const { host, pathname } = new URL(url)
    const response = await (more.isForFiles ? pipeline! : ingress)({
      method,
      target: pathname,
      version: '1.1',
      secure: false,
      client: '192.0.2.1',
      body: noBody,
      fields: [['Host', host]],
      receivedAt: 0,
      signal: new AbortController().signal,
      ...more,
    })
    const parts: Uint8Array[] = []
    const { body = [] } = response
    for await (const part of body instanceof Uint8Array ? [body] : body) parts.push(part as Uint8Array)
    const text = Buffer.concat(parts).toString()
    return { ...response, text: text.startsWith('<!doctype') ? 'error page' : text }
  }
  return { asked, send }
}

test('routes precede files, a program for the whole site follows them', async () => {
  const rows = [
    ['GET', 'http://a.inxt/api/x', 'function', 'function'],
    ['POST', 'http://a.inxt/api/x', 'function', 'function'],
    ['GET', 'http://a.inxt/page', 'file', 'file'],
    ['GET', 'http://a.inxt/other', 'error page', 'function'],
    ['POST', 'http://a.inxt/page', 'error page', 'function'],
    ['GET', 'http://a.inxt/functions/api.js', 'error page', 'error page'],
    ['GET', 'http://static.inxt/api/x', 'error page', 'error page'],
  ] as const
  for (const [index, answersRest] of [false, true].entries()) {
    const { send } = bench(answersRest)
    for (const row of rows) assert.equal((await send(row[0], row[1])).text, row[2 + index], row.join(' '))
  }
})

test('a function gets the host of the visitor, and cannot act for the edge or other sites', async () => {
  const { send, asked } = bench(false, [
    ['Set-Cookie', 'a=b; Domain=inxt; Path=/'],
    ['X-Inxt-Edge', 'another'],
    ['Alt-Svc', 'h3=":443"'],
  ])
  const { fields } = await send('GET', 'http://a.inxt/api/x')
  assert.equal(fieldValue(asked[0]!.fields, 'host'), 'a.inxt')
  const values = ['set-cookie', 'x-inxt-edge', 'alt-svc'].map(name => fieldValue(fields, name))
  assert.deepEqual(values, ['a=b; Path=/', 'this', undefined])
})

test('limits are named with status 503; a function reads files without calling itself', async () => {
  const { send, asked } = bench(true)
  assert.equal((await send('GET', 'http://a.inxt/api/limit')).status, 503)
  assert.equal((await send('GET', 'http://a.inxt/page', { isForFiles: true })).text, 'file')
  assert.equal((await send('GET', 'http://a.inxt/api/x', { isForFiles: true })).status, 404)
  assert.equal(asked.length, 1)
})

test('a path that the operator refuses reaches no function', async () => {
  const { send, asked } = bench(true)
  for (const method of ['GET', 'POST'])
    for (const path of ['api/denied', 'api/%64enied/?a=b', 'denied'])
      assert.equal((await send(method, `http://site.inxt/${path}`)).status, 451, `${method} ${path}`)
  assert.deepEqual(asked, [])
})
