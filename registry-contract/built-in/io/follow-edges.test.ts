import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ChainPeer } from '../blocks.ts'
import { edgeUrls } from '../edge-urls.ts'
import { type Following, followEdges } from './follow-edges.ts'
import { newKey, startEdge } from './testing-edge.ts'
import { TestNetwork } from './testing-network.ts'

const patience = { firstMs: 60_000, agreedMs: 60_000, aloneMs: 60_000, removedMs: 60_000 }
const follow = (known: ChainPeer[], more?: Partial<Following>) =>
  followEdges({ suffix: 'cdn.test', known, patience, askEpoch: async () => assert.fail(), ...more })

/** `says`: each edge's height, followed by the edges that it lists. */
const rows: [what: string, known: string, says: Record<string, string>, followed: string | undefined][] = [
  ['edges that agree keep their order', 'ba', { a: '1ab', b: '1ba' }, 'ba'],
  ['a removed edge refers to the others', 'a', { a: '2b', b: '2b' }, 'b'],
  ['an edge that has missed its removal is left', 'a', { a: '1ab', b: '2b' }, 'b'],
  [
    'an edge that has missed the removal of another is not asked first',
    'cab',
    { a: '1abc', b: '2bc', c: '1cab' },
    'bc',
  ],
  ['an edge that has missed a new one stops nothing', 'abc', { a: '1ab', b: '2bac', c: '2cab' }, 'bac'],
  ['two edges that have removed each other stop a command', 'ab', { a: '9a', b: '2b' }, undefined],
  ['a removed edge cannot outvote with edges of its own', 'ab', { a: '9ac', b: '2b', c: '9ca' }, undefined],
  ['a removed edge gains nothing by a longer chain', 'ab', { a: '9ab', b: '2b' }, undefined],
]
for (const [what, known, says, followed] of rows)
  test(what, async t => {
    const all = await Promise.all(Object.keys(says).map(() => startEdge(t)))
    const named = (letters: string) => [...letters].map(letter => all['abc'.indexOf(letter)]!)
    for (const [i, text] of Object.values(says).entries())
      Object.assign(all[i]!.says, { height: Number(text[0]), edges: named(text.slice(1)) })
    if (followed === undefined) await assert.rejects(follow(named(known)), { code: 'chain/disputed' })
    else assert.equal(await follow(named(known)), edgeUrls(named(followed)))
  })

test('neither a silent edge nor silent DNS stops a command', { timeout: 30_000 }, async t => {
  const [silent, live] = [await startEdge(t), await startEdge(t)]
  live.says.edges = [live, silent]
  const more = { patience: { ...patience, aloneMs: 1 }, lookUp: () => new Promise<never>(() => {}) }
  assert.equal(await follow([silent, live], more), edgeUrls([live, silent]))
})

test('DNS finds an edge that has moved; another server in DNS can object, but is never followed', async t => {
  await using network = await TestNetwork.found()
  const { addresses } = network
  const old = await startEdge(t)
  const named = await startEdge(t, '127.0.0.2', old.httpPort)
  for (const edge of [old, named]) Object.assign(edge.says, { edges: [edge], addresses })
  const dns = { chainId: addresses.chainId, lookUp: async () => [named.address] }
  assert.equal(await follow([{ ...named, address: '127.0.0.3' }], dns), edgeUrls([named]))
  assert.equal(await follow([{ ...old, address: '127.0.0.3' }], dns), undefined)
  await assert.rejects(follow([old], dns), { code: 'chain/disputed' })
  assert.equal(await follow([old], { ...dns, chainId: dns.chainId + 1 }), edgeUrls([old]))
})

test('of two servers with one key, the later restore is followed, although its chain is shorter', async t => {
  await using network = await TestNetwork.found()
  const { addresses } = network
  const key = newKey()
  const old = await startEdge(t, '127.0.0.1', 0, key)
  const restored = await startEdge(t, '127.0.0.2', old.httpPort, key)
  Object.assign(old.says, { height: 9, edges: [old], addresses })
  Object.assign(restored.says, { height: 2, edges: [restored], addresses })
  const askEpoch = async ({ address }: ChainPeer) => Number(address === restored.address)
  const inDns = ({ address }: ChainPeer) => ({ lookUp: async () => [address] })
  assert.equal(await follow([old], { ...inDns(restored), askEpoch }), edgeUrls([restored]))
  assert.equal(await follow([restored], { ...inDns(old), askEpoch }), edgeUrls([restored]))
  // A test restore lists its original, and nobody is asked for an epoch.
  restored.says.edges = [old]
  assert.equal(await follow([old], inDns(restored)), edgeUrls([old]))
})
