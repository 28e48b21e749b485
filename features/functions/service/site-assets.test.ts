import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SiteFunctions } from '../../../edge/dependencies.ts'
import { startEdge } from '../../../edge/io/testing-proxy.ts'
import { chunksOf, noBody } from '../../../edge/semantics/body.ts'
import { emptyResponse, type Field, type IngressRequest } from '../../../edge/semantics/message.ts'
import { idField, visitField } from './runtime-fields.ts'
import { assetsOf, type Pipeline } from './site-assets.ts'
import { visitToken } from './visit-token.ts'

const key = new Uint8Array(32)
const site = { label: 'shop', root: 'root', filesRoot: 'root' }
const visit = {
  client: '192.0.2.1',
  secure: true,
  version: '2',
  host: 'shop.example',
  addedNames: ['remote-user'],
} as const
const token = visitToken(key, site, visit)

async function passOn(...fields: Field[]): Promise<IngressRequest> {
  const seen: IngressRequest[] = []
  const handler = (request: IngressRequest) => {
    seen.push(request)
    return emptyResponse(204, [])
  }
  const assets = assetsOf({ handler, now: () => 0 }, 'shop.inxt', site, key)
  await assets({ method: 'GET', url: '/', fields, body: noBody, signal: new AbortController().signal })
  return seen[0]!
}

test('a request that a function passes on is that of the visitor', async () => {
  const { client, secure, fields, addedFields } = await passOn(
    [visitField, token],
    [idField, '9f3c41d07be2a655'],
    ['Remote-User', 'ann'],
    ['Via', '1.1 squid'],
    ['CDN-Loop', 'inxt'],
  )
  assert.deepEqual([client, secure, addedFields], [visit.client, true, [['Remote-User', 'ann']]])
  assert.deepEqual(Object.fromEntries(fields), { Host: 'shop.example', Via: '1.1 squid' })
})

test('a function cannot invent a visitor, or use one of another version', async () => {
  const others = [
    visitToken(key, { ...site, root: 'other' }, visit),
    visitToken(Uint8Array.of(1), site, visit),
  ]
  for (const sent of [...others, `x${token}`, `${token}ä`, '.', '']) {
    const { client, fields } = await passOn([visitField, sent])
    assert.deepEqual([client, fields], ['', [['Host', 'shop.inxt']]])
  }
})

test('behind middleware, a rule protects a file at its clean URL and behind a rewrite', async t => {
  let pipeline: Pipeline
  const functions: SiteFunctions = {
    connect: handler => void (pipeline = { handler, now: Date.now }),
    find: () => ({ match: () => ({ route: '{}' }), answersRest: false }),
    async request(_site, _route, { method, path, fields, visit, signal }) {
      const sent: Field[] = visit ? [...fields, [visitField, visitToken(key, site, visit)]] : [...fields]
      const assets = assetsOf(pipeline, 'shop.cdn.example.org', site, key)
      const answer = await assets({ method, url: path, fields: sent, body: noBody, signal })
      const body = chunksOf(answer.body ?? noBody)
      return {
        status: answer.status,
        fields: answer.fields ?? [],
        body,
        trailers: () => [],
        ended: Promise.resolve(),
      }
    },
  }
  const { send } = await startEdge(t, {
    files: { 'plan.html': 'secret', 'home.html': 'open', _redirects: '/open /plan.html 200' },
    rules: [{ action: 'password', secret: 'USERS', when: { paths: ['/plan.html'] } }],
    ingress: { functions, secretsOf: () => ({ values: { USERS: 'shared' } }) },
  })
  const login = { headers: { authorization: `Basic ${btoa('ann:shared')}` } }
  for (const path of ['/plan.html', '/plan', '/open'])
    assert.deepEqual([path, (await send(path)).status, (await send(path, login)).text], [path, 401, 'secret'])
  assert.equal((await send('/home')).text, 'open')
})
