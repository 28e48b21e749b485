import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LinkLoad, linkSampleMs, type Transfer } from './link-load.ts'

interface Situation {
  readonly transfers?: readonly Transfer[]
  /** Extra delay of the pings to each other edge. */
  readonly delaysMs?: readonly number[]
  /** Extra delay of all pings in this process, which the kernel does not see. */
  readonly lagMs?: number
  readonly bytesPerS?: number
  readonly lossShare?: number
}

const transfersOf = (count: number, addresses: number, bytes = 50_000): Transfer[] =>
  Array.from({ length: count }, (_, i) => ({ address: `${bytes} ${i % addresses}`, port: `${i}`, bytes }))
const crowd = { transfers: transfersOf(40, 2), delaysMs: [80, 80] }
const largeDownload = transfersOf(1, 1, 4_000_000)

/** Returns a link that has been idle for a minute, and a function that lets time pass. */
async function idleLink(peerCount = 2) {
  const link = new LinkLoad()
  let [now, listCount] = [0, 0]
  const run = async (seconds: number, situation: Situation): Promise<void> => {
    const { transfers = [], delaysMs = [], lagMs = 0, bytesPerS = 1e6, lossShare = 0 } = situation
    const rttMs = (peer: number): number => 100 * (1 + peer) + (delaysMs[peer] ?? 0)
    const list = async (peers: readonly string[]) => {
      listCount++
      return { transfers, roundTripsMs: peers.map(peer => [rttMs(Number(peer))]) }
    }
    for (let second = 0; second < seconds; second++) {
      now += 1000
      const peer = second % peerCount
      link.notePing(`${peer}`, rttMs(peer) + lagMs, now)
      if (now % linkSampleMs === 0) await link.sample({ bytesPerS, lossShare }, list, now)
    }
  }
  await run(60, { bytesPerS: 1000 })
  return { link, run, listCount: () => listCount, problem: () => link.problem }
}

for (const [name, isFull, situation, peerCount] of [
  ['a crowd that delays all pings', true, crowd],
  ['a crowd behind a policer', true, { transfers: transfersOf(40, 20), lossShare: 0.2 }],
  ['a crowd with losses, in a network of two edges', true, { ...crowd, lossShare: 0.03 }, 1],
  ['the full link of the only other edge', false, crowd, 1],
  ['the full link of one of two other edges', false, { ...crowd, delaysMs: [80, 0], lossShare: 0.03 }],
  ['a crowd at an edge that lacks CPU time', false, { transfers: crowd.transfers, lagMs: 80 }],
  ['a crowd that delays all pings of such an edge', true, { ...crowd, lagMs: 80 }],
  [
    'slow readers, while the whole machine pauses',
    false,
    { ...crowd, transfers: transfersOf(40, 20).map(one => ({ ...one, waitsForReceiver: true })) },
  ],
  ['many slow visitors', false, { transfers: transfersOf(200, 100), lossShare: 0.03 }],
  ['two visitors who lose many packets', false, { transfers: transfersOf(80, 2), lossShare: 0.3 }],
  [
    'paused videos on an idle link, and handshakes that scanners never finish',
    false,
    { transfers: transfersOf(10, 10), bytesPerS: 2000, lossShare: 0.3 },
  ],
  ['a crowd on a link of 1 Mbit/s', true, { ...crowd, bytesPerS: 125_000, lossShare: 0.3 }],
  ['one visitor with many connections', false, { ...crowd, transfers: transfersOf(80, 1) }],
  ['one large download', false, { ...crowd, transfers: largeDownload }],
  [
    'a large download among others',
    false,
    { ...crowd, transfers: [...largeDownload, ...transfersOf(12, 12)] },
  ],
  [
    'late and lost packets without a crowd',
    false,
    { ...crowd, transfers: transfersOf(3, 3), lossShare: 0.25 },
  ],
] as const)
  test(`${name}: the link is ${isFull ? 'full' : 'not full'}`, async () => {
    const { link, run } = await idleLink(peerCount)
    for (let i = 0; i < 6; i++) {
      await run(20, situation)
      assert.deepEqual([link.isFull, link.load], [isFull, Number(isFull)])
    }
  })

test('a short burst is no load, and an edge with room lists no connections', async () => {
  const { link, run, listCount } = await idleLink()
  await run(60, { transfers: crowd.transfers })
  assert.equal(listCount(), 0)
  await run(10, crowd)
  await run(5, {})
  assert.equal(link.load, 0)
})

test('after a crowd, the load is a share of the rate that arrived, for ten minutes', async () => {
  const { link, run } = await idleLink()
  const some = { transfers: transfersOf(4, 4), bytesPerS: 400_000 }
  await run(20, { ...crowd, lossShare: 0.2 })
  await run(60, some)
  assert.ok(!link.isFull && Math.abs(link.load - 0.5) < 0.02, `${link.load}`)
  await run(60, { transfers: largeDownload, delaysMs: [80, 80] })
  assert.ok(link.load < 0.05, `a large download still does not count: ${link.load}`)
  await run(480, some)
  await run(60, some)
  assert.ok(link.load < 0.01, `${link.load}`)
})

for (const [name, situation, peerCount] of [
  ['longer routes to all edges', crowd, 2],
  ['the queue of the only other edge, with usual losses', { ...crowd, lossShare: 0.015 }, 1],
] as const)
  test(`${name}: the link is not full once it carries less, until a queue forms`, async () => {
    const { link, run } = await idleLink(peerCount)
    await run(30, situation)
    for (let i = 0; i < 6; i++) {
      await run(20, { ...situation, bytesPerS: 400_000 })
      assert.equal(link.isFull, false)
    }
    assert.deepEqual([link.load, link.problem, link.refutations], [0, undefined, 1])
    await run(20, { ...situation, delaysMs: [160, 160] })
    assert.equal(link.isFull, true)
  })

test('a full link is reported with its rate, for ten minutes', async () => {
  const { run, problem } = await idleLink()
  await run(60, { transfers: largeDownload, delaysMs: [80, 80] })
  assert.equal(problem(), undefined)
  await run(20, { ...crowd, bytesPerS: 2_500_000 })
  await run(60, {})
  assert.equal(problem(), 'the network link was full at about 20 Mbit/s')
  await run(540, {})
  assert.equal(problem(), undefined)
})
