import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OwnFailures } from '../overlay/health/own-failures.ts'
import { wideTuning } from '../overlay/membership/membership-options.ts'
import { Swarm } from './swarm.ts'

/** Members on several continents, each with the count of its failures. */
function open(seed: number, size: number, lossShare = 0) {
  const weather = { latencyMs: 90, jitterMs: 3, lossShare: 0, duplicateShare: 0 }
  const swarm = new Swarm({ seed, size, tuning: wideTuning, weather, isLight: true })
  swarm.assemble()
  swarm.network.weather = { ...weather, lossShare }
  const failures = swarm.peers.map(() => new OwnFailures(1000, undefined, swarm.now))
  const silent: string[] = []
  swarm.onEvent = ({ peer, event: { kind } }) => {
    if (kind === 'refuted') failures[peer.index]!.refuted(swarm.now)
    if (kind === 'placed' || kind === 'sampled') failures[peer.index]!.heard(swarm.now)
    if (kind === 'silent') silent.push(peer.id)
  }
  swarm.run(20_000 + 137 * seed)
  return { swarm, silent, counts: () => failures.map(one => one.count(swarm.now)) }
}

const seeds = Array.from({ length: 40 }, (_, i) => i + 1)

for (const size of [2, 3, 4, 8])
  test(`among ${size} members, all find a dead one silent, usually within 3 s`, t => {
    const times = seeds.map(seed => {
      const { swarm, silent } = open(seed, size)
      assert.deepEqual(silent, [])
      swarm.crash(1)
      const isSilent = () => swarm.running().every(({ machine }) => machine.isSilent(swarm.peers[1]!.id))
      return swarm.runUntil(isSilent, 10_000)
    })
    times.sort((a, b) => a - b)
    t.diagnostic(`median ${times[20]}, worst ${times[39]}, late ${times.filter(ms => ms > 3000).length}`)
    assert.ok(times.filter(ms => ms > 3000).length <= seeds.length / 5, times.join())
  })

test('the suspicions of one member silence nobody, and count as no failure', () => {
  const { swarm, silent, counts } = open(1, 4)
  const [liar, , victim] = swarm.peers.map(({ machine }) => machine)
  let suspicions = 0
  for (let i = 0; i < 100; i++) {
    const lie = i % 2 ? ({ status: 'dead' } as const) : ({ status: 'suspect', accusers: [1, 2, 3] } as const)
    const updates = [{ ...victim!.self(), ...lie }]
    const frame = { kind: 'ping', sequence: i, coordinate: new Uint8Array(), accusations: [] } as const
    const message = { ...frame, sender: liar!.self(), stamp: Math.floor(swarm.now) + 1, updates }
    swarm.inject(1, message, swarm.peers[0]!.host)
    if (swarm.peers[1]!.machine.live().some(({ status }) => status === 'suspect')) suspicions++
    swarm.run(700)
  }
  assert.ok(suspicions > 50, `${suspicions} lies were heard`)
  assert.deepEqual([silent, counts()], [[], [0, 0, 0, 0]])
})

for (const helperRttMs of [90, 230, 260, 310])
  test(`a broken route silences nobody, with ${helperRttMs} ms from the helper`, () => {
    const { swarm, silent, counts } = open(1, 3)
    swarm.network.weather.rttMs = (from, to) => (from + to === 3 ? helperRttMs : 90)
    swarm.network.cut((from, to) => from + to === 1)
    swarm.run(300_000)
    assert.deepEqual([silent, counts()], [[], [0, 0, 0]])
  })

for (const size of [3, 4, 8])
  test(`among ${size} members, only the flapping one counts failures`, () => {
    for (const seed of seeds.slice(0, 10)) {
      const { swarm, counts } = open(seed, size)
      for (let i = 0; i < 3; i++) {
        const heal = swarm.network.cut((from, to) => from === 1 || to === 1)
        swarm.run(15_000)
        heal()
        swarm.run(10_000)
      }
      const expected = swarm.peers.map(({ index }) => (index === 1 ? 3 : 0))
      assert.deepEqual(counts(), expected, `seed ${seed}`)
    }
  })

test('a loss of 2 % counts as no failure', () => {
  for (const seed of seeds.slice(0, 5)) {
    const { swarm, counts } = open(seed, 3, 0.02)
    swarm.run(500_000)
    assert.deepEqual(counts(), [0, 0, 0])
  }
})

for (const size of [2, 3])
  test(`among ${size} members, one that has lost all others is back within 3 s of the repair`, () => {
    for (const seed of seeds.slice(0, 10)) {
      const { swarm } = open(seed, size)
      swarm.run(60_000)
      const heal = swarm.network.cut((from, to) => from === 1 || to === 1)
      const liveCount = () => swarm.peers[1]!.machine.live().length
      swarm.runUntil(() => liveCount() === 0, 60_000)
      heal()
      swarm.run(3000)
      assert.equal(liveCount(), size - 1, `seed ${seed}`)
    }
  })

for (const size of [3, 4, 8])
  test(`among ${size} members, a cut-off one knows of its failure 1.5 s after the repair`, () => {
    for (const seed of seeds.slice(0, 20)) {
      const { swarm, counts } = open(seed, size)
      const heal = swarm.network.cut((from, to) => from === 1 || to === 1)
      swarm.run(8000 + 1000 * seed)
      heal()
      swarm.run(1500)
      assert.equal(counts()[1], 1, `seed ${seed}`)
      const { machine } = swarm.peers[1]!
      assert.ok(!swarm.peers.some(({ id }) => machine.isSilent(id)), `seed ${seed}`)
    }
  })
