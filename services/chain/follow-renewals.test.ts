import assert from 'node:assert/strict'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { fromHex } from '../../base/bytes.ts'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog } from '../../base/io/log.ts'
import { createChain } from '../../registry-contract/io/chain-endpoint.ts'
import { type Devchain, startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { followChain } from '../../registry-contract/io/follow-chain.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { renewalGas } from '../../registry-contract/names/lapse.ts'
import { createEdgeKey } from '../../registry-contract/names/testing-edge-keys.ts'
import { Renewals } from './follow-renewals.ts'

const keys = [0xe1, 0xe2, 0xe3].map(createEdgeKey)
const [renewing, earlier, dead] = keys.map(({ peerKey }) => peerKey) as [string, string, string]
const placeOf = (i: number) => ({
  peerKey: keys[i]!.peerKey,
  address: `127.0.1.${i + 1}`,
  dnsPort: 5300,
  httpPort: 8080,
  overlayPort: 9000,
})
let chain: Devchain

async function passDays(days: number): Promise<void> {
  await chain.rpc.call('evm_increaseTime', [days * 86_400])
  await chain.rpc.call('evm_mine', [])
}
const renew = async (i: number) => (await chain.operator(i)).update(placeOf(i))

async function startEdge(given?: string) {
  const folder = given ?? (await mkdtemp(join(chain.folder, 'edge-')))
  const stack = new AsyncDisposableStack()
  const { rpc, addresses } = chain
  const follower = await followChain({
    rpc,
    addresses,
    pollMs: 20,
    checkpointFile: join(folder, 'registry.bin'),
  })
  stack.defer(() => follower.stop())
  const sources = { chain: createChain(rpc), follower, addresses }
  const renewals = await Renewals.open({ folder, log: silentLog, stack }, sources)
  const abandoned = () => [renewing, earlier, dead].filter(peerKey => renewals.isAbandoned({ peerKey }))
  async function look(...alive: string[]) {
    const latest = await sources.chain.block('latest')
    await eventually('the newest block', () => follower.status().minedAt === latest!.minedAt)
    const isAlive = ({ peerKey }: { peerKey: string }) => alive.includes(peerKey)
    await renewals.search()
    await renewals.update({ isMember: isAlive, answers: async edge => isAlive(edge) })
    return { lapsed: [...renewals.lapsed()].sort(), abandoned: abandoned() }
  }
  return { folder, follower, look, abandoned, [Symbol.asyncDispose]: () => stack.disposeAsync() }
}

before(async () => {
  chain = await startDevchain()
  for (const [i, key] of keys.entries())
    await (await chain.operator(i)).registerEdge(placeOf(i), bytes => fromHex(key.sign(bytes))!)
})
after(() => chain.stop())

const lapsed = [earlier, dead].sort()

test('an entry lapses after 28 days, and is abandoned only if its edge is silent as long', async () => {
  await using edge = await startEdge()
  await passDays(27)
  assert.deepEqual(await edge.look(renewing, earlier), { lapsed: [], abandoned: [] })
  assert.ok((await renew(0)).gasUsed <= renewalGas)
  await passDays(2)
  assert.deepEqual(await edge.look(), { lapsed, abandoned: [dead] }, 'a partition abandons no live edge')
  await edge[Symbol.asyncDispose]()
  await using restarted = await startEdge(edge.folder)
  assert.deepEqual(restarted.abandoned(), [dead], 'known without an endpoint')
  assert.deepEqual(await restarted.look(), { lapsed, abandoned: [dead] })
})

test('a new edge, a checkpoint without renewals, and a command find the same entries', async () => {
  await using fresh = await startEdge()
  assert.deepEqual(await fresh.look(earlier), { lapsed, abandoned: [dead] })
  const { registry } = fresh.follower
  await fresh.follower.stop()
  registry.restore(Buffer.concat([...registry.checkpoint()]), { isForeign: true })
  assert.ok(registry.edges().every(({ renewedBlock }) => renewedBlock === undefined))
  const folder = await mkdtemp(join(chain.folder, 'edge-'))
  await writeFile(join(folder, 'registry.bin'), registry.checkpoint())
  await using copied = await startEdge(folder)
  assert.ok(copied.follower.registry.edges().every(({ renewedBlock }) => renewedBlock === undefined))
  assert.deepEqual(await copied.look(earlier), { lapsed, abandoned: [dead] })
  const listed = await edgesOn(chain.rpc, chain.addresses)
  assert.deepEqual(listed.flatMap(({ peerKey, isLapsed }) => (isLapsed ? peerKey : [])).sort(), lapsed)
})

test('a renewal brings an abandoned entry back', async () => {
  await using edge = await startEdge()
  assert.deepEqual((await edge.look()).abandoned, [earlier, dead])
  await passDays(1)
  await renew(2)
  await passDays(1)
  assert.deepEqual(await edge.look(earlier), { lapsed: [earlier], abandoned: [] })
})
