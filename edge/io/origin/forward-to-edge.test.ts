import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import type { OriginRequest } from '../../proxy/origin-messages.ts'
import { chunksOf, collect } from '../../semantics/body.ts'
import { createOtherEdges, type OtherEdge } from './forward-to-edge.ts'

test('the nearest edge that runs functions answers, and is told not to pass the request on', async () => {
  const stack = new AsyncDisposableStack()
  const asked: string[] = []
  const edge = async (name: string, hasFunctions: boolean): Promise<OtherEdge> => {
    const server = createServer((request, response) => {
      const { host, authorization, 'inxt-functions': mark } = request.headers
      asked.push(`${name} ${host} ${mark} ${authorization}`)
      if (!hasFunctions) response.setHeader('Inxt-Functions', 'none').writeHead(503)
      response.end(name)
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    stack.defer(() => void server.close())
    return { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  }
  const edges = [await edge('near', false), await edge('far', true)]
  const others = createOtherEdges({
    edgesOf: () => edges,
    now: () => 0,
    connectMs: 5000,
    headMs: 20_000,
    idleMs: 20_000,
  })
  stack.defer(() => others.close())
  const request: OriginRequest = {
    method: 'GET',
    path: '/',
    fields: [['Host', 'a.inxt']],
    body: undefined,
    upgrade: undefined,
    client: '',
    password: 'Basic x',
    signal: new AbortController().signal,
  }
  for (let i = 0; i < 2; i++) {
    const answer = await others.request('a', request)
    assert.equal(Buffer.from(await collect(chunksOf(answer!.body), 100)).toString(), 'far')
  }
  assert.deepEqual(
    asked,
    ['near', 'far', 'far'].map(name => `${name} a.inxt passed Basic x`),
  )
  const passed = { ...request, fields: [...request.fields, ['Inxt-Functions', 'passed'] as const] }
  assert.equal(await others.request('a', passed), undefined)
  await stack.disposeAsync()
})
