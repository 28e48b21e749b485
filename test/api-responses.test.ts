// How clients read the responses of edges: of other releases, and of edges that send nonsense.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { edgeApi } from '../base/api/edge.ts'
import { type JsonRoute, readResponse } from '../base/api/response.ts'
import { callEdge } from '../base/io/edge-client.ts'
import { hostingApi } from '../features/containers/api.ts'
import { publisherApi } from '../services/publish/api/publisher.ts'

test('fields and words of later versions are tolerated', () => {
  const text = '{"state":"hibernating","root":"","why":"","later":[1]}'
  assert.deepEqual(readResponse(hostingApi.instance, 'edge', 200, text), {
    state: 'failing',
    root: '',
    why: '',
  })
})

test('an invalid response is an error that names the edge, the route and the field', () => {
  const rows = [
    ['<html>', 'the response of 192.0.2.1 to /inxt/holders/<cid> is not JSON'],
    [
      '{"holders":[{"peer":"a"}]}',
      'the response of 192.0.2.1 to /inxt/holders/<cid>: "holders.0.address" is missing',
    ],
  ] as const
  for (const [text, message] of rows)
    assert.throws(() => readResponse(edgeApi.holders, '192.0.2.1', 200, text), {
      code: 'edge/failed',
      message,
    })
})

test('an error has the code of what happened', () => {
  const refused = '{"code":"publish/refused","what":"no"}'
  const rows: [route: JsonRoute, status: number, text: string, code: string][] = [
    [publisherApi.missing, 403, refused, 'publish/refused'],
    [edgeApi.status, 507, '{"code":"store/full","what":"full"}', 'store/full'],
    [edgeApi.status, 403, '{"code":"of/later","what":"no"}', 'edge/failed'],
    [edgeApi.status, 502, '<html>', 'edge/failed'],
    [edgeApi.status, 429, '', 'net/limited'],
  ]
  for (const [route, status, text, code] of rows)
    assert.throws(() => readResponse(route, 'edge', status, text), { code }, `${route.path} ${text}`)
})

test('a route that an edge lacks says to upgrade that edge, and missing content does not', () => {
  const answer = (code: string) => () =>
    readResponse(edgeApi.edges, 'e', 404, `{"code":"${code}","what":"no"}`)
  assert.throws(answer('http/404'), {
    code: 'edge/failed',
    message: 'e: GET /inxt/edges is unknown there',
    hint: 'Upgrade e to the release of this program.',
  })
  assert.throws(answer('content/missing'), { code: 'content/missing', message: 'e: no' })
})

test('a publisher waits for a rate limit, within the time of its call', async t => {
  let refusals = 2
  const server = createServer((_, response) =>
    response.writeHead(refusals-- > 0 ? 429 : 200).end('{"missing":[]}'),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  const edge = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  const call = (timeoutMs: number) => callEdge(edge, publisherApi.missing, { body: { cids: [] }, timeoutMs })
  assert.deepEqual(await call(20_000), { missing: [] })
  refusals = Infinity
  await assert.rejects(call(3000), { code: 'net/limited' })
})
