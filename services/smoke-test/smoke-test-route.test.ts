import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type PackedRules, packRules, packSiteRule } from '../../edge/rules/packed-rules.ts'
import { emptyResponse, hasField, type IngressResponse } from '../../edge/semantics/message.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { publisherApi } from '../publish/api/publisher.ts'
import { ann, TestNetwork } from '../testing-host.ts'
import { smokeTestRoute } from './smoke-test-route.ts'

const files = { read: async () => new Map([['_smoke-test', Buffer.from('/cron\n')]]) }

/** Returns a function that tests a path, and the requests that have reached the site. */
function trying(
  answer: (path: string) => Partial<IngressResponse>,
  access: object[] = [],
  rules?: PackedRules | 'unknown',
) {
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const publishers = { caller: 'publisher', check: () => ({ grant: { name: 'shop' }, isValid: () => true }) }
  const host = Object.assign(network.start(1), { publishers, siteRules: { of: () => rules } })
  Object.assign(host.sites, { rootOf: () => 'live', logs: { add() {} } })
  const unused = () => assert.fail('the version has no functions')
  const requests: string[] = []
  const ofLive = new Map([['_proxy.json', Buffer.from(JSON.stringify({ access }))]])
  const routes = smokeTestRoute(host, {
    files: { read: async root => (root === 'live' ? ofLive : files.read()) },
    functions: { programOf: unused, find: async () => undefined, request: unused },
    targetOf: unused,
    pipeline:
      () =>
      async ({ target, client, fields }) => {
        if (hasField(fields, 'if-match')) return emptyResponse(412, [])
        requests.push(`${target} ${client}`)
        return { ...emptyResponse(200, []), ...answer(target) }
      },
    rereadSecrets: async () => {},
  })
  const params = { root: 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354' }
  const page = { version: 'new', host: `shop.${host.settings['edge.suffix']}` }
  const attempt = (path: string) =>
    callRoute(routes, publisherApi.tryPage, { params, body: JSON.stringify({ ...page, path }) })
  return { attempt, requests }
}

test('only the start page and named paths pass an access rule, and not as a loopback address', async () => {
  const password = { id: 'a', rule: { action: 'password', secret: 'USERS' } } as const
  const guarded = [
    trying(() => ({}), [{ path: '/*', passwordSecret: 'USERS' }]),
    trying(() => ({}), [{ path: '/*', allow: ['127.0.0.1', '192.0.0.8'] }]),
    trying(() => ({}), [], packRules([packSiteRule(password.id, password.rule)])),
    trying(() => ({}), [], 'unknown'),
  ]
  for (const { attempt, requests } of guarded) {
    for (const path of ['/', '/cron']) assert.deepEqual(await attempt(path), { status: 200 })
    assert.deepEqual(await attempt('/heating/off'), { status: 403 })
    assert.deepEqual(requests, ['/ 192.0.0.8', '/cron 192.0.0.8'])
  }
  const elsewhere = trying(() => ({}), [{ path: '/staff/*', passwordSecret: 'USERS' }])
  assert.deepEqual(await elsewhere.attempt('/about'), { status: 200 })
})

test('a redirect leads only to a named path and stays hidden, and a loop or a cut body fails', async () => {
  const redirect = (to: string) => emptyResponse(302, [['Location', to]])
  async function* cut() {
    yield Buffer.from('<html>')
    throw new Error('the origin closed the connection')
  }
  const answers: Record<string, Partial<IngressResponse>> = {
    '/': redirect('/cron'),
    '/cron': redirect('/heating/off'),
    '/loop': redirect('/loop'),
    '/cut': { body: cut() },
  }
  const { attempt, requests } = trying(path => answers[path]!)
  assert.deepEqual(await attempt('/'), { status: 302 })
  assert.deepEqual(requests, ['/ 192.0.0.8', '/cron 192.0.0.8'])
  assert.deepEqual(await attempt('/loop'), { status: 508, cause: 'it redirects in a loop' })
  assert.partialDeepStrictEqual(await attempt('/cut'), { status: 502 })
})
