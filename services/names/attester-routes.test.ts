import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RouteRequest } from '../../edge/dependencies.ts'
import { encodeHeader } from '../../registry-contract/proofs/block-header.ts'
import { encodeProof } from '../../registry-contract/proofs/proof-codec.ts'
import { attesterApi, type ChainView } from './api/attester.ts'
import { attesterRoutes } from './attester-routes.ts'
import { nameKeys } from './name-records.ts'
import { UncitedBlocks } from './uncited-blocks.ts'

const suffix = 'example.org'
const [citedBlock, headBlock] = [10, 20]
const hashOf = (block: number): string => `0x${block.toString(16).padStart(64, '0')}`

const header = encodeHeader({
  parentHash: hashOf(1),
  sha3Uncles: hashOf(2),
  miner: `0x${'00'.repeat(20)}`,
  stateRoot: hashOf(3),
  transactionsRoot: hashOf(4),
  receiptsRoot: hashOf(5),
  logsBloom: `0x${'00'.repeat(256)}`,
  difficulty: '0x0',
  number: `0x${citedBlock.toString(16)}`,
  gasLimit: '0x1',
  gasUsed: '0x0',
  extraData: '0x',
  timestamp: '0x1',
  mixHash: hashOf(6),
  nonce: '0x0000000000000000',
})

/** An attester whose lookups find a record that cites `citedBlock`. `requested` lists the blocks that it reads. */
function openAttester() {
  const uncited = new UncitedBlocks()
  const requested: number[] = []
  const value = encodeProof({ header, account: [], storage: [] })
  const routes = attesterRoutes({
    chain: {
      addresses: { suffix, chainId: 1, contracts: { NameRegistry: { address: hashOf(7) } } },
      standing: { isCurrent: true },
      follower: { registry: { lookup: () => undefined, head: () => ({ number: headBlock }) } },
    },
    overlay: { records: { get: async () => [{ value }] }, sign: () => new Uint8Array(64) },
    ownDigests: async () => ({}),
    proofs: {
      async ownHash(block: number) {
        requested.push(block)
        return hashOf(block)
      },
    },
    uncited,
  } as unknown as Parameters<typeof attesterRoutes>[0])
  const ask = async (label: string, block: number): Promise<string | undefined> => {
    const query = new URLSearchParams({ nonce: 'n', key: nameKeys(suffix, label)[1], block: `${block}` })
    const request = { query, client: '127.0.0.1', receivedAt: 0 } as RouteRequest
    const answer = await routes[`GET ${attesterApi.view.path}`]!.answer(request)
    return (answer as { json: ChainView }).json.hash
  }
  return { ask, uncited, requested }
}

test('attests the block of a change while its lookup still finds the earlier record', async () => {
  const { ask, uncited } = openAttester()
  uncited.changed(['blog'])
  assert.equal(await ask('blog', 15), hashOf(15))
})

test('attests only the cited block for a name that has not changed', async () => {
  const { ask, uncited, requested } = openAttester()
  uncited.changed(['shop'])
  assert.deepEqual([await ask('blog', 15), await ask('blog', citedBlock)], [undefined, hashOf(citedBlock)])
  assert.deepEqual(requested, [citedBlock])
})

test('a change allows three blocks between the cited one and the head, and the next change three more', async () => {
  const { ask, uncited, requested } = openAttester()
  uncited.changed(['blog'])
  for (const block of [9, 21, 1_000_000, 11, 20, 12, 13, 11, 10]) await ask('blog', block)
  assert.deepEqual(requested, [11, 20, 12, 11, 10])
  uncited.changed(['blog'])
  assert.equal(await ask('blog', 13), hashOf(13))
})
