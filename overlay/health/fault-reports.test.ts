import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { Fault } from '../../base/fault.ts'
import { FaultReports } from './fault-reports.ts'
import { type Faults, noFaults } from './verdicts.ts'

/** Edges `e10`, `e11`, … on a virtual clock. `sees` says what one edge gets from another. A closed port takes 4 s. */
function createNetwork(count: number) {
  const all = Array.from({ length: count }, (_, i) => `e${10 + i}`)
  let members = all
  const saved = new Map<string, ReturnType<FaultReports['save']>>()
  const draw = { seed: '0x01', entrants: new Set(members) } as never
  const timeouts = new Map<number, PromiseWithResolvers<void>>()
  const edges = new Map<string, FaultReports>()
  let now = 0
  const network = {
    sees: (_from: string, _to: string): Partial<Faults> => ({}),
    ownSites: new Map<string, string[]>(),
    probes: 0,
    reports: 0,
    edges,
    start,
    /** Lets an edge leave gossip, and go on serving. */
    leave(peer: string): void {
      members = members.filter(one => one !== peer)
    },
    /** Stops edges so that they keep their verdicts, and the others notice their absence. */
    stop(...peers: string[]): void {
      for (const peer of peers) saved.set(peer, edges.get(peer)!.save(edges.get(peer)!.verdicts()))
      for (const peer of peers) edges.delete(peer)
      members = members.filter(one => !peers.includes(one))
    },
    async pass(seconds: number): Promise<void> {
      for (let i = 0; i < seconds; i++) {
        timeouts.get((now += 1000))?.resolve()
        for (const edge of edges.values()) void edge.turn()
        await setImmediate()
      }
    },
    assertVerdicts(expected: Record<string, Partial<Faults>>): void {
      const wanted = new Map(Object.entries(expected).map(([peer, some]) => [peer, { ...noFaults, ...some }]))
      for (const edge of edges.values()) assert.deepEqual(edge.verdicts(), wanted)
    },
  }
  const probe = async (from: string, to: string): Promise<Faults> => {
    network.probes++
    const faults = { ...noFaults, ...network.sees(from, to) }
    if (!timeouts.has(now + 4000)) timeouts.set(now + 4000, Promise.withResolvers())
    if (faults.closed.length > 0) await timeouts.get(now + 4000)!.promise
    return faults
  }
  function start(self: string): void {
    if (!members.includes(self)) members = all.filter(one => one === self || members.includes(one))
    const reports = new FaultReports({
      self,
      restored: saved.get(self),
      members: () => members,
      isReady: peer => edges.has(peer),
      draw: () => draw,
      now: () => now,
      ownSites: () => network.ownSites.get(self) ?? [],
      proberOf: peer => ({
        ports: () => probe(self, peer).then(({ closed, failing }) => ({ closed, failing })),
        site: async label => ((await probe(self, peer)).sites.includes(label) ? 'failed' : 'passed'),
        speed: async () => ((await probe(self, peer)).isSlow ? 'failed' : 'passed'),
      }),
      async send(peer, report) {
        if (!edges.has(peer)) throw new Fault('net/unreachable', 'no such service')
        network.reports++
        edges.get(peer)!.receive(self, report)
      },
    })
    edges.set(self, reports)
  }
  for (const self of members) start(self)
  return network
}

const rows: [name: string, faults: Partial<Faults>, foundS: number, endedS: number][] = [
  ['a firewall that drops packets', { closed: ['HTTP', 'HTTPS'] }, 28, 15],
  ['a front with errors', { failing: ['HTTP'] }, 22, 10],
  ['a stale site', { sites: ['shop'] }, 15, 10],
  ['a slow link', { isSlow: true }, 55, 30],
]
for (const [name, faults, foundS, endedS] of rows)
  test(`all edges know of ${name} within ${foundS} s, and of its end within ${endedS} s`, async () => {
    for (const count of [3, 7, 20])
      for (let beginS = 10; beginS < (count === 3 ? 20 : 11); beginS++) {
        const network = createNetwork(count)
        await network.pass(beginS + (count === 3 ? 10 : 0))
        network.sees = (_, to) => (to === 'e11' ? faults : {})
        for (const edge of network.edges.values()) edge.siteChanged('shop')
        await network.pass(foundS)
        network.assertVerdicts({ e11: faults })
        network.sees = () => ({})
        await network.pass(endedS)
        network.assertVerdicts({})
      }
  })

test('three of seven edges cannot push one out, even if they are all of its observers', async () => {
  const network = createNetwork(7)
  const liars = ['e11', 'e12', 'e13']
  network.sees = from => (liars.includes(from) ? { closed: ['HTTP', 'HTTP'] } : {})
  for (let i = 0; i < 100; i++) {
    await network.pass(1)
    for (const honest of ['e10', 'e14', 'e15', 'e16'])
      assert.equal(network.edges.get(honest)!.verdicts().size, 0)
  }
  assert.ok(network.reports > 0)
})

test('an edge gives up a site without a jury, and its report ends if it restarts', async () => {
  const network = createNetwork(4)
  network.ownSites.set('e10', ['shop'])
  await network.pass(100)
  network.assertVerdicts({ e10: { sites: ['shop'] } })
  network.edges.delete('e10')
  await network.pass(90)
  network.assertVerdicts({})
})

test('a restarted edge gets the reports at once, and only once', async () => {
  // Among three edges, a majority needs the restarted edge's own probe.
  for (const [count, withinS] of [
    [3, 7],
    [5, 1],
  ] as const)
    for (let beginS = 40; beginS < 60; beginS += 3) {
      const network = createNetwork(count)
      network.sees = (_, to) => (to === 'e11' ? { closed: ['HTTPS'] } : {})
      await network.pass(beginS)
      network.edges.delete('e10')
      await network.pass(3)
      network.start('e10')
      await network.pass(withinS)
      network.assertVerdicts({ e11: { closed: ['HTTPS'] } })
      network.reports = 0
      await network.pass(20)
      assert.equal(network.reports, (count - 1) ** 2)
    }
})

const lastingFaults: Partial<Faults>[] = [{ failing: ['HTTP'] }, { closed: ['HTTPS'] }, { sites: ['shop'] }]

async function networkWith(count: number, faults: Partial<Faults>) {
  const network = createNetwork(count)
  network.sees = (_, to) => (to === 'e11' ? faults : {})
  for (const edge of network.edges.values()) edge.siteChanged('shop')
  await network.pass(200)
  return network
}

test('a verdict lasts through the restart of the faulty edge, of a juror, and of all', async () => {
  for (const faults of lastingFaults)
    for (const count of [3, 5])
      for (const restarted of [['e11'], ['e10'], ['e10', 'e11', 'e12']])
        for (const awayS of [0, 5, 600]) {
          const network = await networkWith(count, faults)
          network.stop(...restarted)
          await network.pass(awayS)
          for (const peer of restarted) network.start(peer)
          for (let i = 0; i < 100; i++) {
            await network.pass(1)
            network.assertVerdicts({ e11: faults })
          }
        }
})

test('and through a long wait between leaving DNS and stopping', async () => {
  for (const faults of lastingFaults)
    for (const count of [3, 5])
      for (const restarted of ['e11', 'e10']) {
        const network = await networkWith(count, faults)
        network.leave(restarted)
        await network.pass(200)
        network.assertVerdicts({ e11: faults })
        network.stop(restarted)
        network.start(restarted)
        await network.pass(1)
        network.assertVerdicts({ e11: faults })
      }
})

test('an edge that was repaired while it or a juror was stopped returns within seconds', async () => {
  for (const faults of lastingFaults)
    for (const stopped of ['e11', 'e10']) {
      const network = await networkWith(3, faults)
      network.stop(stopped)
      network.sees = () => ({})
      await network.pass(300)
      network.start(stopped)
      await network.pass(5)
      network.assertVerdicts({})
    }
})

test('the closed ports of a killed edge do not count after its return, and a site that it has left does', async () => {
  const network = await networkWith(3, { closed: ['DNS', 'HTTP', 'HTTPS'] })
  network.ownSites.set('e11', ['shop'])
  await network.pass(1)
  network.stop('e11')
  await network.pass(300)
  network.sees = () => ({})
  network.start('e11')
  assert.deepEqual(network.edges.get('e10')!.verdicts().get('e11'), { ...noFaults, sites: ['shop'] })
  await network.pass(1)
  network.assertVerdicts({ e11: { sites: ['shop'] } })
})

test('short outages are not reported, and the probes of an edge do not grow with the network', async () => {
  const network = createNetwork(30)
  await network.pass(120)
  assert.ok(network.probes / 30 <= 3 * 14, `${network.probes}`)
  for (let i = 0; i < 10; i++) {
    network.sees = () => ({ failing: ['HTTP'] })
    await network.pass(7)
    network.sees = () => ({})
    await network.pass(4)
  }
  assert.equal(network.reports, 0)
})
