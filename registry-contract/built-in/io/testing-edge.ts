// A server that signs whatever a test wants an edge to say about its network.

import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { createPinnedServer } from '../../../base/io/pinned/testing-server.ts'
import type { ChainPeer } from '../blocks.ts'
import { edgeUrls } from '../edge-urls.ts'
import { peerKeyOf, type RpcRequest, rpcText, signText } from '../signatures.ts'

export const newKey = () => generateKeyPairSync('ed25519').privateKey

/** A test changes what the edge `says`. With an empty list it never answers. */
export async function startEdge(t: TestContext, address = '127.0.0.1', port = 0, privateKey = newKey()) {
  const says = { height: 1, edges: [] as ChainPeer[], addresses: {} }
  const server = createPinnedServer(async (request, response) => {
    if (request.method !== 'POST') return void response.writeHead(404).end()
    const body = (await json(request)) as RpcRequest
    const answer = {
      result: body.method === 'inxt_addresses' ? says.addresses : `0x${says.height.toString(16)}`,
    }
    const edges = edgeUrls(says.edges)
    const signature = signText(privateKey, 'rpc', rpcText(body, answer, edges))
    if (edges !== '')
      response.end(JSON.stringify({ jsonrpc: '2.0', id: body.id, ...answer, edges, signature }))
  }, privateKey)
  await once(server.listen(port, address), 'listening')
  t.after(() => server.close().closeAllConnections())
  return { address, httpPort: (server.address() as AddressInfo).port, peerKey: peerKeyOf(privateKey), says }
}
