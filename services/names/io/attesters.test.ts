import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { testKey } from '../../../overlay/testing-peers.ts'
import { createAttestation, createAttesterClient, drawAttesters, signedView } from './attesters.ts'

const block = { number: 7, hash: `0x${'ab'.repeat(32)}` }
const view = { height: 9, names: '', claims: '', edges: '', hash: block.hash }
const edgesOf = (length: number) =>
  Array.from({ length }, (_, i) => ({ peer: `${i}`, address: '', httpPort: 0 }))

test('a block needs two thirds of all attesters, and never only one', async () => {
  for (const [count, needed] of [
    [0, 2],
    [1, 2],
    [2, 2],
    [3, 2],
    [4, 3],
    [6, 4],
    [15, 10],
  ] as const)
    for (let agreeing = 0; agreeing <= count; agreeing++)
      for (const dissent of [undefined, { ...view, hash: '0x' }]) {
        const attest = createAttestation(
          () => edgesOf(count),
          async ({ peer }) => (Number(peer) < agreeing ? view : dissent),
        )
        assert.equal(await attest('name/inxt/a', block), agreeing >= needed, `${agreeing} of ${count}`)
      }
})

test('silent attesters are named if they prevent a quorum', async () => {
  const edges = edgesOf(4).map(edge => ({ ...edge, address: `192.0.2.${edge.peer}` }))
  const told: (string | undefined)[] = []
  for (const alive of [2, 3]) {
    const ask = async ({ peer }: { peer: string }) =>
      Number(peer) < alive ? { ...view, hash: '0x' } : undefined
    await createAttestation(
      () => edges,
      ask,
      text => told.push(text),
    )('name/inxt/a', block)
  }
  assert.deepEqual(told, [
    'too few edges can attest a block (3 are needed, and 192.0.2.2, 192.0.2.3 do not answer)',
    undefined,
  ])
})

test('edges that registered after the draw are not attesters', () => {
  const drawn = drawAttesters({ seed: 'seed', entrants: new Set(['3', '4', '5']) }, edgesOf(100))
  assert.deepEqual(drawn.map(({ peer }) => peer).sort(), ['3', '4', '5'])
})

test('an answer counts only with the signature of the edge, for this network and question', async () => {
  const honest = { key: 1, network: 'here', question: {}, changes: {} }
  let given = honest
  await using server = createServer((request, response) => {
    const nonce = new URL(request.url!, 'http://edge').searchParams.get('nonce')!
    const signed = signedView(given.network, { nonce, block: 7, ...given.question }, view)
    const signature = Buffer.from(testKey(given.key).sign(signed)).toString('base64url')
    response.end(JSON.stringify({ ...view, signature, ...given.changes }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edge = { peer: testKey(1).id, address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  const ask = () => createAttesterClient('here')(edge, { block: 7 })
  assert.equal((await ask())?.hash, block.hash)
  for (const flaw of [
    { key: 2 },
    { network: 'there' },
    { question: { nonce: 'old' } },
    { question: { block: 8 } },
    { changes: { height: 10 } },
    { changes: { signature: '?' } },
  ]) {
    given = { ...honest, ...flaw }
    assert.equal(await ask(), undefined, JSON.stringify(flaw))
  }
})
