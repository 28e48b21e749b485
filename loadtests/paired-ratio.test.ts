import assert from 'node:assert/strict'
import { test } from 'node:test'
import { integerBelow, seededRandom } from '../base/random.ts'
import { pairedRatio } from './paired-ratio.ts'

const random = seededRandom(1)
/** Measurements differ by up to 40 %. */
const noisy = (cost: number) => async () => cost * (1000 + integerBelow(random, 400))

for (const truth of [1, 1.2])
  test(`the interval contains a true ratio of ${truth} in over 90 % of all runs`, async () => {
    let hits = 0
    for (let i = 0; i < 500; i++) {
      const { ratio, low, high, isPrecise } = await pairedRatio(noisy(truth), noisy(1), 100)
      assert.ok(isPrecise && high <= 1.05 * ratio)
      if (low <= truth && truth <= high) hits++
    }
    assert.ok(hits > 450, `${hits} of 500`)
  })

test('a machine that slows down favours neither build', async () => {
  let cost = 1
  const measure = async () => (cost *= 1.03)
  assert.equal((await pairedRatio(measure, measure, 100)).ratio.toFixed(3), '1.000')
})

test('a speed that changes between rounds cancels out if both are measured at once', async () => {
  let slowness = 1
  const costing = (cost: number) => async () => {
    queueMicrotask(() => (slowness = 1 + integerBelow(random, 9)))
    return cost * slowness
  }
  const { ratio, rounds } = await pairedRatio(costing(1.2), costing(1), 100, 'at-once')
  assert.deepEqual([ratio.toFixed(3), rounds], ['1.200', 10])
})

test('a ratio that is still uncertain after the last round is marked', async () => {
  const { rounds, isPrecise } = await pairedRatio(async () => 1 + integerBelow(random, 9), noisy(1), 12)
  assert.deepEqual({ rounds, isPrecise }, { rounds: 12, isPrecise: false })
})
