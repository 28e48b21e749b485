import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import { seededRandom } from '../../base/random.ts'
import { type Block, blockOf } from '../../content/dag/block.ts'
import { dagPbCodec, rawCodec } from '../../content/dag/cid.ts'
import { encodeDagPb } from '../../content/dag/encode-node.ts'
import { noise } from '../../content/dag/testing-dags.ts'
import type { LiveEdge } from '../live-edges.ts'
import { createAuditor } from './audit-edge.ts'

const unixfsDirectory = Uint8Array.of(8, 1)
function folderOf(...children: Block[]): Block {
  const links = children.map(({ cid, bytes }, i) => ({ name: `${i}`, cid, totalBytes: bytes.length }))
  return blockOf(dagPbCodec, encodeDagPb(unixfsDirectory, links))
}

const [page, icon, film] = [900, 300, 200_000].map(size => blockOf(rawCodec, noise(size, size))) as [
  Block,
  Block,
  Block,
]
const media = folderOf(icon, film)
const root = folderOf(page, media)

async function audit(bytes: number, send: (block: Block) => Uint8Array) {
  const evidence: string[] = []
  const spentBytes = await createAuditor({
    meter: createMeter(),
    gateway: {
      get: async (_, { cid }) => send([root, media, page, icon, film].find(one => one.cid.equals(cid))!),
    },
    rttMs: () => 1,
    reputation: { observe: (_, kind) => void evidence.push(kind) },
    keepEvidence: async () => undefined,
    random: seededRandom(1),
    signal: new AbortController().signal,
  })({
    edge: { address: '192.0.2.1' } as LiveEdge,
    root: root.cid,
    bytes,
    requests: 300,
    concurrency: 1,
    isSigned: false,
  })
  return { evidence, spentBytes }
}

test('an audit reaches a large block in a subfolder', async () => {
  const { evidence } = await audit(1e6, block => (block === film ? page : block).bytes)
  assert.equal(evidence.at(-1), 'wrong-data')
})

test('an audit ends with the walk that uses up its bytes, and reports all of them', async () => {
  let sentBytes = 0
  const { evidence, spentBytes } = await audit(1, ({ bytes }) => {
    sentBytes += bytes.length
    return bytes
  })
  assert.ok(evidence.length === 2 || evidence.length === 3)
  assert.ok(spentBytes > sentBytes)
})

test('a request without an answer is evidence', async () => {
  const { evidence } = await audit(1e6, () => {
    throw new Fault('net/unreachable', 'status 502')
  })
  assert.deepEqual(evidence, ['no-answer'])
})
