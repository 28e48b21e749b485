import assert from 'node:assert/strict'
import { test } from 'node:test'
import { timedOut } from '../../base/health-checks/check-http.ts'
import { type CheckResult, failing, healthy, notChecked } from '../../base/health-checks/check-results.ts'
import { TestNetwork } from '../testing-host.ts'
import { HealthChecks } from './health-checks.ts'
import { sharingProbes } from './server-target.ts'
import type { Target } from './target.ts'

type Probe = (name: string, edge: number) => CheckResult | Promise<CheckResult>

/** Edges that check two servers of one host. */
async function setUp(numbers = [1, 2, 3, 4], more: Partial<Target> = {}) {
  const network = new TestNetwork()
  const world = { probe: (() => healthy) as Probe, logged: [] as string[], probed: 0, streams: 0 }
  const edges = new Map<number, HealthChecks>()
  const start = async (number: number): Promise<void> => {
    const host = network.start(number)
    Object.assign(host.log, { warn: (_: unknown, text: string) => world.logged.push(`${number} ${text}`) })
    const { connect } = host.peers.channel
    host.peers.channel.connect = (...given) => {
      world.streams++
      return connect(...given)
    }
    const targets = ['a', 'b'].map(
      (name): Target => ({
        key: name,
        about: { kind: 'record', name: 'app', target: name, check: 'tcp:80' },
        group: 'app',
        pace: { intervalS: 1 },
        async probe() {
          world.probed++
          return world.probe(name, number)
        },
        ...more,
      }),
    )
    const checks = await HealthChecks.open(host)
    checks.add(() => targets)
    edges.set(number, checks)
  }
  for (const number of numbers) await start(number)
  const states = (): string[] => [...new Set([...edges.values()].map(checks => checks.healthOf('a')!.state))]
  return { network, world, edges, start, states, pass: (ms: number) => network.pass(ms, 50) }
}

test('all edges agree on a failure and its end, and log it once', async () => {
  const { world, edges, states, pass } = await setUp()
  assert.ok(edges.get(1)!.list()[0]!.isPending)
  await pass(3000)
  assert.deepEqual(states(), ['healthy'])
  world.probe = name => (name === 'a' ? failing('closed\n') : healthy)
  await pass(10_000)
  assert.deepEqual(states(), ['failing'])
  assert.equal(world.logged.length, 4)
  const first = () => edges.get(4)!.list()[0]!
  assert.deepEqual([first().target, first().reason, first().affectsVisitors], ['a', 'closed\\n', false])
  world.probe = () => failing('closed')
  await pass(4000)
  assert.ok(first().affectsVisitors)
  world.probe = () => healthy
  await pass(4000)
  assert.deepEqual(
    first().changes.map(({ state }) => state),
    ['healthy', 'failing', 'healthy'],
  )
})

test('three edges check each target, and say nothing while nothing changes', async () => {
  const { world, pass } = await setUp()
  await pass(5000)
  Object.assign(world, { probed: 0, streams: 0 })
  await pass(10_000)
  assert.ok(world.probed >= 54 && world.probed <= 60, `${world.probed} checks`)
  assert.equal(world.streams, 0)
})

test('one observer only casts doubt, and a check that may not run is not checked', async () => {
  const { world, edges, states, pass } = await setUp([1, 2, 3])
  world.probe = (name, edge) =>
    name === 'b' ? notChecked('private') : edge === 2 ? failing('closed') : healthy
  await pass(5000)
  const checks = edges.get(1)!
  assert.deepEqual([states(), checks.standingOf('a')], [['healthy'], 'doubted'])
  assert.equal(checks.healthOf('a')!.reason, 'it fails only at the edge 192.0.2.2, where closed')
  assert.deepEqual(checks.failingOnlyAt('192.0.2.2'), [checks.healthOf('a')])
  assert.deepEqual(checks.failingOnlyAt('192.0.2.1'), [])
  assert.deepEqual([checks.healthOf('b')!.state, checks.healthOf('b')!.reason], ['not-checked', 'private'])
})

test('no restart makes a failing target look healthy', async () => {
  const { network, world, edges, start, states, pass } = await setUp([1, 2])
  world.probe = () => failing('closed')
  await pass(5000)
  const { since } = edges.get(1)!.healthOf('a')!
  for (const restarted of [[1], [1, 2]]) {
    for (const number of restarted) await network.stop(number)
    for (const number of restarted) await start(number)
    for (let i = 0; i < 100; i++) {
      assert.deepEqual([states(), edges.get(1)!.standingOf('a')], [['failing'], 'failing'])
      await pass(50)
    }
  }
  assert.equal(edges.get(1)!.healthOf('a')!.since, since)
  world.probe = () => healthy
  await pass(4000)
  assert.deepEqual(states(), ['healthy'])
})

test('a timeout counts only if the edge itself was not blocked', async () => {
  const { network, world, states, pass } = await setUp([1])
  await pass(2000)
  world.probe = () => new Promise(resolve => network.clock.after(1000, () => resolve(timedOut(1))))
  await network.pass(30_000, 1500)
  assert.deepEqual(states(), ['healthy'])
  await pass(6000)
  assert.deepEqual(states(), ['failing'])
})

test('one healthy instance of a replicated target is enough', async () => {
  const { world, states, pass } = await setUp([1, 2, 3], { isReplicated: true })
  world.probe = (_, edge) => (edge === 3 ? healthy : failing('no room'))
  await pass(5000)
  assert.deepEqual(states(), ['healthy'])
  world.probe = (_, edge) => (edge === 1 ? notChecked('standby') : failing('it has exited'))
  await pass(5000)
  assert.deepEqual(states(), ['failing'])
})

test('a target that was removed while an edge was down does not stay failing there', async () => {
  const { network, world, pass } = await setUp([1])
  world.probe = () => failing('closed')
  await pass(5000)
  await network.stop(1)
  const checks = await HealthChecks.open(network.start(1))
  const states = () => checks.list().map(({ state, isPending }) => (isPending ? 'pending' : state))
  assert.deepEqual(states(), ['failing', 'failing'])
  await pass(12_000)
  assert.deepEqual(states(), ['pending', 'pending'])
  await network.pass(120_000, 1000)
  assert.deepEqual(states(), [])
})

test('a server that may not be checked stands in for a record, but not for an origin', async () => {
  const affected = []
  for (const kind of ['record', 'origin'] as const) {
    const { world, edges, pass } = await setUp([1], { about: { kind, name: 'app', target: '', check: '' } })
    world.probe = name => (name === 'a' ? failing('closed') : notChecked('private'))
    await pass(5000)
    affected.push(edges.get(1)!.healthOf('a')!.affectsVisitors)
  }
  assert.deepEqual(affected, [false, true])
})

test('a server that fails differently each time causes few messages', async () => {
  const { world, pass } = await setUp([1, 2])
  world.probe = () => failing(`it answered ${500 + world.probed}`)
  await pass(10_000)
  world.streams = 0
  await pass(60_000)
  assert.ok(world.streams <= 4, `${world.streams} messages`)
})

test('checks with TLS are rarer, and only so many run in a round', async () => {
  const { world, edges, pass } = await setUp([1], { pace: { intervalS: 1, tlsIntervalS: 5 } })
  const secure = { ...healthy, usedTls: true }
  let handshakes = 0
  world.probe = () => secure
  await pass(3000)
  world.probed = 0
  await pass(10_000)
  assert.equal(world.probed, 4)
  const many = Array.from(
    { length: 200 },
    (_, i): Target => ({
      key: `${i}`,
      about: { kind: 'record', name: 'many', target: `${i}`, check: 'https:443' },
      group: 'many',
      pace: { intervalS: 1 },
      async probe() {
        handshakes++
        return secure
      },
    }),
  )
  edges.get(1)!.add(() => many)
  await pass(3000)
  handshakes = 0
  await pass(5000)
  assert.ok(handshakes > 250 && handshakes <= 320, `${handshakes} handshakes`)
})

test('the names of one server share a check unless it asks for their host', async () => {
  const asked: string[] = []
  const probe = sharingProbes(async ({ host }, { protocol }) => {
    asked.push(`${protocol} ${host}`)
    return healthy
  })
  const ask = (protocol: 'tcp' | 'http', hosts: string[]) =>
    Promise.all(hosts.map(host => probe({ address: '192.0.2.1', port: 80, host }, { protocol })))
  await ask('tcp', ['a', 'b'])
  await ask('http', ['a', 'b'])
  await ask('tcp', ['b'])
  assert.deepEqual(asked, ['tcp a', 'http a', 'http b', 'tcp b'])
})
