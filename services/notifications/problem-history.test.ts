import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { dayMs } from '../../base/time-units.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import type { TargetHealth } from '../health/api/health.ts'
import { Problems } from '../health/problems.ts'
import { Targets } from '../health/targets.ts'
import type { Host, Peers } from '../host.ts'
import type { PastProblem } from '../monitoring/api.ts'
import type { Statements } from '../statement-table.ts'
import { ann, bob, eve, TestNetwork } from '../testing-host.ts'
import { openProblemHistory } from './problem-history.ts'

const admin = `0x${'1'.repeat(40)}`
const addressOf = (number: number): string => `192.0.2.${number}`
const minuteMs = 60_000

/** `admin` administers it. Ann has the site `shop`, Bob has `blog`, and Eve is a stranger. */
async function startNetwork(count: number) {
  const network = Object.assign(new TestNetwork(), { trustsEdges: true })
  network.owners.set('shop', ann).set('blog', bob)
  const roster = {
    member: (account: string) => (account === admin ? { role: 'administrator', sites: 'all' } : undefined),
    key: () => undefined,
    devices: new Map(),
  }
  const team = { rosterOf: () => roster, labels: () => [...network.owners.keys()] } as unknown as Team
  const world = { network, targets: [] as TargetHealth[], departed: [] as string[], start, kill }
  async function start(
    number: number,
    crashedAt?: number,
    peers: Partial<Peers> = {},
    isHeard = (_: { address: string }) => true,
    hearsNobody = () => false,
  ) {
    const base = network.start(number, {
      settings: { 'edge.address': addressOf(number) },
      peers: { departed: () => world.departed, ...peers },
    })
    const state = { isKilled: false, rows: undefined as unknown as Statements<PastProblem> }
    const host: Host = {
      ...base,
      peers: {
        ...base.peers,
        live: () => base.peers.live().filter(isHeard),
        members: () => base.peers.members().filter(isHeard),
      },
      team: () => team,
      // A killed process writes nothing more.
      isClockRight: () => !state.isKilled,
      statements: { open: async kind => (state.rows = (await base.statements.open(kind)) as never) },
    }
    const [history, problems, targets] = [
      await openProblemHistory(host, hearsNobody),
      new Problems(silentLog),
      new Targets(),
    ]
    targets.readFrom(() => world.targets)
    history.start(problems, targets, crashedAt)
    const edge = Object.assign(state, {
      problems,
      noteStop: history.noteStop,
      list: (reader = admin, of?: string) => history.list(reader, of),
    })
    edges.set(number, edge)
    return edge
  }
  async function kill(number: number): Promise<number> {
    edges.get(number)!.isKilled = true
    await network.stop(number)
    return network.clock.now()
  }
  const edges = new Map<number, { isKilled: boolean }>()
  const started = []
  for (let number = 1; number <= count; number++) started.push(await start(number))
  await network.pass(10_000, 1000)
  return Object.assign(world, { edges: started, pass: (ms: number) => network.pass(ms, 1000) })
}

const failing = (kind: TargetHealth['kind'], site: string): TargetHealth => ({
  ...{ id: `${kind} ${site}`, kind, site, name: 'http://app', target: 'http://app', check: '' },
  ...{ state: 'failing', reason: 'its port is closed', since: 0, changes: [], affectsVisitors: true },
})
const summaryOf = (rows: readonly PastProblem[]) => rows.map(({ what, state }) => `${state}: ${what}`)

function assertPeriod({ beganAt, lastAt }: PastProblem, from: number, ms: number): void {
  assert.ok(Math.abs(beganAt - from) <= 6000, `it began ${beganAt - from} ms late`)
  assert.ok(Math.abs(lastAt - from - ms) <= 6000, `it ended ${lastAt - from - ms} ms late`)
}

for (const downMs of [20_000, 100_000])
  test(`a death of ${downMs / 1000} s is one row at every edge, also after its witnesses are gone`, async () => {
    const { edges, pass, kill, start } = await startNetwork(3)
    const diedAt = await kill(3)
    await pass(downMs)
    assert.deepEqual(summaryOf(edges[0]!.list()), ['open: the edge 192.0.2.3 does not answer'])
    const third = await start(3, diedAt)
    await pass(20_000)
    const rows = third.list()
    assert.deepEqual(summaryOf(rows), ['ended: the edge 192.0.2.3 crashed or lost power'])
    assert.deepEqual(rows[0]!.seenBy, [1, 2, 3].map(addressOf))
    assertPeriod(rows[0]!, diedAt, downMs)
    for (const edge of edges.slice(0, 2)) assert.deepEqual(edge.list(), rows)
    const fourth = await start(4)
    await pass(10_000)
    for (const number of [1, 2, 3]) await kill(number)
    assert.deepEqual(fourth.list(), rows)
  })

/** Cuts each side in turn off from the other edges for 46 s. Returns the history afterwards. */
async function historyOfPartition(count: number, ...sides: (readonly number[])[]) {
  const { network, pass, start } = await startNetwork(0)
  let side: readonly number[] = []
  let cutAt = 0
  const edges = []
  for (let number = 1; number <= count; number++) {
    const isOnSameSide = (address: string) => side.map(addressOf).includes(address) === side.includes(number)
    const cutMs = (): number => network.clock.now() - cutAt
    // Gossip finds the silent edges one after another.
    const isHeard = ({ address }: { address: string }): boolean =>
      isOnSameSide(address) || (side.includes(number) && cutMs() < 4000 * Number(address.split('.')[3]))
    const others = Array.from({ length: count }, (_, i) => addressOf(i + 1)).toSpliced(number - 1, 1)
    const hearsNobody = (): boolean => !others.some(isOnSameSide) && cutMs() >= 5000
    edges.push(await start(number, undefined, {}, isHeard, hearsNobody))
  }
  await network.pass(10_000, 1000)
  for (const next of sides) {
    const { problems } = edges[next[0]! - 1]!
    side = next
    cutAt = network.clock.now()
    problems.set('changes', 'the sequencer does not answer')
    if (sides.length === 1) problems.set('disk', 'the disk is full')
    await pass(46_000)
    side = []
    await pass(10_000)
    for (const kind of ['changes', 'disk'] as const) problems.set(kind, undefined)
    await pass(30_000)
  }
  const rows = edges[0]!.list()
  for (const edge of edges) assert.deepEqual(summaryOf(edge.list()), summaryOf(rows))
  return rows.map(({ kind, edge = '' }) => `${kind} ${edge}`.trim()).sort()
}

test('edges that are cut off again and again blame no other edge', async () => {
  const history = await historyOfPartition(3, [1], [1], [3], [1], [1], [3], [1])
  assert.deepEqual(new Set(history), new Set(['edge 192.0.2.1', 'edge 192.0.2.3']))
})

test('what an edge saw while it heard nobody is part of its outage', async () => {
  assert.deepEqual(await historyOfPartition(4, [4]), ['disk 192.0.2.4', 'edge 192.0.2.4'])
  assert.deepEqual(await historyOfPartition(8, [8]), ['disk 192.0.2.8', 'edge 192.0.2.8'])
})

test('both accounts of a partition stay if neither side is alone against several', async () => {
  const outages = (count: number) => Array.from({ length: count }, (_, i) => `edge ${addressOf(i + 1)}`)
  assert.deepEqual(await historyOfPartition(2, [2]), ['changes', 'disk 192.0.2.2', ...outages(2)])
  assert.deepEqual(await historyOfPartition(4, [3, 4]), ['changes', 'disk 192.0.2.3', ...outages(4)])
})

test('an account outlives an edge that dies just after it has written it', async () => {
  const { network, edges, kill } = await startNetwork(3)
  edges[2]!.problems.set('disk', 'the disk is full')
  while (edges[2]!.list().length === 0) await network.pass(100, 100)
  await kill(3)
  for (const edge of edges.slice(0, 2))
    assert.partialDeepStrictEqual(edge.list(), [{ kind: 'disk', state: 'lost' }])
})

test('an only edge tells a planned stop from a crash, and does not invent the end of a problem', async () => {
  const { network, edges, pass, kill, start } = await startNetwork(1)
  edges[0]!.problems.set('disk', 'the disk is full')
  await pass(11 * minuteMs)
  await network.stop(1)
  const stoppedAt = network.clock.now()
  await pass(30 * minuteMs)
  await start(1)
  await pass(minuteMs)
  const diedAt = await kill(1)
  await pass(minuteMs)
  const [crash, stop, disk, ...others] = (await start(1, diedAt)).list()
  assert.deepEqual(summaryOf([crash!, stop!, ...others]), [
    'ended: the edge 192.0.2.1 crashed or lost power',
    'ended: the edge 192.0.2.1 was stopped',
  ])
  assertPeriod(crash!, diedAt, minuteMs)
  assertPeriod(stop!, stoppedAt, 30 * minuteMs)
  assert.deepEqual([disk!.state, Math.floor((disk!.lastAt - disk!.beganAt) / minuteMs)], ['lost', 10])
})

test('an edge that is killed while it leaves DNS still tells of its outage', async () => {
  const { network, edges, pass, kill, start } = await startNetwork(1)
  const leftAt = network.clock.now()
  edges[0]!.noteStop()
  await pass(minuteMs)
  await kill(1)
  await pass(10 * minuteMs)
  const rows = (await start(1)).list()
  assert.deepEqual(summaryOf(rows), ['ended: the edge 192.0.2.1 was stopped'])
  assertPeriod(rows[0]!, leftAt, 11 * minuteMs)
})

test('other edges name a planned stop and an unfit edge, but neither a new edge nor a moment of silence', async () => {
  const world = await startNetwork(2)
  const { network, pass, start } = world
  const unfit = new Set([TestNetwork.peerOf(1)])
  const all = network.start(9).peers.members
  const third = await start(3, undefined, { live: () => all().filter(({ peer }) => !unfit.has(peer)) })
  await pass(minuteMs)
  unfit.clear()
  await pass(10_000)
  unfit.add(TestNetwork.peerOf(1))
  await pass(4000)
  unfit.clear()
  await pass(20_000)
  assert.deepEqual(third.list(), [])
  unfit.add(TestNetwork.peerOf(1))
  await pass(20_000)
  world.departed.push(TestNetwork.peerOf(2))
  await network.stop(2)
  await pass(20_000)
  assert.deepEqual(summaryOf(third.list()), [
    'open: the edge 192.0.2.2 was stopped',
    'open: the edge 192.0.2.1 runs, but is not fit to serve',
  ])
})

test('a route and an origin are one row each, and members see only what concerns their sites', async () => {
  const world = await startNetwork(3)
  const { edges, pass } = world
  const route = { subject: '192.0.2.1-192.0.2.2', cause: 'the route is broken' }
  for (const { problems } of edges.slice(0, 2)) problems.setAll('route', [route])
  edges[0]!.problems.set('disk', 'the disk of /srv/secret is full')
  edges[0]!.problems.setAll('credential', [{ subject: 'shop', cause: 'a key expires' }])
  for (const { problems } of edges)
    problems.siteFailures = ['shop', 'blog'].map(site => ({ site, reason: 'it fails', isLasting: false }))
  world.targets.push(failing('origin', 'shop'))
  await pass(30_000)
  const kindsFor = (reader: string, subject?: string) =>
    edges[2]!
      .list(reader, subject)
      .map(({ kind, seenBy }) => `${kind} ${seenBy.length}`)
      .sort()
  assert.deepEqual(kindsFor(admin), ['credential 1', 'disk 1', 'errors 3', 'origin 3', 'route 2'])
  assert.deepEqual(kindsFor(admin, 'shop'), ['disk 1', 'origin 3', 'route 2'])
  assert.deepEqual(kindsFor(ann), ['disk 1', 'origin 3', 'route 2'])
  assert.deepEqual(kindsFor(bob), ['disk 1', 'errors 3', 'route 2'])
  assert.deepEqual([kindsFor(bob, 'shop'), kindsFor(eve)], [['disk 1', 'route 2'], []])
  assert.doesNotMatch(JSON.stringify(edges[2]!.list(bob)), /shop|secret/)
  assert.equal(
    edges[2]!.list().find(({ kind }) => kind === 'origin')!.what,
    'the origin http://app of shop is failing: its port is closed. Visitors are affected',
  )
})

test('an origin gets a new row when its failure reaches the visitors', async () => {
  const world = await startNetwork(1)
  const outage = failing('origin', 'shop')
  const harmless = { ...outage, affectsVisitors: false }
  const atOneEdge = { state: 'healthy', failingEdge: 'E', reason: 'it fails only at E' } as const
  for (const target of [{ ...harmless, ...atOneEdge }, harmless, outage]) {
    world.targets = [target]
    await world.pass(minuteMs)
  }
  assert.deepEqual(summaryOf(world.edges[0]!.list()), [
    'open: the origin http://app of shop is failing: its port is closed. Visitors are affected',
    'ended: the origin http://app of shop is failing: its port is closed. Another server answers in its place',
    'ended: the origin http://app of shop fails only at E',
  ])
})

test('a lasting problem does not hide a later one of its kind', async () => {
  const { edges, pass } = await startNetwork(1)
  const { problems, list } = edges[0]!
  const expired = (subject: string) => ({ subject, cause: `${subject} has expired` })
  for (const hosts of [['abandoned.example'], ['abandoned.example', 'shop.example'], ['abandoned.example']]) {
    problems.setAll('certificate', hosts.map(expired))
    await pass(minuteMs)
  }
  assert.partialDeepStrictEqual(
    list().find(({ what }) => what.includes('shop.example')),
    { state: 'ended' },
  )
})

test('a flapping problem takes three rows', async () => {
  const world = await startNetwork(2)
  for (let i = 0; i < 40; i++) {
    world.targets = [failing('origin', 'shop')]
    await world.pass(15_000)
    world.targets = []
    await world.pass(15_000)
  }
  assert.deepEqual(
    world.edges[0]!.list().map(({ times }) => times),
    [38, 1, 1],
  )
})

test('a frequent problem displaces only its own rows, and none is taken after 90 days', async () => {
  const { network, edges } = await startNetwork(1)
  const { rows, list } = edges[0]!
  const add = (key: string, at: number) =>
    rows.add('origin', {
      ...{ key, kind: 'origin', what: key, seenBy: [addressOf(2)] },
      ...{ beganAt: at, lastAt: at, state: 'ended', times: 1 },
    })
  const now = network.clock.now()
  add('rare', now)
  for (let i = 1; i <= 2050; i++) add('frequent', now + i * minuteMs)
  assert.deepEqual(
    [list().length, list()[0]!.beganAt, list().at(-1)!.key],
    [2000, now + 2050 * minuteMs, 'rare'],
  )
  await network.stop(1)
  await network.clock.pass(90 * dayMs + minuteMs, dayMs)
  assert.deepEqual([add('old', now), add('recent', now + 2 * dayMs)], ['old', 'new'])
})
