import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { devnetMembership } from '../devnet-tuning.ts'
import { errorsOf, type Scenario } from '../scenario.ts'
import { scenarios } from '../scenarios.ts'
import { Swarm } from '../swarm.ts'
import { devnet } from './devnet.ts'

describe('scenarios keep their bounds', () => {
  for (const scenario of scenarios)
    test(`${scenario.name}: ${scenario.description}`, () => {
      assert.deepEqual(errorsOf(scenario, 1, { sizeMax: 60 }).errors, [])
    })

  test('five devnet members remove a crashed one and add it again within 5 s, for each of 40 seeds', () => {
    for (let seed = 1; seed <= 40; seed++) assert.deepEqual(errorsOf(devnet, seed).errors, [])
  })
})

describe('the simulator', () => {
  test('gives the same transcript for the same seed and another for another seed', () => {
    assert.equal(devnet.simulate(7).hash, devnet.simulate(7).hash)
    assert.notEqual(devnet.simulate(7).hash, devnet.simulate(8).hash)
  })

  test('handles every kind of fault at once, and all members agree afterwards', () => {
    for (let seed = 1; seed <= 5; seed++) {
      const weather = { latencyMs: 5, jitterMs: 20, lossShare: 0.2, duplicateShare: 0.2 }
      const swarm = new Swarm({ seed, size: 10, tuning: devnetMembership, weather })
      for (const peer of swarm.peers) swarm.start(peer.index)
      swarm.run(5000)
      swarm.crash(3)
      swarm.freeze(4, 3000)
      swarm.run(5000)
      swarm.start(3)
      swarm.leave(5)
      swarm.run(5000)
      swarm.network.weather = { ...weather, lossShare: 0, duplicateShare: 0 }
      assert.ok(swarm.runUntil(() => swarm.agrees(), 30_000) < 30_000)
    }
  })

  test('names the command that repeats a run with a figure out of bounds or a failed check', () => {
    const outOfBounds: Scenario = {
      name: 'x',
      description: '',
      simulate: () => ({ figures: [{ name: 'f', value: Number.NaN, min: 0, max: 1 }], hash: '' }),
    }
    const broken: Scenario = {
      name: 'y',
      description: '',
      simulate() {
        throw new Error('broken')
      },
    }
    assert.match(errorsOf(outOfBounds, 3).errors[0]!, /npm run sim -- swim --scenario x --seed 3$/)
    assert.match(errorsOf(broken, 4).errors[0]!, /broken; replay: .* --scenario y --seed 4$/)
  })
})
