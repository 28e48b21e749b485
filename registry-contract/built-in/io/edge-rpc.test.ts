import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { createPinnedServer } from '../../../base/io/pinned/testing-server.ts'
import { edgeUrls } from '../edge-urls.ts'
import { peerKeyOf, type RpcRequest, rpcText, signText } from '../signatures.ts'
import { EdgeRpc } from './edge-rpc.ts'

/** Serves signed answers with its name as the result. A test changes `listed` and `alter`. */
async function startEdge(t: TestContext, name: string) {
  const { privateKey } = generateKeyPairSync('ed25519')
  const server = createPinnedServer(async (request, response) => {
    const body = (await json(request)) as RpcRequest
    const [answer, edges] = [{ result: name }, edge.listed]
    const signature = signText(privateKey, 'rpc', rpcText(body, answer, edges))
    const altered = edge.alter({ jsonrpc: '2.0', id: body.id, ...answer, edges, signature })
    if (altered !== undefined) response.end(JSON.stringify(altered))
  }, privateKey).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close().closeAllConnections())
  const httpPort = (server.address() as AddressInfo).port
  const url = edgeUrls([{ address: '127.0.0.1', httpPort, peerKey: peerKeyOf(privateKey) }])
  const edge = { url, listed: url, alter: (response: object): object | undefined => response }
  return edge
}

test('an answer that was changed or repeated is refused', async t => {
  const [edge, other] = [await startEdge(t, 'true'), await startEdge(t, 'other')]
  const rpc = new EdgeRpc(edge.url)
  let earlier = {}
  edge.alter = response => (earlier = response)
  assert.equal(await rpc.call('eth_chainId', []), 'true')
  const changes = [{ result: 'false' }, { edges: other.url }, earlier]
  for (const change of changes) {
    edge.alter = response => ({ ...response, ...change })
    await assert.rejects(rpc.call('eth_chainId', []), /does not have the expected key/)
  }
  assert.equal(rpc.url, edge.url)
})

test('a client passes a silent and a removed edge, and keeps the present ones', async t => {
  const [silent, removed, first, second] = await Promise.all(
    ['silent', 'removed', 'first', 'second'].map(name => startEdge(t, name)),
  )
  silent!.alter = () => undefined
  removed!.listed = first!.url
  first!.listed = `${second!.url},${first!.url}`
  const rpc = new EdgeRpc(`${silent!.url},${removed!.url}`)
  assert.equal(await rpc.call('eth_chainId', []), 'first')
  assert.equal(rpc.url, `${first!.url},${second!.url}`)
})

test('a request above the rate limit of an edge is repeated until the edge reads it', async t => {
  const codes = [...Array(13).fill('net/limited'), 'access/denied']
  const server = createPinnedServer((_, response) => {
    response.writeHead(429, { connection: 'close' }).end(JSON.stringify({ code: codes.shift(), what: 'no' }))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const httpPort = (server.address() as AddressInfo).port
  const rpc = new EdgeRpc(edgeUrls([{ peerKey: server.peerKey, address: '127.0.0.1', httpPort }]))
  await assert.rejects(rpc.call('eth_blockNumber', []), { code: 'access/denied' })
  assert.deepEqual(codes, [])
})

test('a transaction waits for a failover, and an attempt that may take effect is never denied later', async t => {
  const refusals = [
    { what: 'not confirmed', details: { isFailover: true, mayTakeEffect: true } },
    { what: 'Nothing was changed', details: { isFailover: true } },
    { what: 'Nothing was changed' },
  ]
  const server = createPinnedServer((_, response) => {
    const body = JSON.stringify({ code: 'chain/unreachable', ...refusals.shift() })
    response.writeHead(503, { connection: 'close' }).end(body)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const httpPort = (server.address() as AddressInfo).port
  const warnings: string[] = []
  const url = edgeUrls([{ peerKey: server.peerKey, address: '127.0.0.1', httpPort }])
  const rpc = new EdgeRpc(url, text => void warnings.push(text))
  await assert.rejects(rpc.call('eth_sendRawTransaction', ['0x']), /not confirmed/)
  assert.deepEqual(refusals, [])
  assert.match(warnings.join('\n'), /^The sequencer is being replaced[^\n]*$/)
})
