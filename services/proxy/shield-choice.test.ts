import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestNetwork } from '../testing-host.ts'
import { nearestToOrigin } from './nearest-to-origin.ts'
import { ShieldChoice } from './shield-choice.ts'
import { TestExchange } from './testing-exchange.ts'

test('coordinates find the nearest of 400 edges with ten measurements', async () => {
  const places = new Map(
    Array.from({ length: 400 }, (_, i) => [`e${i}`, [10 * (i % 20), 10 * Math.floor(i / 20)]]),
  )
  const distance = ([x, y]: number[], [u, w]: number[]): number => Math.hypot(x! - u!, y! - w!)
  for (const [origin, nearest] of [
    [[52, 71], 'e145'],
    [[188, 3], 'e19'],
    [[101, 139], 'e290'],
  ] as [number[], string][]) {
    let measurements = 0
    const found = await nearestToOrigin([...places.keys()], {
      async measure(edge) {
        measurements++
        return distance(places.get(edge)!, origin)
      },
      rttBetweenMs: (from, to) => distance(places.get(from)!, places.get(to)!),
    })
    assert.deepEqual([found, measurements], [nearest, 10])
  }
})

test('all edges agree on a shield, keep it while it is about as near, and replace a dead one', async () => {
  const network = new TestNetwork()
  const exchange = new TestExchange()
  const rttsMs = [50, 10, 20, 80]
  const choices = rttsMs.map((_, i) => {
    const host = network.start(i + 1)
    return new ShieldChoice(host, exchange.of(host), async () => rttsMs[i])
  })
  const shields = async (wanted: string | true = true) => {
    const asking = choices.filter((_, i) => network.isAlive(TestNetwork.peerOf(i + 1)))
    const all = await Promise.all(asking.map(choice => choice.of('shop', 'https://o.example', wanted)))
    return [...new Set(all.map(edge => edge?.address))]
  }
  assert.deepEqual(await shields(), ['192.0.2.2'])
  assert.deepEqual(await shields('192.0.2.4'), ['192.0.2.4'])
  rttsMs[2] = 9
  for (const ms of [700_000, 40_000, 40_000]) {
    await network.pass(200)
    await network.pass(ms, ms)
    assert.deepEqual(await shields(), ['192.0.2.2'])
  }
  await network.pass(200)
  await network.stop(2)
  assert.deepEqual(await shields(), ['192.0.2.3'])
})
