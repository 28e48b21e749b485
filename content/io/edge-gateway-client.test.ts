import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, describe, test } from 'node:test'
import { blockOf } from '../dag/block.ts'
import { formatCid, parseCid, rawCodec } from '../dag/cid.ts'
import { warmupBlock, warmupBytes, warmupCid } from '../fetch/connection-warmup.ts'
import { createGateway } from './edge-gateway-client.ts'

const gateway = createGateway({ connectMs: 60_000, idleMs: 60_000, connectionsMax: 8 })
const servers: Server[] = []
after(() => {
  gateway.close()
  for (const server of servers) server.close().closeAllConnections()
})

/** A peer with its received requests and its number of connections. */
async function neighbour(rttMs: number | undefined, hasBallast = true) {
  const requests: string[] = []
  const seen = { connections: 0 }
  const server = createServer(({ url }, response) => {
    const block = url!.split(/[/?]/)[2]!
    requests.push(block)
    const bytes = block === warmupCid ? warmupBlock(parseCid(block)) : new Uint8Array()
    response.writeHead(block === warmupCid && !hasBallast ? 412 : 200).end(bytes)
  })
  server.on('connection', () => seen.connections++)
  servers.push(server)
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return {
    provider: { id: 'n', host: '127.0.0.1', port, ...(rttMs && { rttMs }) },
    requested: requests,
    seen,
  }
}

const empty = 'bafkqaaa'

describe('connection warm-up', () => {
  test('sends the warm-up block once to a distant peer', async () => {
    const { provider, requested: requestCount, seen } = await neighbour(40)
    for (let turn = 0; turn < 3; turn++) await gateway.warmUp(provider)
    assert.deepEqual(requestCount, [empty, warmupCid, empty, empty])
    assert.equal(seen.connections, 1)
  })

  test('stops when its budget is spent', async t => {
    const own = createGateway({ connectMs: 60_000, idleMs: 60_000, connectionsMax: 8 })
    t.after(own.close)
    const peers = await Promise.all(Array.from({ length: 9 }, () => neighbour(40)))
    for (const { provider } of peers) await own.warmUp(provider)
    assert.equal(peers.filter(({ requested }) => requested.includes(warmupCid)).length, 6)
  })

  test('does not send it to a near peer or one at an unknown distance', async () => {
    for (const rttMs of [1, undefined]) {
      const { provider, requested: sentRequests } = await neighbour(rttMs)
      await gateway.warmUp(provider)
      assert.deepEqual(sentRequests, [empty])
    }
  })

  test('ignores peers without the warm-up block and unreachable ones', async () => {
    const { provider } = await neighbour(40, false)
    await gateway.warmUp(provider)
    await gateway.warmUp({ ...provider, port: 1 })
  })

  test('the warm-up block has its CID, and no other block is accepted', () => {
    const zeros = new Uint8Array(warmupBytes)
    assert.equal(formatCid(blockOf(rawCodec, zeros).cid), warmupCid)
    assert.deepEqual(warmupBlock(parseCid(warmupCid)), zeros)
    assert.equal(warmupBlock(parseCid(empty)), undefined)
  })
})
