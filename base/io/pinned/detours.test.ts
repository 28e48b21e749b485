import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect, type Server } from 'node:net'
import { test } from 'node:test'
import { requestEdge } from '../edge-client.ts'
import { eventually } from '../eventually.ts'
import { setDetour } from './detours.ts'
import { createPinnedServer } from './testing-server.ts'

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return (server.address() as AddressInfo).port
}

test('a detour ends the calls in progress, repeats none, and carries no credentials', async t => {
  const received: string[] = []
  const direct = createPinnedServer(({ url }, response) => {
    received.push(`direct ${url}`)
    if (url !== '/held') response.end()
  })
  const other = createServer(({ url }, response) => {
    received.push(`detour ${url}`)
    response.end()
  })
  t.after(() => [direct, other].map(server => server.closeAllConnections()))
  const edge = { address: '127.0.0.1', httpPort: await portOf(direct), peerKey: direct.peerKey }
  const otherPort = await portOf(other)
  const post = (path: string, headers = {}) =>
    requestEdge(edge, path, { method: 'POST', bytesMax: 0, headers })
  const failed = assert.rejects(post('/held'), /the route to the edge is broken/)
  await eventually('the call has arrived', () => received.length > 0)
  setDetour(edge.peerKey, async () => connect(otherPort, edge.address))
  await failed
  await post('/next')
  await post('/signed', { authorization: 'grant' })
  setDetour(edge.peerKey, undefined)
  await post('/later')
  assert.deepEqual(received, ['direct /held', 'detour /next', 'direct /signed', 'direct /later'])
})
