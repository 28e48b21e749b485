import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listedMax, peerApi } from '../../base/api/peers.ts'
import { isFault } from '../../base/fault.ts'
import { type Block, blockOf } from '../../content/dag/block.ts'
import { listBytesMax } from '../../content/dag/block-batch-car.ts'
import { readCar } from '../../content/dag/car.ts'
import { formatCid, rawCodec } from '../../content/dag/cid.ts'
import { noise } from '../../content/dag/testing-dags.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { listedBlocksRoute } from './block-batch-route.ts'

const bounds = { blocksMax: 1000, bytesMax: 100_000_000 }

/** Returns the CIDs of the answer. */
async function request(stored: readonly Block[], body: string): Promise<string[]> {
  const bytesOf = new Map(stored.map(({ cid, bytes }) => [formatCid(cid), bytes]))
  const routes = listedBlocksRoute({ local: async cid => bytesOf.get(formatCid(cid)) })
  const stream = (await callRoute(routes, peerApi.blocks, { body })) as AsyncIterable<Uint8Array>
  const { blocks } = await readCar(stream, bounds)
  const cids: string[] = []
  for await (const { cid } of blocks) cids.push(formatCid(cid))
  return cids
}

const listOf = (cids: readonly string[]): string => JSON.stringify({ cids })
const keysOf = (blocks: readonly Block[]): string[] => blocks.map(({ cid }) => formatCid(cid))

describe('POST /inxt/blocks', () => {
  const small = Array.from({ length: 20 }, (_, i) => blockOf(rawCodec, noise(i, 100)))

  test('sends the stored blocks of a list in its order', async () => {
    const stored = small.filter((_, i) => i % 3 !== 0)
    assert.deepEqual(await request(stored, listOf(keysOf(small))), keysOf(stored))
    assert.deepEqual(await request([], listOf(keysOf(small))), [])
  })

  test('ends after a few megabytes', async () => {
    const large = Array.from({ length: 9 }, (_, i) => blockOf(rawCodec, noise(i, 1_000_000)))
    const sent = await request(large, listOf(keysOf(large)))
    assert.deepEqual(sent, keysOf(large).slice(0, Math.ceil(listBytesMax / 1_000_000)))
  })

  test('refuses other bodies', async () => {
    const tooMany = listOf(Array(listedMax + 1).fill(formatCid(small[0]!.cid)))
    for (const body of ['', '{', 'null', '[]', '{"cids":1}', '{"cids":[]}', '{"cids":["x"]}', tooMany]) {
      await assert.rejects(
        request(small, body),
        error => isFault(error) && /bytes\//.test(error.code),
        body.slice(0, 20),
      )
    }
  })
})
