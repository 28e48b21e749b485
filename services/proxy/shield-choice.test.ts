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

/** Three edges, of which `rttsMs` are the round trips to the origin. All are `betweenMs` apart. */
function threeEdges(rttsMs: readonly number[], betweenMs = 100) {
  const network = new TestNetwork()
  const exchange = new TestExchange()
  const measured: number[] = []
  const start = (number: number) => {
    const host = network.start(number)
    const peers = { ...host.peers, rttMs: () => betweenMs }
    return new ShieldChoice(Object.assign(Object.create(host), { peers }), exchange.of(host), async () => {
      measured.push(number)
      return rttsMs[number - 1]
    })
  }
  const choices = [1, 2, 3].map(start)
  const relays = () => choices.map(choice => choice.relayFor('shop', 'https://o.example')?.address)
  return { network, choices, start, relays, measured }
}

test('an edge relays only if the shield is near the origin, and on the way there', async () => {
  const cases: [number[], number, (string | undefined)[]][] = [
    [[1, 100, 95], 100, [undefined, '192.0.2.1', '192.0.2.1']],
    [[1, 100, 60], 100, [undefined, '192.0.2.1', undefined]],
    [[1, 2, 12], 2, [undefined, undefined, undefined]],
    [[80, 100, 110], 20, [undefined, undefined, undefined]],
  ]
  for (const [rttsMs, betweenMs, expected] of cases) {
    const { network, relays, measured } = threeEdges(rttsMs, betweenMs)
    assert.deepEqual(relays(), [undefined, undefined, undefined])
    for (const ms of [200, 40_000, 200]) {
      await network.pass(ms, ms)
      assert.deepEqual(relays(), expected)
    }
    assert.deepEqual(measured.toSorted(), [1, 2, 3])
  }
})

test('the shield returns to the nearest edge, whichever edge chooses', async () => {
  for (const nearest of [1, 2, 3]) {
    const { network, choices, start } = threeEdges([1, 2, 3].map(number => (number === nearest ? 1 : 100)))
    const shield = async () => (await choices[nearest % 3]!.of('shop', 'https://o.example', true))?.address
    assert.equal(await shield(), `192.0.2.${nearest}`)
    await network.pass(200)
    await network.stop(nearest)
    assert.notEqual(await shield(), `192.0.2.${nearest}`)
    start(nearest)
    for (let round = 0; round < 2; round++) {
      await network.pass(31_000, 31_000)
      await shield()
      await network.pass(200)
    }
    assert.equal(await shield(), `192.0.2.${nearest}`)
  }
})
