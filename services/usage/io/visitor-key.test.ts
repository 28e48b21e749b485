import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestNetwork } from '../../testing-host.ts'
import { openVisitorKey } from './visitor-key.ts'

const dayMs = 86_400_000

test('edges hash a visitor alike, also after a restart, and differently the next day', async () => {
  const network = new TestNetwork()
  const start = (number: number) => openVisitorKey(network.start(number))
  const edges = [await start(1)]
  const first = edges[0]!('visitor')
  await network.pass(1000)
  for (let number = 2; number <= 8; number++) edges.push(await start(number))
  assert.notEqual(edges[1]!('visitor'), first)
  await network.pass(20_000)
  assert.deepEqual(new Set(edges.map(hash => hash('visitor'))), new Set([first]))
  for (let number = 1; number <= 8; number++) await network.stop(number)
  const restarted = await start(2)
  assert.equal(restarted('visitor'), first)
  await network.pass(dayMs, dayMs)
  assert.notEqual(restarted('visitor'), first)
  assert.equal((await start(3))('visitor'), restarted('visitor'), 'before they have talked')
})

test('an edge whose clock was ahead gets the key of the others again', async () => {
  const network = new TestNetwork()
  let aheadMs = 0
  const right = await openVisitorKey(network.start(1))
  await network.pass(1000)
  const host = Object.assign(network.start(2), { date: () => network.clock.now() + aheadMs })
  const wrong = await openVisitorKey(host)
  const expected = right('visitor')
  for (aheadMs of [0, 30 * dayMs, 0]) {
    await network.pass(5000)
    assert.deepEqual([right('visitor') === expected, wrong('visitor') === expected], [true, aheadMs === 0])
  }
})
