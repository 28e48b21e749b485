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

const origin = 'https://o.example'

/** Three edges, of which `rttsMs` are the round trips to the origin. All are `betweenMs` apart. */
function threeEdges(rttsMs: readonly (number | undefined)[], betweenMs = 100) {
  const network = new TestNetwork()
  const exchange = new TestExchange()
  const measured: number[] = []
  const brokenRoutes = new Map<string, string>()
  const start = (number: number) => {
    const host = network.start(number)
    const channel = { routes: { broken: () => brokenRoutes } }
    const peers = { ...host.peers, rttMs: () => betweenMs, nearest: (edges: unknown) => edges, channel }
    return new ShieldChoice(Object.assign(Object.create(host), { peers }), exchange.of(host), async () => {
      measured.push(number)
      return rttsMs[number - 1]
    })
  }
  const choices = [1, 2, 3].map(start)
  const each = (ask: (choice: ShieldChoice) => Promise<{ address: string } | undefined>) =>
    Promise.all(choices.map(async choice => (await ask(choice))?.address))
  const relays = () => each(choice => choice.relayFor('shop', origin))
  const shields = (wanted: string | true = true) => each(choice => choice.of('shop', origin, wanted))
  /** Lets every edge learn and compare again. */
  const settle = async (ms = 31_000) => {
    await network.pass(ms, ms)
    await shields()
    await network.pass(200)
  }
  return { network, exchange, choices, start, relays, shields, settle, measured, brokenRoutes }
}

const [first, second, third] = ['192.0.2.1', '192.0.2.2', '192.0.2.3']

test('an edge relays only if the shield is near the origin, and on the way there', async () => {
  const cases: [number[], number, (string | undefined)[]][] = [
    [[1, 100, 95], 100, [undefined, '192.0.2.1', '192.0.2.1']],
    [[1, 100, 60], 100, [undefined, '192.0.2.1', undefined]],
    [[1, 2, 12], 2, [undefined, undefined, undefined]],
    [[80, 100, 110], 20, [undefined, undefined, undefined]],
  ]
  for (const [rttsMs, betweenMs, expected] of cases) {
    const { network, relays, measured } = threeEdges(rttsMs, betweenMs)
    await relays()
    for (const ms of [200, 40_000, 200]) {
      await network.pass(ms, ms)
      assert.deepEqual(await relays(), expected)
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

test('the first check leaves a shield that has lost the origin, which gives up its role until it is back', async () => {
  const rttsMs: (number | undefined)[] = [1, 100, 160]
  const { choices, relays, shields, settle } = threeEdges(rttsMs)
  await settle()
  await settle(6000)
  rttsMs[0] = undefined
  assert.equal(await choices[2]!.check('shop', origin, true), 'broken')
  assert.deepEqual([(await shields())[2], (await relays())[2]], [undefined, undefined])
  assert.equal(await choices[0]!.check('shop', origin, true), 'only')
  await settle()
  assert.deepEqual(await shields(), [second, second, second])
  rttsMs[2] = 120
  await settle(700_000)
  assert.deepEqual(await shields(), [second, second, undefined], 'the third edge avoids a long detour')
  rttsMs[2] = 160
  await settle(700_000)
  assert.deepEqual(await relays(), [second, undefined, undefined])
  rttsMs[0] = 1
  for (let round = 0; round < 2; round++) await settle()
  assert.deepEqual(await relays(), [undefined, first, first])
})

test('a slow origin changes nothing, and gets one handshake for a check', async () => {
  const { choices, relays, shields, settle, measured } = threeEdges([1, 100, 160])
  await settle()
  await settle(6000)
  measured.length = 0
  const ways = await Promise.all([...choices, ...choices].map(choice => choice.check('shop', origin, true)))
  assert.deepEqual([ways.slice(0, 3), measured], [[undefined, 'quicker', 'quicker'], [1]])
  assert.deepEqual(
    [await shields(), await relays()],
    [
      [first, first, first],
      [undefined, first, first],
    ],
  )
})

test('an origin that is down for all keeps its shield', async () => {
  const rttsMs: (number | undefined)[] = [1, 100, 160]
  const { choices, shields, settle } = threeEdges(rttsMs)
  await settle()
  rttsMs.fill(undefined)
  for (const ms of [6000, 31_000, 700_000]) {
    await settle(ms)
    for (const choice of choices) await choice.check('shop', origin, true)
    assert.deepEqual(await shields(), [first, first, first])
  }
})

test('the other edges are asked for copies only if none is the shield', async () => {
  const spares = (rttMs?: number) => threeEdges([rttMs]).choices[1]!.sparesOf('shop', origin, true)
  assert.deepEqual([(await spares()).toSorted(), await spares(1)], [[first, third], []])
})

test('an edge that the origin refuses relays even its first request, and stops once it is admitted', async () => {
  const rttsMs = [1, 2, undefined]
  const { relays, settle } = threeEdges(rttsMs, 2)
  assert.deepEqual(await relays(), [undefined, undefined, first])
  rttsMs[2] = 2
  await settle()
  assert.deepEqual(await relays(), [undefined, undefined, undefined])
})

test('a broken route to the shield is avoided, unless the edge has no other way', async () => {
  const { relays, shields, settle, brokenRoutes } = threeEdges([1, 100, undefined])
  await settle()
  brokenRoutes.set(TestNetwork.peerOf(1), 'relay')
  assert.deepEqual([(await shields()).slice(1), (await relays()).slice(1)], Array(2).fill([undefined, first]))
  brokenRoutes.clear()
  assert.deepEqual(await relays(), [undefined, first, first])
})

test('a named shield that does not answer is left, and tried again later', async () => {
  const { network, exchange, choices, shields } = threeEdges([1, 100, 160])
  exchange.cutOff.add(TestNetwork.peerOf(1))
  assert.equal(await choices[2]!.check('shop', origin, first), 'broken')
  exchange.cutOff.clear()
  for (const [ms, expected] of [
    [2000, undefined],
    [4000, undefined],
    [200, first],
  ] as const) {
    await network.pass(ms, ms)
    assert.equal((await shields(first))[2], expected)
  }
})

test('a quiet edge does not leave the shield for an old measurement of an origin that is down', async () => {
  const rttsMs: (number | undefined)[] = [1, 2, 2]
  const { choices, shields, settle } = threeEdges(rttsMs, 2)
  await settle()
  await settle(2000)
  rttsMs.fill(undefined)
  // The chooser has just chosen, so only the shield measures again.
  await choices[0]!.check('shop', origin, true)
  await settle()
  assert.deepEqual(await shields(), [first, first, first])
})
