import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import type { RegisteredEdge } from '../../base/api/edge.ts'
import { createPinnedServer } from '../../base/io/pinned/testing-server.ts'
import { requireLists } from './choose-edges.ts'

async function edgeWith(t: TestContext, status: number, body: object): Promise<RegisteredEdge> {
  const server = createPinnedServer((_, response) => response.writeHead(status).end(JSON.stringify(body)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const httpPort = (server.address() as AddressInfo).port
  const ports = { httpPort, dnsPort: 0, httpsPort: 0, overlayPort: 0 }
  return { peerKey: server.peerKey, owner: '', addresses: ['127.0.0.1'], ...ports }
}

test('an edge that does not know lists cannot be trusted, but one that fails can', async t => {
  const able = await edgeWith(t, 200, {})
  await requireLists([able, await edgeWith(t, 503, {})], 'shop')
  const unable = await edgeWith(t, 404, { code: 'http/404', what: 'The edge has nothing at this path.' })
  await assert.rejects(requireLists([able, unable], 'shop'), {
    code: 'edge/failed',
    hint: /^Upgrade 127.0.0.1/,
  })
})
