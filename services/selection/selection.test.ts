// What clients get in usual and unusual situations, and the explanation of an answer.

import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { Fault, isFault } from '../../base/fault.ts'
import { createLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { noFaults } from '../../overlay/health/verdicts.ts'
import { testClock, testKey } from '../../overlay/testing-peers.ts'
import { createResponder, type Respond } from '../../resolver/authoritative/responder.ts'
import { flat } from '../../resolver/selection/allowance.ts'
import { parsePrefix } from '../../resolver/selection/client-subnet.ts'
import { types } from '../../resolver/wire/codes.ts'
import { decodeMessage, encodeMessage, rcodeOf } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { type LiveEdge, liveEdges, withPeer } from '../live-edges.ts'
import { createAdmission } from './admitted-edges.ts'
import { explainAnswer, type WhyOptions } from './explain-answer.ts'
import { dataFolder, idle, testEdge, withoutAreas } from './io/testing-selector.ts'
import type { RequestLoad } from './load-exchange.ts'
import { type EdgeSelector, openEdgeSelector } from './select-edges.ts'

const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())

/** Round trips from the first edge, which is the one that answers. */
const rttsMs = [0, 12, 13, 90, 200]
const edges = rttsMs.map((_, i) => testEdge(`peer ${i}`, `203.0.113.${i + 1}`))
const client = parsePrefix('198.51.100.0/24')!
const roundMs = 30_000

async function open({
  clock = testClock(),
  serving = () => edges as readonly LiveEdge[],
  rttMs = (i: number): number | undefined => rttsMs[i],
  requestLoad = (async () => idle) as RequestLoad,
  self = edges[0]!.peer,
  ownLoad = (): number => 0,
} = {}): Promise<EdgeSelector> {
  const log = createLog({ name: 'test', level: 'silent' })
  const context = {
    settings: settingsFrom([]),
    folder: dataFolder(stack),
    log,
    meter: createMeter(),
    stack,
    onReload() {},
  }
  return openEdgeSelector(context, {
    clock,
    serving,
    openRequests: () => requestLoad,
    loads: new Map(),
    ownLoad,
    self,
    coordinateOf: () => undefined,
    rttMs: peer => rttMs([...edges, ...serving()].findIndex(edge => edge.peer === peer) % edges.length),
    ...withoutAreas,
  })
}

/** How often each edge is named in 100 answers. */
function named(clients: EdgeSelector, countMax = 2): number[] {
  const counts = edges.map(() => 0)
  for (let i = 0; i < 100; i++)
    for (const edge of clients.nearestEdges(client, countMax)) counts[edges.indexOf(edge)]!++
  return counts
}

function assertNearest(clients: EdgeSelector): void {
  const [own, near, next, ...far] = named(clients)
  assert.deepEqual([own, near! + next!, ...far], [100, 100, 0, 0])
  assert.ok(near! > 40 && next! > 40, `${near} and ${next} are equally far`)
}

function respondWith(clients: EdgeSelector): Respond {
  return createResponder({
    suffixes: ['inxt'],
    names: {
      site: label => (label === 'site' ? { contentCid: 'bafy', sequence: 1 } : undefined),
      serial: () => 1,
    },
    edges: {
      near: (_site, client, countMax) =>
        clients.nearestEdges(client, countMax).map(({ address: ipv4 }) => ({ ipv4 })),
      servers: () => [],
    },
    meter: createMeter(),
    addressesMax: 2,
  })
}

describe('what clients get', () => {
  test('nothing is known yet: all edges in turn', async () => {
    const counts = named(await open({ rttMs: () => undefined }))
    for (const count of counts) assert.ok(count >= 30 && count <= 50, `${counts}`)
  })

  test('all edges are down: SERVFAIL, which resolvers do not keep', async () => {
    const respond = respondWith(await open({ serving: () => [] }))
    const questions = [{ name: parseName('site.inxt'), type: types.A, class: 1 }]
    const query = encodeMessage({ id: 1, flags: 0, questions, answers: [], authorities: [], additionals: [] })
    assert.equal(rcodeOf(decodeMessage(respond(query, { address: '192.0.2.1', port: 5 }, 'udp')!)), 2)
  })

  test('the owner admits some edges only: the nearest of these', async () => {
    const clients = await open()
    const found = clients.nearestOf(edges.slice(3), client, 2, false)
    assert.deepEqual(found, edges.slice(3))
    assert.deepEqual(clients.nearestOf(edges.slice(3), client, 2, true), [], 'none has an IPv6 address')
  })

  test('a verdict removes one of the two edges of a plan: the answer still has two', async () => {
    const clients = await open()
    const shares = edges.slice(0, 2).map(({ peer }) => ({ edge: peer, share: 0.5 }))
    clients.plan.shares = new Map([[clients.areaOf(client), shares]])
    assert.deepEqual(clients.nearestOf(edges.slice(0, 4), client, 2, false), edges.slice(0, 2))
    assert.equal(clients.nearestOf(edges.slice(1), client, 2, false).length, 2)
  })

  test('however often they are asked for, edges are compared once a second', async () => {
    const admittedBy = createAdmission(
      () => edges,
      () => new Map(),
    )
    const policy = { allow: new Set<string>(), prefer: new Set<string>(), priceMax: {} }
    assert.equal(admittedBy(policy), admittedBy(policy))
    let count = 0
    const rttMs = (i: number): number | undefined => {
      count++
      return rttsMs[i]
    }
    const clients = await open({ rttMs })
    count = 0
    for (let i = 0; i < 100; i++) clients.nearestOf(admittedBy(policy), client, 2, false)
    assert.equal(count, edges.length)
  })

  test('the network is split: only edges of the own half, and all of them afterwards', async () => {
    let serving: readonly LiveEdge[] = edges
    const clients = await open({ serving: () => serving })
    serving = [edges[0]!, edges[3]!]
    assert.deepEqual(named(clients), [100, 0, 0, 100, 0])
    serving = edges
    assertNearest(clients)
  })

  test('the chain is out of reach: the edges that were registered last, if they are alive', () => {
    const registered = ['11', '22', '33'].map((byte, i) => ({
      ...edges[i]!,
      peerKey: `0x${byte.repeat(32)}`,
    }))
    const members = registered.map(withPeer).map(({ peer, address, overlayPort }) => {
      return { id: peer, host: address, port: overlayPort }
    })
    const addresses = liveEdges(registered, members.slice(1)).map(({ address }) => address)
    assert.deepEqual(addresses, ['203.0.113.2', '203.0.113.3'])
  })

  test('the clock is wrong: answers do not depend on it', async () => {
    const clock = testClock()
    let offsetMs = 0
    const clients = await open({ clock: { ...clock, now: () => clock.now() + offsetMs } })
    for (offsetMs of [0, 1e12, -1e12, 0]) assertNearest(clients)
  })

  test('one region is overloaded: its neighbours get the clients until it has room', async () => {
    const clock = testClock()
    const full = { load: 3, traffic: 10, trafficMax: 0.1, priceMs: 40, penaltyMs: 100 }
    let isFull = true
    const requestLoad: RequestLoad = async edge => {
      if (edge === edges[4]) throw new Fault('net/unreachable', 'no answer')
      return isFull && (edge === edges[1] || edge === edges[2]) ? full : idle
    }
    const clients = await open({ clock, requestLoad })
    assertNearest(clients)
    await clock.advance(roundMs)
    const [own, near, next, far] = named(clients)
    assert.ok(own === 100 && near! + next! < 20 && far! > 80, `${[own, near, next, far]}`)
    isFull = false
    await clock.advance(roundMs)
    assertNearest(clients)
  })
})

test('two name servers bring an overloaded edge to the right load and keep it there', async () => {
  const clock = testClock()
  const keys = edges.map((_, i) => testKey(i))
  const all = edges.map((edge, i) => ({ ...edge, peer: keys[i]!.id }))
  const servers = new Map<string, EdgeSelector>()
  let requests = 0
  for (const [i, { id }] of keys.entries()) {
    const server = await open({
      clock,
      self: id,
      serving: () => all,
      ownLoad: () => (i === 1 ? requests / 30 : 0.1),
      requestLoad: async (edge, report) => servers.get(edge.peer)!.loads.answer({ ...report, from: id }),
    })
    servers.set(id, server)
  }
  const loads: number[] = []
  for (let round = 0; round < 20; round++) {
    requests = 0
    for (const { id } of keys.slice(0, 2))
      for (let i = 0; i < 100; i++) {
        const named = servers.get(id)!.nearestEdges(client, 2)
        assert.equal(named.length, 2)
        if (named.some(({ peer }) => peer === keys[1]!.id)) requests += 0.5
      }
    loads.push(requests / 30)
    await clock.advance(roundMs)
  }
  const text = loads.map(load => load.toFixed(2)).join(' ')
  assert.ok(loads[0]! > 1.5, text)
  const late = loads.slice(10)
  assert.ok(Math.min(...late) > 0.5 && Math.max(...late) < 0.9, text)
  assert.ok(Math.max(...late) - Math.min(...late) < 0.1, `no oscillation: ${text}`)
})

describe('the explanation of an answer', () => {
  const optionsFor = (clients: EdgeSelector): WhyOptions => ({
    suffix: 'inxt',
    respond: respondWith(clients),
    clients,
    serving: () => edges.slice(0, 4),
    members: () => edges.slice(0, 4),
    namedFor: label => edges.slice(0, label === 'site' ? 3 : 4),
    faultsOf: () => noFaults,
    withdrawals: { of: () => undefined },
    registered: () => edges,
    reputationOf: () => ({ score: 1, excluded: false, evidence: [] }),
  })

  test('names the reason for each edge', async () => {
    const clients = await open({ serving: () => edges.slice(0, 4) })
    const { candidates, ...answer } = explainAnswer(optionsFor(clients), 'site', '198.51.100.7')
    const source = 'distance from this edge'
    const addresses = ['203.0.113.1', answer.addresses.at(-1)!]
    assert.deepEqual(answer, { name: 'site.inxt', client: '198.51.100.0/24', source, addresses })
    assert.deepEqual(
      candidates.map(({ address, isChosen, reason, rttMs }) => [address.at(-1), isChosen, reason, rttMs]),
      [
        ['1', true, 'nearest', 0],
        [
          '2',
          addresses.includes('203.0.113.2'),
          addresses.includes('203.0.113.2') ? 'fallback' : 'farther',
          12,
        ],
        [
          '3',
          addresses.includes('203.0.113.3'),
          addresses.includes('203.0.113.3') ? 'fallback' : 'farther',
          13,
        ],
        ['4', false, 'not admitted by the owner', 90],
        ['5', false, 'not alive', 200],
      ],
    )
  })

  test('gives a tried edge a reason for which commands of release 0.8.0 visit it', async () => {
    const clients = await open({ serving: () => edges.slice(0, 4) })
    const explain: EdgeSelector['explain'] = (...args) => {
      const found = clients.explain(...args)
      return { ...found, choice: { ...found.choice, tried: edges.slice(1, 3) } }
    }
    const options = { ...optionsFor(clients), clients: { explain, loads: clients.loads } }
    const { candidates } = explainAnswer(options, 'site', '198.51.100.7')
    const tried = candidates.filter(({ isTried, isChosen }) => isTried && !isChosen)
    assert.deepEqual([...new Set(tried.map(({ reason }) => reason))], ['farther'])
  })

  test('tells an edge that saves its allowance from a distant one', async () => {
    const clock = testClock()
    const saving = { ...idle, trafficMax: flat.max, priceMs: 400, penaltyMs: flat.penaltyMs }
    const clients = await open({ clock, requestLoad: async edge => (edge === edges[1] ? saving : idle) })
    named(clients)
    await clock.advance(roundMs)
    const { candidates } = explainAnswer(optionsFor(clients), 'site', '198.51.100.7')
    const reasons = Object.fromEntries(candidates.map(({ address, reason }) => [address.at(-1), reason]))
    assert.deepEqual([reasons[2], reasons[3]], ['saves its traffic allowance', 'shares load'])
  })

  test('tells a withdrawal from a rule of the owner', async () => {
    const options = optionsFor(await open({ serving: () => edges.slice(0, 4) }))
    const none = {
      hasWrongClock: false,
      hasFullDisk: false,
      deniedSites: [],
      incompleteSites: [],
      deniedRoots: [],
    }
    for (const [withdrawal, reason] of [
      [{ ...none, deniedSites: ['site'] }, 'refused by its operator'],
      [{ ...none, incompleteSites: ['site'] }, 'cannot serve all of the site'],
      [{ ...none, deniedSites: ['other'] }, 'not admitted by the owner'],
    ] as const) {
      const { candidates } = explainAnswer(
        { ...options, withdrawals: { of: () => withdrawal } },
        'site',
        '198.51.100.7',
      )
      assert.equal(candidates[3]!.reason, reason)
    }
  })

  test('refuses what is not a site or an address', async () => {
    const options = optionsFor(await open())
    for (const [name, address, text] of [
      ['site', 'x', /"x" is not an IP address/],
      ['nosite', '192.0.2.1', /there is no site nosite.inxt/],
      ['example.org', '192.0.2.1', /does not serve example.org/],
    ] as const)
      assert.throws(
        () => explainAnswer(options, name, address),
        error => isFault(error, 'input/invalid') && text.test(error.message),
      )
    assert.throws(
      () => explainAnswer(options, 'site', '192.0.2.1', 'UK'),
      /"UK" is not the code of a country/,
    )
  })
})
