// Three edges on three continents, a crowd beside the first, and a model of that edge's link.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { testClock } from '../../overlay/testing-peers.ts'
import { LinkLoad } from '../../resolver/selection/link-load.ts'
import { LoadPlan, twoInProportion } from '../../resolver/selection/load-plan.ts'
import { testEdge } from './io/testing-selector.ts'
import { type LoadExchange, startLoadExchange } from './load-exchange.ts'

const peers = ['sin', 'fra', 'nyc']
const distancesMs: Readonly<Record<string, readonly number[]>> = { ID: [25, 190, 250], JP: [85, 260, 180] }
const linkPerS = 5
const patienceS = 10

interface Crowd {
  /** Downloads per second. The link delivers `linkPerS`. */
  readonly perS: (second: number) => number
  /** Each keeps an answer for 30 s. With 0, every download asks an edge. */
  readonly resolvers: number
  readonly seconds: number
  /** How far each edge is ahead of the pace of its allowance. */
  readonly leads?: readonly number[]
}

/** Returns for each second how many downloads began, how many of them at the first edge, and how many failed. */
async function visit({ perS, resolvers, seconds, leads = [] }: Crowd) {
  await using stack = new AsyncDisposableStack()
  const clock = testClock()
  const log = createLog({ name: 'test', level: 'silent' })
  const context = { settings: settingsFrom([]), folder: '', log, meter: createMeter(), stack, onReload() {} }
  const edges = peers.map((peer, i) => testEdge(peer, `203.0.113.${i + 1}`))
  const link = new LinkLoad()
  const plans = peers.map(() => new LoadPlan<string, string>('', 25))
  const exchanges = new Map<string, LoadExchange>()
  for (const [i, self] of peers.entries()) {
    const exchange = startLoadExchange(context, {
      self,
      clock,
      serving: () => edges,
      nearest: () => edges,
      plan: plans[i]!,
      collectAnswers: () => undefined,
      costMs: (area, peer) => distancesMs[area]![peers.indexOf(peer)],
      openRequests: () => async (edge, report) => exchanges.get(edge.peer)!.answer({ ...report, from: self }),
      loads: new Map(),
      ownLoad: () => 0.05,
      allowance: { lead: leads[i] ?? 0 },
      ...(i === 0 && { link }),
    })
    exchanges.set(self, exchange)
    await clock.advance(11_000)
  }
  let queries = 0
  const ask = (area: string): string[] => {
    const plan = plans[Math.floor(3 * ((queries++ * Math.SQRT2) % 1))]!
    const named = twoInProportion(plan.sharesOf(area) ?? [{ edge: 'sin', share: 1 }], queries)
    plan.count(area, named)
    return named
  }
  const cached = new Map<number, { named: string[]; until: number; uses: number }>()
  const rows = Array.from({ length: seconds }, () => ({ all: 0, near: 0, failed: 0, load: 0 }))
  let downloads: { second: number; left: number; port: string }[] = []
  let [turn, sent] = [0, 0]
  for (const [second, row] of rows.entries()) {
    for (; row.all < perS(second); row.all++, turn++) {
      const resolver = resolvers === 0 ? turn : turn % resolvers
      if ((cached.get(resolver)?.until ?? 0) <= second)
        cached.set(resolver, { named: ask(resolver % 2 ? 'ID' : 'JP'), until: second + 30, uses: 0 })
      const answer = cached.get(resolver)!
      if (answer.named[answer.uses++ % answer.named.length] !== 'sin') continue
      row.near++
      downloads.push({ second, left: 1, port: `${turn}` })
    }
    let room = linkPerS
    for (const [i, download] of downloads.sort((a, b) => a.left - b.left).entries()) {
      const part = Math.min(download.left, room / (downloads.length - i))
      download.left -= part
      room -= part
    }
    sent += linkPerS - room
    downloads = downloads.filter(({ left }) => left > 0)
    for (const download of downloads)
      if (second - download.second >= patienceS) rows[download.second]!.failed++
    downloads = downloads.filter(download => second - download.second < patienceS)
    const rttMs = downloads.length > 0 && second > 1 ? 250 : 160
    link.notePing(peers[1 + (second % 2)]!, rttMs, clock.now())
    if (second % 5 === 4) {
      const transfers = downloads.map(({ port }) => ({
        address: `${Number(port) % 20}`,
        port,
        bytes: 50_000,
      }))
      const read = async (asked: readonly string[]) => ({ transfers, roundTripsMs: asked.map(() => [rttMs]) })
      await link.sample({ bytesPerS: 100_000 * sent, lossShare: 0 }, read, clock.now())
      sent = 0
    }
    await clock.advance(1000)
    row.load = exchanges.get('fra')!.loadOf('sin')?.load ?? 0
  }
  const share = (field: 'near' | 'failed', from: number, to: number): number => {
    const part = rows.slice(from, to)
    return part.reduce((sum, row) => sum + row[field], 0) / part.reduce((sum, row) => sum + row.all, 0)
  }
  const minutes = Array.from({ length: seconds / 60 }, (_, i) => [60 * i, 60 * i + 60] as const)
  const text = minutes.map(at => `${share('near', ...at).toFixed(2)}/${share('failed', ...at).toFixed(2)}`)
  return { rows, share, text: `near/failed: ${text.join(' ')}` }
}

for (const [crowd, resolvers] of [
  [8, 0],
  [8, 2],
  [8, 4],
  [8, 40],
  [16, 0],
  [16, 40],
  [30, 0],
] as const)
  test(`a crowd of ${crowd / linkPerS} links behind ${resolvers} resolvers moves away, and comes back`, async () => {
    const perS = (second: number): number => (second >= 120 && second < 1320 ? crowd : 1)
    const { rows, share, text } = await visit({ perS, resolvers, seconds: 2040 })
    assert.equal(share('near', 0, 120), 1, text)
    assert.ok(rows.slice(120, 180).some(({ load }) => load === 1))
    assert.ok(share('failed', 210, 330) < 0.05 && share('failed', 210, 1320) < 0.05, text)
    const used = (share('near', 720, 1320) * crowd) / linkPerS
    assert.ok(used > 0.4, `only the excess leaves: ${text}`)
    assert.equal(share('near', 1920, 2040), 1, text)
  })

test('visitors who fit into the link all stay', async () => {
  const { share, text } = await visit({ perS: () => 4, resolvers: 0, seconds: 600 })
  assert.equal(share('near', 0, 600), 1, text)
})

for (const [name, leads, near] of [
  ['an edge that keeps the pace of its allowance keeps its visitors', [-0.1], 1],
  ['an edge that is a little ahead loses the visitors with a near alternative', [0.016], 0.5],
  ['an edge that has used up its allowance loses all visitors', [0.5], 0],
  ['if all edges have used up their allowance, visitors get the nearest', [0.5, 0.9, 0.2], 1],
] as const)
  test(name, async () => {
    const { share, text } = await visit({ perS: () => 2, resolvers: 0, seconds: 300, leads })
    assert.equal(share('near', 120, 300), near, text)
  })

for (const leads of [
  [0, 0.5, 0.5],
  [0.5, 0.5, 0.5],
])
  test(`a full link outweighs allowances with the leads ${leads}`, async () => {
    const { share, text } = await visit({ perS: s => (s < 60 ? 1 : 8), resolvers: 0, seconds: 900, leads })
    assert.equal(share('failed', 150, 900), 0, text)
  })
