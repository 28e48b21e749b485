// Edges in real cities, with the installed country database. Only their channel and their clock are not real.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { createLog } from '../../base/io/log.ts'
import { parseIpv4 } from '../../base/ip-address.ts'
import { createMeter } from '../../base/meter.ts'
import { parse } from '../../base/schema.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { testClock } from '../../overlay/testing-peers.ts'
import { installedCountryFile, readCountryFile } from '../io/country-file.ts'
import type { LiveEdge } from '../live-edges.ts'
import { type EdgeReport, reportSchema } from './edge-report.ts'
import { dataFolder, idle, testEdge } from './io/testing-selector.ts'
import { type EdgeSelector, openEdgeSelector } from './select-edges.ts'

const { memory } = await readCountryFile(installedCountryFile()!)

const addresses = {
  fra: '5.9.10.1',
  ams: '145.100.10.1',
  nyc: '18.9.10.1',
  lax: '128.97.10.1',
  sin: '137.132.10.1',
  sao: '143.107.10.1',
}
type City = keyof typeof addresses
const betweenMs: Readonly<Record<string, number>> = {
  'ams fra': 8,
  'ams lax': 140,
  'ams nyc': 78,
  'ams sao': 200,
  'ams sin': 165,
  'fra lax': 145,
  'fra nyc': 85,
  'fra sao': 205,
  'fra sin': 160,
  'lax nyc': 65,
  'lax sao': 175,
  'lax sin': 175,
  'nyc sao': 120,
  'nyc sin': 235,
  'sao sin': 340,
}
/** The first two octets of a provider in each country. */
const providers = { GB: '86.130', CA: '99.226', JP: '126.10', ID: '36.68', ZA: '196.25', DE: '84.130' }
type Country = keyof typeof providers
const fromSouthAfricaMs = { fra: 180, sao: 340, sin: 330 }
const dayMs = 86_400_000

interface Options {
  readonly settings?: Partial<Record<City | 'all', Record<string, unknown>>>
  readonly edges?: Partial<Record<City, Partial<LiveEdge>>>
  /** Changes what an edge tells the others. Undefined stands for release 0.8.0. */
  readonly reports?: Partial<Record<City, (own: EdgeReport) => EdgeReport | undefined>>
}

async function openNetwork(t: TestContext, cities: readonly City[], options: Options = {}) {
  const timers = testClock()
  let passedMs = 0
  const clock = { ...timers, now: () => timers.now() + passedMs }
  const folders = new AsyncDisposableStack()
  const stacks = new Map<City, AsyncDisposableStack>()
  t.after(async () => {
    for (const stack of [...stacks.values(), folders]) await stack.disposeAsync()
  })
  const all = cities.map(city => ({ ...testEdge(city, addresses[city]), ...options.edges?.[city] }))
  let serving: readonly LiveEdge[] = all
  const selectors = new Map<City, EdgeSelector>()
  const answers = new Map<string, (report: EdgeReport, from: string) => EdgeReport>()
  const folderOf = new Map(cities.map(city => [city, dataFolder(folders)]))
  const sent = (from: string, own: EdgeReport): EdgeReport => {
    const change = options.reports?.[from as City]
    const report = change === undefined ? own : change(own)
    if (report === undefined) throw new Fault('net/unreachable', 'unknown service')
    return parse(reportSchema, JSON.parse(JSON.stringify(report)), 'bytes/malformed', 'a report')
  }
  const start = async (city: City): Promise<void> => {
    await stacks.get(city)?.disposeAsync()
    const stack = new AsyncDisposableStack()
    stacks.set(city, stack)
    const values = { 'http.tlsPort': 443, ...options.settings?.all, ...options.settings?.[city] }
    const settings = settingsFrom([{ source: 'test', values }])
    const log = createLog({ name: 'test', level: 'silent' })
    const rttMs = (peer: string) => betweenMs[[city, peer].sort().join(' ')]
    const selector = await openEdgeSelector(
      { settings, folder: folderOf.get(city)!, log, meter: createMeter(), stack, onReload() {} },
      {
        clock,
        self: city,
        serving: () => serving,
        rttMs: peer => rttMs(peer) ?? 0,
        measuredMs: rttMs,
        coordinateOf: () => undefined,
        countryDatabase: () => memory,
        openReportRequests(answer) {
          answers.set(city, answer)
          return async (peer, own) => sent(peer, answers.get(peer)!(sent(city, own), city))
        },
        openRequests: () => async () => idle,
        loads: new Map(),
        ownLoad: () => 0,
      },
    )
    selectors.set(city, selector)
  }
  for (const city of cities) await start(city)
  const client = (prefix: string) => ({ octets: parseIpv4(`${prefix}.11.53`)!, bits: 32 })
  const settle = () => clock.advance(6000)
  /** Counts the answers of one edge, as sorted lists of cities. */
  const answersAt = (city: City, country: Country, hasIpv6 = false): Record<string, number> => {
    const counts: Record<string, number> = {}
    for (let i = 0; i < 96; i++) {
      const named = selectors.get(city)!.nearestEdges(client(providers[country]), 4, hasIpv6)
      const text = named
        .map(({ peer }) => peer)
        .sort()
        .join(' ')
      counts[text] = (counts[text] ?? 0) + 1
    }
    return counts
  }
  return {
    /** Lets time pass without running every timer in it. */
    async pass(ms: number) {
      for (const stepMs of [ms, 3_600_000]) {
        passedMs += stepMs
        await settle()
      }
    },
    start,
    settle,
    answersAt,
    client,
    all,
    at: (city: City) => selectors.get(city)!,
    stop(city: City) {
      serving = serving.filter(({ peer }) => peer !== city)
    },
    /** Returns the most frequent answer, on which all serving edges must agree. */
    usual(country: Country): string {
      const found = serving.map(
        ({ peer }) => Object.entries(answersAt(peer as City, country)).sort(([, a], [, b]) => b - a)[0]![0],
      )
      assert.equal(new Set(found).size, 1, `the edges disagree: ${found}`)
      return found[0]!
    },
    async visit(
      country: Country,
      rttsMs: Partial<Record<City, number>>,
      networks: readonly number[] = [1, 2, 3],
    ) {
      for (const [city, rttMs] of Object.entries(rttsMs))
        for (const network of networks)
          selectors.get(city as City)!.rttMeasured(`${providers[country]}.${network}.10`, rttMs)
      await settle()
    },
  }
}

test('every edge gives a country its nearest edge alone, from the first query on', async t => {
  const network = await openNetwork(t, ['fra', 'nyc', 'sin'])
  for (const city of ['fra', 'nyc', 'sin'] as const)
    for (const [country, expected] of [
      ['GB', 'fra'],
      ['CA', 'nyc'],
      ['JP', 'sin'],
      ['ID', 'sin'],
    ] as const)
      assert.deepEqual(network.answersAt(city, country), { [expected]: 96 }, `${country} at ${city}`)
  const scopeBits = network.at('nyc').scopeBits(network.client(providers.GB))
  assert.ok(scopeBits >= 8 && scopeBits <= 16, `the scope is that of the provider's network: ${scopeBits}`)
  network.stop('sin')
  assert.equal(network.usual('ID'), 'fra')
})

test('a spare is named only if it is about as near, unless the setting allows a distant one', async t => {
  const near = await openNetwork(t, ['fra', 'ams', 'nyc'])
  await near.settle()
  assert.deepEqual([near.usual('GB'), near.usual('CA')], ['ams fra', 'nyc'])
  const far = await openNetwork(t, ['fra', 'nyc', 'sin'], { settings: { all: { 'clients.spareMs': '1s' } } })
  await far.settle()
  assert.equal(far.usual('GB'), 'fra nyc')
})

test('private addresses get the edges near the one that answers, and at least two', async t => {
  const network = await openNetwork(t, ['fra', 'nyc', 'sin'])
  const named = network.at('sin').nearestEdges(network.client('10.1'), 4)
  assert.equal(network.at('sin').scopeBits(network.client('10.1')), 24, 'the answer is not for other clients')
  assert.deepEqual(
    named.map(({ peer }) => peer),
    ['sin', 'fra'],
  )
})

test('an edge that light could reach sooner gets a few answers until it is measured, and then the country', async t => {
  const network = await openNetwork(t, ['fra', 'sao', 'sin'])
  assert.deepEqual(network.answersAt('sin', 'ZA'), { sao: 96 })
  await network.visit('ZA', { sao: fromSouthAfricaMs.sao })
  const { sao = 0, fra = 0, sin = 0 } = network.answersAt('sin', 'ZA')
  assert.ok(sao >= 82 && fra >= 4 && sin >= 4, `${[sao, fra, sin]}`)
  await network.visit('ZA', { fra: fromSouthAfricaMs.fra }, [1])
  const confirming = network.answersAt('sin', 'ZA')
  assert.ok(Math.abs(confirming['fra']! - 24) <= 2 && !('sin' in confirming), JSON.stringify(confirming))
  await network.visit('ZA', fromSouthAfricaMs)
  for (const city of ['fra', 'sao', 'sin'] as const)
    assert.deepEqual(network.answersAt(city, 'ZA'), { fra: 96 })
  assert.equal(network.at('fra').roundTripTo('ZA'), 180)
  await network.visit('GB', { fra: 25 }, [1])
  assert.deepEqual(network.answersAt('sao', 'GB'), { fra: 96 }, 'light reaches no other edge in 25 ms')
})

test('measurements survive restarts of all edges, and end after four weeks', async t => {
  const network = await openNetwork(t, ['fra', 'sao', 'sin'])
  await network.visit('ZA', fromSouthAfricaMs)
  for (const city of ['fra', 'sao', 'sin'] as const) await network.start(city)
  await network.settle()
  assert.equal(network.usual('ZA'), 'fra')
  await network.pass(27 * dayMs)
  assert.equal(network.usual('ZA'), 'fra')
  await network.pass(2 * dayMs)
  assert.equal(network.usual('ZA'), 'sao')
})

test('one visitor cannot move a country', async t => {
  const network = await openNetwork(t, ['fra', 'nyc', 'sin'])
  for (let i = 0; i < 20; i++) await network.visit('DE', { fra: 900, nyc: 90 }, [7])
  assert.equal(network.usual('DE'), 'fra', 'as the only visitor')
  await network.visit('JP', { sin: 80 })
  for (let i = 0; i < 20; i++) await network.visit('JP', { sin: 900, nyc: 75 }, [7])
  assert.equal(network.usual('JP'), 'sin', 'among others')
})

test('a claim that is faster than light does not count, also from an edge without a place', async t => {
  const lie = (own: EdgeReport): EdgeReport => ({
    ...own,
    areas: [
      ['SG', 1, true, true],
      ['GB', 2, true, true],
    ],
  })
  const onlyLie = (own: EdgeReport): EdgeReport => ({ ...own, areas: [['GB', 2, true, true]] })
  for (const [address, sin] of [addresses.sin, '192.0.2.1'].flatMap(
    one =>
      [
        [one, lie],
        [one, onlyLie],
      ] as const,
  )) {
    const network = await openNetwork(t, ['fra', 'nyc', 'sin'], {
      reports: { sin },
      edges: { sin: { address } },
    })
    await network.visit('GB', { fra: 25 })
    assert.equal(network.usual('GB'), 'fra')
  }
})

test('a misplaced edge is reported, gets no distant visitors, and finds its own by tries', async t => {
  const network = await openNetwork(t, ['fra', 'nyc', 'sin'], { edges: { sin: { address: '18.9.20.1' } } })
  await network.settle()
  const contradicted = network.all.filter(({ peer }) => network.at(peer as City).location()!.isContradicted)
  assert.deepEqual(
    contradicted.map(({ peer }) => peer),
    ['sin'],
  )
  assert.equal(network.at('nyc').location()!.sharedCountry, undefined)
  assert.deepEqual([network.usual('CA'), network.usual('ID')], ['nyc', 'fra'])
  await network.visit('ID', { fra: 170 })
  assert.ok(network.answersAt('nyc', 'ID')['sin']! > 0)
  await network.visit('ID', { sin: 25 })
  assert.equal(network.usual('ID'), 'sin')
})

test('an edge that fits the others in a wrong country is found by its visitors', async t => {
  const network = await openNetwork(t, ['fra', 'nyc', 'sin'], { edges: { fra: { address: '18.9.20.1' } } })
  await network.visit('DE', { fra: 15, nyc: 95 }, [1])
  assert.equal(network.at('fra').location()!.isContradicted, false, 'one visitor may be a proxy')
  await network.visit('GB', { fra: 25, nyc: 80 }, [1])
  assert.equal(network.at('fra').location()!.isContradicted, true)
  assert.deepEqual((['DE', 'GB', 'CA'] as const).map(network.usual), ['fra', 'fra', 'nyc'])
})

test('proxies with misplaced addresses move neither an edge nor their country', async t => {
  const network = await openNetwork(t, ['fra', 'nyc', 'sin'])
  await network.visit('DE', { fra: 15 }, [1])
  for (const country of ['JP', 'ZA'] as const) await network.visit(country, { fra: 2 })
  assert.deepEqual([network.at('fra').location()!.isContradicted, network.usual('JP')], [false, 'sin'])
})

test('a bad hour of the nearest edge ends with its next tries', async t => {
  const network = await openNetwork(t, ['fra', 'nyc', 'sin'])
  const many = Array.from({ length: 32 }, (_, i) => i)
  await network.visit('DE', { fra: 200, nyc: 95 }, many)
  assert.deepEqual(network.answersAt('sin', 'DE'), { nyc: 96 })
  await network.pass(7 * 3_600_000)
  assert.ok(network.answersAt('sin', 'DE')['fra']! > 0)
  await network.visit('DE', { fra: 15 }, [1, 2, 3, 1, 2, 3])
  assert.deepEqual(network.answersAt('sin', 'DE'), { fra: 96 })
})

test('neighbouring edges stay in one answer although their visitors have other access links', async t => {
  const network = await openNetwork(t, ['fra', 'ams', 'nyc'])
  await network.visit('DE', { fra: 18, ams: 60 })
  assert.equal(network.usual('DE'), 'ams fra')
})

test('a monitor with a misplaced address costs an edge without a place no area', async t => {
  const network = await openNetwork(t, ['fra', 'nyc', 'sin'], { edges: { sin: { address: '18.9.20.1' } } })
  await network.visit('ID', { fra: 170, sin: 25 })
  await network.visit('DE', { sin: 2 })
  assert.deepEqual([network.usual('ID'), network.usual('DE')], ['sin', 'fra'])
})

test('an edge that cannot be measured keeps its own country', async t => {
  const settings = { sin: { 'http.trustedProxies': '10.0.0.5' } }
  const network = await openNetwork(t, ['fra', 'nyc', 'sin'], { settings })
  await network.visit('ID', { fra: 390, nyc: 240 })
  assert.deepEqual(network.answersAt('fra', 'ID'), { sin: 96 })
})

test('commands on the servers do not count as visitors', async t => {
  const { at } = await openNetwork(t, ['fra', 'nyc'])
  at('fra').rttMeasured(`::ffff:${addresses.nyc}`, 85)
  assert.equal(at('fra').roundTripTo('US'), undefined)
})

test('a stated place replaces that of the address, unless the round trips contradict it', async t => {
  const edges = { sin: { address: '18.9.20.1' } }
  for (const [stated, isContradicted] of [
    [{ 'edge.location': '1.3,103.8' }, false],
    [{ 'edge.country': 'SG' }, false],
    [{ 'edge.location': '48.9, 2.4' }, true, true],
  ] as const) {
    const network = await openNetwork(t, ['fra', 'ams', 'nyc', 'sin'], { edges, settings: { sin: stated } })
    await network.settle()
    assert.equal(network.at('sin').location()!.isContradicted, isContradicted, JSON.stringify(stated))
    assert.equal(network.usual('ID') === 'sin', !isContradicted)
    assert.equal(network.usual('GB'), 'ams fra')
  }
})

test('distant edges in one country, and a region without IPv6, are reported', async t => {
  const network = await openNetwork(t, ['fra', 'ams', 'nyc', 'lax'], {
    edges: { fra: { ipv6: '2001:db8::1' } },
  })
  await network.settle()
  const found = network.all.map(({ peer }) => network.at(peer as City).location()!)
  assert.deepEqual(
    found.map(({ sharedCountry }) => sharedCountry),
    [undefined, undefined, 'US', 'US'],
  )
  assert.deepEqual(
    found.map(({ lacksIpv6 }) => lacksIpv6),
    [false, false, true, true],
  )
  assert.deepEqual(network.answersAt('lax', 'CA', true), { fra: 96 })
})

test('an edge that shares no measurements has the place of its address, and is never tried', async t => {
  for (const options of [
    { reports: { sin: () => undefined } },
    { settings: { sin: { 'clients.publishMax': 0 } } },
  ]) {
    const network = await openNetwork(t, ['fra', 'sao', 'sin'], options)
    await network.visit('ZA', { sao: 340, fra: 180 })
    assert.deepEqual(network.answersAt('sao', 'ZA'), { fra: 96 })
    assert.deepEqual(network.answersAt('sao', 'ID'), { sin: 96 })
  }
})

test('the owner admits some edges only: the nearest of these alone', async t => {
  const { at, all, client } = await openNetwork(t, ['fra', 'nyc', 'sin'])
  assert.deepEqual(at('sin').nearestOf(all.slice(1), client(providers.GB), 4, false), [all[1]])
})

test('the explanation for a country is the same at every edge, and never a try', async t => {
  const network = await openNetwork(t, ['fra', 'sao', 'sin'])
  await network.visit('ZA', { sao: 340 })
  for (const city of ['fra', 'sao', 'sin'] as const)
    for (let i = 0; i < 16; i++) {
      const clients = network.at(city)
      const { answer, area, choice, distanceTo } = clients.explain('ZA', () =>
        clients.nearestEdges(network.client('127.0'), 4),
      )
      assert.deepEqual([answer, area, choice.tried?.length], [[network.all[1]], 'ZA', 2])
      assert.deepEqual(distanceTo('sao'), { rttMs: 340, isMeasured: true })
    }
})
