import assert from 'node:assert/strict'
import { test } from 'node:test'
import { publisherApi } from '../../base/api/publisher.ts'
import { Fault } from '../../base/fault.ts'
import { noBody } from '../../edge/semantics/body.ts'
import { hasField } from '../../edge/semantics/message.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { ann, TestNetwork } from '../testing-host.ts'
import { smokeTestRoute } from './smoke-test-route.ts'

const files = { read: async () => new Map([['_smoke-test', Buffer.from('/cron\n')]]) }

test('a version whose code key cannot be read fails beside a working one, and is untested otherwise', async () => {
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const publishers = { caller: 'publisher', check: () => ({ grant: { name: 'shop' }, isValid: () => true }) }
  const host = Object.assign(network.start(1), { publishers })
  Object.assign(host.sites, { rootOf: () => 'live' })
  let liveStatus = 200
  const cause = 'this edge cannot read the key of the code of shop'
  const wait = () => Promise.reject(new Fault('function/limited', cause))
  const routes = smokeTestRoute(host, {
    files,
    functions: { optionsOf: wait, find: async () => undefined, request: wait },
    targetOf: () => assert.fail('no migration may run'),
    pipeline: () => async () => ({ status: liveStatus, fields: [], body: noBody, sizeBytes: 0 }),
    rereadSecrets: async () => {},
  })
  const params = { root: 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354' }
  const attempt = () => callRoute(routes, publisherApi.tryVersion, { params })
  assert.deepEqual(await attempt(), { tried: { status: 503, cause }, live: { status: 200 } })
  liveStatus = 500
  await assert.rejects(attempt(), { code: 'function/limited' })
})

test('a smoke test retries after 412, reveals no secret redirect, and runs only named actions', async () => {
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const publishers = { caller: 'publisher', check: () => ({ grant: { name: 'shop' }, isValid: () => true }) }
  const host = Object.assign(network.start(1), { publishers })
  const unused = () => assert.fail('the version has no functions')
  let location = ''
  const routes = smokeTestRoute(host, {
    files,
    functions: { optionsOf: unused, find: async () => undefined, request: unused },
    targetOf: unused,
    pipeline: () => async request => ({
      status: hasField(request.fields, 'if-match') ? 412 : 302,
      fields: [['Location', location]],
      body: noBody,
      sizeBytes: 0,
    }),
    rereadSecrets: async () => {},
  })
  const params = { root: 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354' }
  const body = { version: 'new', host: `shop.${host.settings['edge.suffix']}`, path: '/report' }
  const attempt = () => callRoute(routes, publisherApi.tryPage, { params, body: JSON.stringify(body) })
  location = '/report/#key'
  assert.deepEqual(await attempt(), { status: 302, location: '/report/' })
  for (location of ['https://files.example/report', '/report.pdf?signature=1', '/l/0f3a9c1e5b7d2f4a6c8e0b1d'])
    assert.deepEqual(await attempt(), { status: 302 })
  body.path = '/cron'
  assert.deepEqual(await attempt(), { status: 302 })
  body.path = '/admin/reset'
  await assert.rejects(attempt(), { code: 'input/invalid' })
})

test('the smoke test of release 0.5.0 reveals neither a redirect nor the error of an origin', async () => {
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const publishers = { caller: 'publisher', check: () => ({ grant: { name: 'shop' }, isValid: () => true }) }
  const host = Object.assign(network.start(1), { publishers })
  Object.assign(host.sites, { rootOf: () => 'live' })
  const routes = smokeTestRoute(host, {
    files,
    functions: { optionsOf: async () => undefined, find: async () => undefined } as never,
    targetOf: () => ({}) as never,
    pipeline: () => async request => ({
      status: request.filesOf?.root === 'live' ? 302 : 502,
      fields: [['Location', '/report']],
      failure: 'the origin refuses connections',
      body: noBody,
      sizeBytes: 0,
    }),
    rereadSecrets: async () => {},
  })
  const params = { root: 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354' }
  const answer = await callRoute(routes, publisherApi.tryVersion, { params })
  assert.deepEqual(answer, { tried: { status: 502 }, live: { status: 302 } })
})
