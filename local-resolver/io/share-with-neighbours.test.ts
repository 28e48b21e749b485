// Two resolvers on one network: loopback, with a multicast port of their own.

import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { blockOf } from '../../content/dag/block.ts'
import { formatCid, rawCodec } from '../../content/dag/cid.ts'
import { createGateway } from '../../content/io/edge-gateway-client.ts'
import { openNeighbours } from './share-with-neighbours.ts'

test('a neighbour that has visited a site supplies its blocks', async () => {
  const block = blockOf(rawCodec, Buffer.from('a page'))
  const root = formatCid(block.cid)
  await using stack = new AsyncDisposableStack()
  const multicastPort = 20_000 + randomInt(10_000)
  const open = async (address: string, bytes: Uint8Array | undefined) =>
    stack.use(
      await openNeighbours(
        { local: async () => bytes },
        { share: { address, port: 0 }, multicastPort, meter: createMeter(), log: silentLog },
      ),
    )
  const here = await open('127.0.0.1', undefined)
  await open('127.0.0.1', block.bytes)
  let holders = await here.holdersOf(root)
  await eventually('the neighbour is found', async () => (holders = await here.holdersOf(root)).length === 1)
  const [neighbour] = holders
  const gateway = createGateway({ connectMs: 60_000, idleMs: 60_000, connectionsMax: 1 })
  stack.defer(async () => gateway.close())
  const question = { cid: block.cid, root: block.cid, bytesMax: 1000, signal: new AbortController().signal }
  assert.equal(`${Buffer.from(await gateway.get(neighbour!, question))}`, 'a page')
})
