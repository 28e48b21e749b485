import assert from 'node:assert/strict'
import { test } from 'node:test'
import { witnessesMax } from '../../features/stores/service/leader/store-context.ts'
import { StoreWorld, space } from './store-world.ts'

const databases = `${space} databases`

/** Runs a story with several seeds, because elections are races. */
async function inWorlds(edges: number, latencyMs: number, story: (world: StoreWorld) => Promise<void>) {
  for (const seed of [1, 2, 3, 4, 5]) {
    const world = await StoreWorld.create(seed, edges)
    world.network.weather.latencyMs = latencyMs
    await world.run(story(world))
    assert.deepEqual(world.bugs, [])
  }
}

const put = async (world: StoreWorld, edge: number, text = 'kept', store = space): Promise<boolean> =>
  (await world.request(edge, { kind: 'put', key: 'key', value: Buffer.from(text) }, store)) !== undefined

async function get(world: StoreWorld, edge: number, store = space): Promise<string | undefined> {
  const result = await world.request(edge, { kind: 'get', key: 'key' }, store)
  return result?.found && Buffer.from(result.found.value).toString()
}

/** Writes through some edges for a while. Counts the failed writes, and how often the leader changed. */
async function keepWriting(world: StoreWorld, edges: readonly number[], forMs: number) {
  const counts = { failed: 0, moves: 0 }
  const endAt = world.clock.now() + forMs
  let last = world.leader
  const write = async (edge: number): Promise<void> => {
    while (world.clock.now() < endAt) {
      if (!(await put(world, edge))) counts.failed++
      if (world.leader >= 0 && world.leader !== last) [last, counts.moves] = [world.leader, counts.moves + 1]
      await world.clock.wait(100 * world.random.next())
    }
  }
  await Promise.all(edges.map(write))
  return counts
}

test('the edge that first uses a store leads it, and also the later stores of the site', async () => {
  for (const count of [2, 3, 12])
    await inWorlds(count, 80, async world => {
      assert.equal(await put(world, count - 1, 'kept', databases), true)
      await world.clock.wait(1000)
      assert.equal(await put(world, count - 2), true)
      // A home edge that is no witness is not asked at the creation, and gets the store afterwards.
      if (count > witnessesMax) await world.clock.wait(15_000)
      assert.deepEqual([world.leaderOf(databases), world.leader], [count - 1, count - 1])
    })
})

test('stores that distant edges create at the same moment end up at one edge', async () => {
  for (const count of [2, 3, 5])
    await inWorlds(count, 120, async world => {
      const writes = [put(world, 0), put(world, 1), put(world, count - 1, 'kept', databases)]
      assert.deepEqual(await Promise.all(writes), [true, true, true])
      await world.clock.wait(30_000)
      assert.notEqual(world.leader, -1)
      assert.equal(world.leaderOf(databases), world.leader)
    })
})

test('all stores move to the edge that the owner names, also to one without a copy, and no write fails', async () => {
  for (const count of [2, 3, 5, 12])
    await inWorlds(count, 80, async world => {
      await put(world, 0)
      await put(world, 0, 'kept', databases)
      await world.clock.wait(100_000)
      await get(world, 0)
      const writing = keepWriting(world, [0, 1, count - 1], 30_000)
      assert.equal(await world.nameHome(1, count - 1), true)
      assert.deepEqual(await writing, { failed: 0, moves: 1 })
      assert.deepEqual([world.leader, world.leaderOf(databases)], [count - 1, count - 1])
      assert.equal(world.members.length, Math.min(3, count))
      assert.equal(await get(world, 0, databases), 'kept')
    })
})

test('the lead returns home after a failure, also if the home edge was replaced as a member', async () => {
  for (const count of [3, 5])
    await inWorlds(count, 80, async world => {
      await put(world, 2)
      await world.clock.wait(2000)
      world.kill(2)
      assert.equal(await put(world, 0), true)
      await world.clock.wait(200_000)
      await get(world, 0)
      assert.equal(world.members.includes(2), count === 3)
      world.start(2)
      assert.deepEqual(await keepWriting(world, [0, 1], 30_000), { failed: 0, moves: 1 })
      assert.equal(world.leader, 2)
    })
})

test('an edge that was down when the owner named it gets the lead when it is back', () =>
  inWorlds(3, 15, async world => {
    await put(world, 0)
    world.kill(2)
    assert.equal(await world.nameHome(0, 2), true)
    await world.clock.wait(200_000)
    world.start(2)
    await world.clock.wait(20_000)
    assert.equal(world.leader, 2)
  }))

test('a choice that too few edges have stored is not confirmed', () =>
  inWorlds(3, 15, async world => {
    await put(world, 0)
    await world.clock.wait(1000)
    for (const number of [1, 2]) world.edges[number]!.isFull = true
    assert.equal(await world.nameHome(0, 1), false)
  }))

test('a home edge with a full disk does not get the lead, and one that keeps failing gets it ever more rarely', () =>
  inWorlds(3, 15, async world => {
    await put(world, 0)
    await world.clock.wait(1000)
    world.edges[0]!.isFull = true
    await world.clock.wait(5000)
    assert.deepEqual(await keepWriting(world, [1], 60_000), { failed: 0, moves: 0 })
    world.edges[0]!.isFull = false
    let returns = 0
    for (const endAt = world.clock.now() + 600_000; world.clock.now() < endAt;) {
      await Promise.all([put(world, 1), world.clock.wait(1000)])
      if (world.leader !== 0) continue
      returns++
      world.kill(0)
      await put(world, 1)
      world.start(0)
    }
    assert.ok(returns >= 2 && returns <= 10, `${returns} returns`)
  }))

test('a home edge that has left the network is replaced by one edge for all stores', () =>
  inWorlds(5, 15, async world => {
    for (const store of [space, databases]) await put(world, 4, 'kept', store)
    await world.clock.wait(1000)
    world.kill(4)
    world.edges[4]!.isRegistered = false
    await world.clock.wait(30_000)
    const { home, leaders } = await world.edges[0]!.stores!.findHome(space)
    assert.deepEqual(leaders, [home])
  }))

test('stores of release 0.8.0 stay where they are until the owner names an edge', () =>
  inWorlds(3, 15, async world => {
    for (const [edge, store] of [space, databases].entries()) {
      const hidden = world.edges.map(({ logs }) => logs.of(space).pointer)
      if (store === databases) for (const { logs } of world.edges) logs.of(space).setPointer(undefined)
      await put(world, edge, 'kept', store)
      await world.clock.wait(500)
      for (const [i, { logs }] of world.edges.entries()) {
        const { home: _, ...released } = logs.of(store).pointer!
        logs.of(space).setPointer(hidden[i])
        logs.of(store).setPointer(released)
      }
    }
    for (const number of world.edges.keys()) world.start(number)
    await world.clock.wait(40_000)
    assert.deepEqual([world.leader, world.leaderOf(databases)], [0, 1])
    await world.nameHome(0, 2)
    await world.clock.wait(20_000)
    assert.deepEqual([world.leader, world.leaderOf(databases)], [2, 2])
  }))

test('the stores of a site wake together in one round trip, without an election', async () => {
  for (const count of [2, 3, 5])
    for (const edge of [0, 1])
      await inWorlds(count, 100, async world => {
        const pageMs = async (): Promise<number> => {
          const startAt = world.clock.now()
          for (const store of [space, databases]) assert.equal(await get(world, edge, store), 'kept')
          return world.clock.now() - startAt
        }
        for (const store of [space, databases]) await put(world, 0, 'kept', store)
        await pageMs()
        const [busyMs, before] = [await pageMs(), world.edges[0]!.logs.of(space).state]
        await world.clock.wait(100_000)
        assert.equal(world.leader, -1)
        assert.equal(Math.round(((await pageMs()) - busyMs) / 200), 1)
        assert.deepEqual(world.edges[0]!.logs.of(space).state, before)
      })
})

test('the engines of a site start while its stores wake, unless the last visit did not use them', () =>
  inWorlds(3, 100, async world => {
    const firstPageMs = async (...stores: string[]): Promise<number> => {
      await world.clock.wait(100_000)
      const startAt = world.clock.now()
      for (const store of stores) assert.equal(await get(world, 0, store), 'kept')
      return Math.round((world.clock.now() - startAt) / 100) * 100
    }
    for (const store of [space, databases]) await put(world, 0, 'kept', store)
    world.startMs = 400
    assert.equal(await firstPageMs(space, databases), 400)
    assert.equal(await firstPageMs(space), 400)
    assert.equal(await firstPageMs(space, databases), 800)
  }))

test('a leader that was replaced in its sleep answers with no old value', () =>
  inWorlds(3, 15, async world => {
    await put(world, 0, 'old')
    await world.clock.wait(100_000)
    const heal = world.network.cut((from, to) => from === 0 || to === 0)
    assert.equal(await put(world, 1, 'new'), true)
    await world.clock.wait(100_000)
    const reading = get(world, 0)
    await world.clock.wait(1000)
    heal()
    assert.equal(await reading, 'new')
  }))
