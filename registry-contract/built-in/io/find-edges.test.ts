import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { test } from 'node:test'
import { chainApi, type Envelope } from '../../../base/api/chain.ts'
import { keyCertificate } from '../../../base/io/pinned/key-certificate.ts'
import { createPinnedServer } from '../../../base/io/pinned/testing-server.ts'
import { edgeUrls } from '../edge-urls.ts'
import { chainOf } from '../invitation.ts'
import { peerKeyOf, sealEnvelope } from '../signatures.ts'
import { findEdges } from './find-edges.ts'
import { TestNetwork } from './testing-network.ts'

test('DNS leads to an edge that has moved or joined later, but not to a non-member or a removed edge', async t => {
  await using network = await TestNetwork.found()
  const first = network.edges[0]!
  const later = await network.addEdge(first)
  let key = later.key
  const server = createPinnedServer(async (request, response) => {
    const body = (await json(request)) as Envelope
    const edges = edgeUrls([{ ...later, peerKey: peerKeyOf(key) }])
    const greeting = {
      jsonrpc: '2.0',
      id: 1,
      result: network.addresses,
      edges,
      signature: `0x${'00'.repeat(64)}`,
    }
    if (request.url === chainApi.rpc.path) return response.end(JSON.stringify(greeting))
    const { text } = await later.replica.answerSync(body, t.signal, work => work())
    return response.end(JSON.stringify(sealEnvelope(key, 'sync-response', JSON.parse(text))))
  }).listen(0, '127.0.0.1')
  server.prependListener('connection', () => {
    const shown = keyCertificate(key)
    server.setSecureContext({ cert: shown.chain, key: shown.key })
  })
  await once(server, 'listening')
  t.after(() => server.close().closeAllConnections())
  const httpPort = (server.address() as AddressInfo).port
  const found = [{ address: '127.0.0.1', httpPort, peerKey: later.peerKey }]
  const { suffix, genesis } = chainOf(network.addresses)
  const search = { suffix, known: [{ ...first.place, httpPort }], lookUp: async () => ['127.0.0.1'] }

  assert.deepEqual(await findEdges({ ...search, known: [{ ...later.place, httpPort }] }), found)
  assert.deepEqual(await findEdges(search), [])
  assert.deepEqual(await findEdges({ ...search, genesis: `0x${'00'.repeat(16)}` }), [])
  const invitedNow = () => ({ ...search, ...chainOf(network.addresses, first.copy.tip) })
  assert.deepEqual(await findEdges(invitedNow()), found)

  network.isCut = () => true
  const wallet = await first.wallet()
  await network.members(wallet).remove(wallet, first.copy.tip.edges[1]!.account)
  await later.replica.takeOver([first.address])
  assert.equal(later.copy.tip.number, first.copy.tip.number)
  assert.deepEqual(await findEdges(invitedNow()), [])

  key = generateKeyPairSync('ed25519').privateKey
  assert.deepEqual(await findEdges({ ...search, genesis }), [])
})
