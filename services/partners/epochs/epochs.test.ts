import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { toHex } from '../../../base/bytes.ts'
import { testKey } from '../../../overlay/testing-peers.ts'
import { TestNetwork } from '../../testing-host.ts'
import type { Epoch, ReplacementNotice } from '../api.ts'
import { Partnerships } from '../partnerships.ts'
import { readEpochState, requestEpoch } from './epoch-file.ts'
import { epochField, signEpoch, storeEpochs } from './epochs.ts'
import { findSuccessor, reviewEpoch } from './own-epoch.ts'
import { sendNotices, signNotice, takeNotice } from './replacement-notices.ts'
import { requireEpoch } from './require-epoch.ts'

const replaced = { code: 'state/replaced' }
const keyOf = (edge: number): string => `0x${toHex(testKey(edge).publicKey)}`
const epochOf = (edge: number, address: string, number: number): Epoch =>
  signEpoch({ peerKey: keyOf(edge), address, number }, testKey(edge).sign)

function newNetwork(): TestNetwork {
  return Object.assign(new TestNetwork(), { trustsEdges: true })
}

/** Starts a server with the identity of `edge`, in a folder of its own. */
async function start(
  t: TestContext,
  address: string,
  { date = 1000, edge = 1, network = newNetwork() } = {},
) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-epoch-'))
  t.after(() => rm(folder, { recursive: true }))
  const host = network.start(edge)
  const partnerships = await Partnerships.open(host)
  const server = { folder, address, peerKey: keyOf(edge) }
  const review = (...heard: Epoch[]) =>
    reviewEpoch(server, { peers: host.peers, date: () => date }, partnerships, heard)
  async function confirm(...heard: Epoch[]): Promise<Epoch> {
    await requestEpoch(folder)
    await review(...heard)
    return (await readEpochState(folder)).own!
  }
  return { folder, server, review, confirm }
}

test('a replaced server stays stopped without contact, until its operator takes the role back', async t => {
  const [old, restored] = [await start(t, '192.0.2.1'), await start(t, '192.0.2.3', { date: 5000 })]
  const successor = await restored.confirm()
  await old.review()
  await assert.rejects(old.review(successor), { ...replaced, message: /restore at 192\.0\.2\.3/ })
  await assert.rejects(old.review(), replaced)

  const returned = await old.confirm()
  assert.equal(returned.number, 5001)
  await old.review(successor)
  await assert.rejects(restored.review(returned), replaced)
})

test('the later of two restores from one backup wins, by its date or by what it hears', async t => {
  const first = await start(t, '192.0.2.3', { date: 2000 })
  const earlier = await first.confirm()
  const cutOff = await (await start(t, '192.0.2.4', { date: 3000 })).confirm()
  const withSlowClock = await (await start(t, '192.0.2.5', { date: 10 })).confirm(earlier, cutOff)
  assert.deepEqual([earlier.number, cutOff.number, withSlowClock.number], [2000, 3000, 3001])
  await assert.rejects(first.review(cutOff), replaced)
})

test('a restore would replace the server with the highest genuine epoch after its own', async t => {
  const { folder, confirm } = await start(t, '192.0.2.1', { date: 2000 })
  const own = await confirm()
  const find = (...heard: Epoch[]) => findSuccessor(folder, keyOf(1), heard)
  const others = [epochOf(2, '192.0.2.2', 9000), { ...epochOf(1, '192.0.2.9', 1), number: 9000 }]
  assert.equal(await find(own, epochOf(1, '192.0.2.3', 1000), ...others), undefined)
  assert.equal(
    await find(epochOf(1, '192.0.2.3', 3000), epochOf(1, '192.0.2.4', 4000), ...others),
    '192.0.2.4',
  )
})

test('nothing but a later epoch of its own identity at another address stops a server', async t => {
  const server = await start(t, '192.0.2.3')
  const own = await server.confirm()
  const later = epochOf(1, '192.0.2.9', 9000)
  const harmless = {
    replayed: [own, epochOf(1, '192.0.2.1', 999)],
    raised: [{ ...epochOf(1, '192.0.2.1', 999), number: 9000 }],
    moved: [{ ...epochOf(1, '192.0.2.3', 9000), address: '192.0.2.9' }],
    forged: [signEpoch(later, testKey(2).sign)],
    'of another edge': [epochOf(2, '192.0.2.2', 9000)],
  }
  for (const [what, heard] of Object.entries(harmless))
    await assert.doesNotReject(server.review(...heard), what)
  assert.equal((await server.confirm(...Object.values(harmless).flat())).number, 1001)

  const moved = await start(t, '192.0.2.7')
  await cp(server.folder, moved.folder, { recursive: true })
  await moved.review(own)
  await writeFile(join(server.folder, 'epoch.json'), '{"own')
  await server.review(own)
  await assert.rejects(server.review(later), replaced)
})

test('the other servers of a team take on the epoch of a restored one, but not from a partner', async t => {
  const network = newNetwork()
  const [restored, other] = [
    await start(t, '192.0.2.3', { network }),
    await start(t, '192.0.2.2', { network, edge: 2 }),
  ]
  await other.review(epochOf(1, '192.0.2.3', 500))
  assert.equal((await readEpochState(other.folder)).team, undefined)
  await restored.confirm()
  await other.review()
  assert.deepEqual(await readEpochState(other.folder), { team: 1000 })
})

test('a notice stops a server only if its own identity has signed it for this address', async t => {
  const { server, confirm } = await start(t, '192.0.2.1', { date: 2000 })
  await confirm()
  const [later, earlier] = [epochOf(1, '192.0.2.3', 5000), epochOf(1, '192.0.2.3', 1000)]
  const { sign } = testKey(1)
  const harmless = {
    'a public epoch': { epoch: later, signature: later.signature },
    'by a stranger': signNotice(later, server.address, testKey(2).sign),
    'for another address': signNotice(later, '192.0.2.7', sign),
    'of an earlier restore': signNotice(earlier, server.address, sign),
    'with an exchanged epoch': { ...signNotice(earlier, server.address, sign), epoch: later },
  }
  for (const [what, notice] of Object.entries(harmless))
    await assert.doesNotReject(takeNotice(server, notice), what)
  await assert.rejects(takeNotice(server, signNotice(later, server.address, sign)), replaced)
})

test('a confirmed restore keeps telling its original, and a test restore of its backup tells nobody', async t => {
  const notices: ReplacementNotice[] = []
  await using listener = createServer(async (request, response) => {
    notices.push((await json(request)) as ReplacementNotice)
    response.setHeader('connection', 'close').end('{}')
  })
  await once(listener.listen(0, '127.0.0.1'), 'listening')
  const predecessors = [{ address: '127.0.0.1', httpPort: (listener.address() as AddressInfo).port }]
  const [restored, drill] = [await start(t, '192.0.2.3'), await start(t, '192.0.2.4')]
  await requestEpoch(restored.folder, { predecessors })
  const send = ({ server }: typeof drill, date = 1000) => sendNotices(server, testKey(1).sign, date)
  await send(restored)
  await restored.confirm()
  await cp(restored.folder, drill.folder, { recursive: true })
  await requestEpoch(drill.folder)
  await send(drill)
  assert.equal(notices.length, 0)

  assert.deepEqual([await send(restored), await send(restored, 1e12)], [1000, 600_000])
  await assert.rejects(takeNotice((await start(t, '127.0.0.1')).server, notices[1]!), replaced)
})

test('a host refuses lower epochs', async () => {
  const partnerships = await Partnerships.open(newNetwork().start(9))
  const call =
    (stated?: string, id = 'a') =>
    () =>
      requireEpoch(partnerships, id, stated === undefined ? [] : [[epochField, stated]])
  call()()
  await storeEpochs(partnerships, 'a', [epochOf(1, '192.0.2.3', 2000)])
  call('2000')()
  call('0', 'another partnership')()
  for (const stated of ['0', '1999', 'many', undefined])
    assert.throws(call(stated), { code: 'input/invalid', message: /restore at 192\.0\.2\.3/ })
})
