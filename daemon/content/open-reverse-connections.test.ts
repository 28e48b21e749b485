// An edge that nobody can connect to supplies blocks over its own connection, through the real HTTP server.

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { peerApi } from '../../base/api/peers.ts'
import { isFault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import { blockOf } from '../../content/dag/block.ts'
import { formatCid, rawCodec } from '../../content/dag/cid.ts'
import { noise } from '../../content/dag/testing-dags.ts'
import type { Gateway } from '../../content/fetch/gateway-interface.ts'
import { createReverseConnections } from '../../content/fetch/reverse-connections.ts'
import { serveOverOwnConnection } from '../../content/io/reverse-connection.ts'
import { address, ingressOf, raw, start, stopAll } from '../../edge/io/testing-server.ts'
import { reverseConnectionRoute } from './open-reverse-connections.ts'

after(stopAll)

test('blocks arrive over a connection that the supplier opened', async () => {
  const blocks = [1, 2, 3].map(seed => blockOf(rawCodec, noise(seed, 100_000 * seed)))
  const [root] = blocks.map(({ cid }) => formatCid(cid)) as [string]
  const suppliers = createReverseConnections()
  const { port } = await start(ingressOf({ ownHosts: [address], routes: reverseConnectionRoute(suppliers) }))
  const home = new AbortController()
  const place = { host: address, port, path: peerApi.supply.path, roots: () => [root] }
  const read = async (cid: string) => blocks.find(block => formatCid(block.cid) === cid)?.bytes
  const supplying = serveOverOwnConnection({ ...place, read }, home.signal)
  const providers = suppliers.withSuppliers({ find: async () => [], responsible: () => [] })
  await eventually('the supplier is listed', async () => (await providers.find(root)).length === 1)
  const [supplier] = await providers.find(root)
  assert.deepEqual(await providers.find(formatCid(blocks[1]!.cid)), [])

  const gateway = suppliers.overConnections({} as Gateway)
  const get = (cid: (typeof blocks)[number]['cid']) =>
    gateway.get(supplier!, { cid, root: blocks[0]!.cid, bytesMax: 1e6, signal: new AbortController().signal })
  const received = await Promise.all(blocks.map(({ cid }) => get(cid)))
  for (const [i, bytes] of received.entries())
    assert.deepEqual(Buffer.from(bytes), Buffer.from(blocks[i]!.bytes))
  const other = blockOf(rawCodec, noise(9, 10)).cid
  await assert.rejects(get(other), error => isFault(error, 'content/missing'))

  home.abort()
  await supplying
  await eventually('the supplier is forgotten', async () => (await providers.find(root)).length === 0)
  await assert.rejects(get(blocks[0]!.cid), error => isFault(error, 'net/unreachable'))
  assert.match(
    await raw(port, `GET ${peerApi.supply.path} HTTP/1.1\r\nHost: ${address}\r\nConnection: close\r\n\r\n`),
    /^HTTP\/1.1 426/,
  )
})
