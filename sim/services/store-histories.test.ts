import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstViolation, type Operation } from './linearizability.ts'
import { simulateHistories } from './store-histories.ts'
import { StoreWorld, space } from './store-world.ts'

test('the check of histories finds an old value, and accepts a write without a reply', () => {
  const put = (value: string, startAt: number, endAt: number): Operation => ({
    text: 'put',
    startAt,
    endAt,
    apply: () => value,
  })
  const get = (value: string, startAt: number): Operation => ({
    text: `get at ${startAt}`,
    startAt,
    endAt: startAt + 1,
    apply: state => state === value && state,
  })
  assert.equal(firstViolation([put('a', 0, 1), put('b', 2, Infinity), get('a', 4), get('b', 6)]), undefined)
  assert.equal(firstViolation([put('a', 0, 1), put('b', 2, 3), get('a', 4)])?.text, 'get at 4')
  assert.equal(firstViolation([put('a', 0, 1), put('b', 2, 9), get('b', 4), get('a', 6)])?.text, 'get at 6')
})

test('histories are linearizable under partitions, kills, full disks and wrong clocks', async () => {
  for (const [seed, edges] of [
    [1, 5],
    [2, 3],
    [3, 5],
    [4, 3],
  ] as const) {
    const { confirmed, failed, violations, resumedMs } = await simulateHistories({ seed, edges, seconds: 60 })
    assert.deepEqual(violations, [], `seed ${seed}`)
    assert.ok(
      confirmed > 100 && failed > 0 && resumedMs < 5000,
      JSON.stringify({ seed, confirmed, failed, resumedMs }),
    )
  }
})

async function inWorld(edges: number, story: (world: StoreWorld) => Promise<void>): Promise<void> {
  const world = await StoreWorld.create(1, edges)
  await world.run(story(world))
  assert.deepEqual(world.bugs, [])
}

const put = async (world: StoreWorld, edge: number, text: string): Promise<boolean> =>
  (await world.request(edge, { kind: 'put', key: 'key', value: Buffer.from(text) })) !== undefined

async function get(world: StoreWorld, edge: number): Promise<string | undefined> {
  const result = await world.request(edge, { kind: 'get', key: 'key' })
  return result && Buffer.from(result.found?.value ?? 'nothing').toString()
}

test('only the majority of a split network creates a store, and an unused store sends no messages', () =>
  inWorld(5, async world => {
    const heal = world.network.cut((from, to) => from < 2 !== to < 2)
    assert.deepEqual(await Promise.all([put(world, 0, 'few'), put(world, 3, 'most')]), [false, true])
    heal()
    await world.clock.wait(1000)
    assert.equal(await get(world, 0), 'most')
    await world.clock.wait(100_000)
    const { messages } = world
    await world.clock.wait(100_000)
    assert.deepEqual([world.messages, world.leader], [messages, -1])
    assert.equal(await get(world, 1), 'most')
  }))

test('the first writes wait for the trial of the engines, the election and the start of the engine', () =>
  inWorld(3, async world => {
    world.triedAt = world.clock.now() + 7000
    world.startMs = 8000
    assert.deepEqual(await Promise.all([0, 1, 2].map(edge => put(world, edge, 'first'))), [true, true, true])
  }))

test('the records of objects do not wait for the trial of the engines', () =>
  inWorld(3, async world => {
    world.triedAt = world.clock.now() + 600_000
    const request = { kind: 'put', key: 'key', value: Buffer.from('record') } as const
    assert.notEqual(await world.request(0, request, `${space} objects`), undefined)
    assert.ok(world.clock.now() < world.triedAt)
  }))

test('an unused store outlives all of its first members, and a former member erases its copy', () =>
  inWorld(6, async world => {
    await put(world, 0, 'kept')
    const first = world.members
    for (const member of first) {
      await world.clock.wait(100_000)
      world.kill(member)
    }
    await world.clock.wait(100_000)
    // The first member is the home edge, which would join again.
    world.start(first[1]!)
    await world.clock.wait(100_000)
    assert.equal(world.edges[first[1]!]!.logs.of(space).state, undefined)
    assert.equal(await get(world, first[1]!), 'kept')
  }))

test('a log is shortened by snapshots, and a member that lost its disk gets everything back', () =>
  inWorld(3, async world => {
    await put(world, 0, 'first')
    const [leader, other, lost] = [
      world.leader,
      ...world.members.filter(one => one !== world.leader),
    ] as number[]
    world.kill(lost!)
    await world.edges[lost!]!.wipe()
    for (let i = 0; i < 20; i++) await put(world, leader!, `${i}`.padEnd(1_000_000))
    world.start(lost!)
    await world.clock.wait(10_000)
    assert.ok(world.edges.every(({ logs }) => logs.of(space).bytes < 6e6))
    const heal = world.network.cut((from, to) => from === other || to === other)
    await put(world, leader!, 'last')
    world.kill(leader!)
    heal()
    assert.equal(await get(world, other!), 'last')
    assert.equal(world.leader, lost)
  }))

test('a store moves to the edges that its owner admits instead', () =>
  inWorld(4, async world => {
    world.edges[3]!.isAdmitted = false
    await put(world, 0, 'kept')
    await world.clock.wait(100_000)
    for (const [i, edge] of world.edges.entries()) edge.isAdmitted = i === 3
    await world.edges[3]!.stores!.follow(space, ['0', '1', '2'])
    assert.equal(await put(world, 0, 'refused'), false)
    await world.clock.wait(20_000)
    assert.deepEqual(world.members, [3])
    assert.equal(await get(world, 3), 'kept')
  }))

test('a store without a majority waits for its owner, or for its members to leave the registry', async () => {
  for (const isByOwner of [true, false])
    await inWorld(3, async world => {
      await put(world, 0, 'kept')
      await world.clock.wait(1000)
      assert.equal(await world.edges[0]!.stores!.recover(space), 'intact')
      for (const number of [0, 1]) world.kill(number)
      assert.equal(await get(world, 2), undefined)
      if (isByOwner) assert.equal(await world.edges[2]!.stores!.recover(space), 'recovered')
      else for (const number of [0, 1]) world.edges[number]!.isRegistered = false
      await world.clock.wait(1000)
      assert.equal(await get(world, 2), 'kept')
      assert.equal(await put(world, 2, 'new'), true)
      if (!isByOwner) return
      for (const number of [0, 1]) world.start(number)
      assert.equal(await get(world, 0), 'new')
    })
})

const causeAt = (world: StoreWorld, edge: number): Promise<string> =>
  world.edges[edge]!.stores!.run(space, { kind: 'put', key: 'other', value: Buffer.from('') }).then(
    () => 'none',
    error => error.message,
  )

test('a power cut of all edges right after a write does not undo it', async () => {
  for (const count of [1, 2, 3, 5])
    await inWorld(count, async world => {
      for (const text of ['first', 'second']) {
        assert.equal(await put(world, 0, text), true)
        for (const number of world.edges.keys()) world.cutPower(number)
        for (const number of world.edges.keys()) world.start(number)
        assert.equal(await get(world, count - 1), text, `${count} edges`)
      }
    })
})

test('an edge that was rolled back waits for the one that has the last write, and names it', async () => {
  for (const isBeforeStore of [false, true])
    await inWorld(3, async world => {
      if (!isBeforeStore) await put(world, 0, 'old')
      await world.clock.wait(1000)
      const backup = world.edges[1]!.image()
      world.kill(2)
      assert.equal(await put(world, 0, 'new'), true)
      for (const number of [0, 1]) world.kill(number)
      world.edges[1]!.restore(backup)
      for (const number of [1, 2]) world.start(number)
      assert.match(await causeAt(world, 2), /has restarted, and needs the answer of edge 0 /)
      world.start(0)
      await world.clock.wait(1000)
      assert.equal(await get(world, 1), 'new')
    })
})

test('a backup from the time when an edge was alone does not replace what two edges stored', () =>
  inWorld(2, async world => {
    world.edges[1]!.isRegistered = false
    await put(world, 0, 'alone')
    const backup = world.edges[0]!.image()
    world.edges[1]!.isRegistered = true
    await world.clock.wait(10_000)
    await put(world, 0, 'both')
    for (const number of [0, 1]) world.kill(number)
    world.edges[0]!.restore(backup)
    world.start(0)
    assert.equal(await get(world, 0), undefined)
    world.start(1)
    await world.clock.wait(1000)
    assert.equal(await get(world, 0), 'both')
    world.kill(0)
    world.edges[0]!.isRegistered = false
    world.start(1)
    assert.equal(await get(world, 1), 'both')
  }))

test('restarted edges go on without one that was removed, and without one that dies after their start', async () => {
  for (const isRemoved of [true, false])
    await inWorld(3, async world => {
      await put(world, 0, 'kept')
      await world.clock.wait(100_000)
      if (isRemoved) world.kill(0)
      for (const number of [1, 2]) world.start(number)
      await world.clock.wait(1000)
      world.kill(0)
      world.edges[0]!.isRegistered = !isRemoved
      assert.equal(await get(world, 1), 'kept')
    })
})

test('a full disk is named, and the store goes on when there is room', async () => {
  for (const count of [1, 2])
    await inWorld(count, async world => {
      await put(world, 0, 'kept')
      world.edges[count - 1]!.isFull = true
      for (const _ of [1, 2, 3])
        assert.match(
          await causeAt(world, 0),
          new RegExp(`edge ${count - 1} cannot write the store: the disk is full`),
        )
      world.edges[count - 1]!.isFull = false
      await world.clock.wait(1000)
      assert.equal(await put(world, 0, 'new'), true)
    })
})

test('an only edge with a full disk answers reads, also after a start', async () => {
  await inWorld(1, async world => {
    for (const value of ['first', 'second']) {
      assert.equal(await put(world, 0, value), true)
      await world.clock.wait(100_000)
      world.edges[0]!.isFull = true
      assert.equal(await get(world, 0), value)
      assert.match(await causeAt(world, 0), /the disk is full/)
      world.kill(0)
      world.start(0)
      assert.equal(await get(world, 0), value)
      world.edges[0]!.isFull = false
      await world.clock.wait(6000)
    }
  })
})

test('all edges answer reads while too few disks work for an election', async () => {
  for (const [count, ...broken] of [
    [2, 0],
    [2, 1],
    [2, 0, 1],
    [3, 1, 2],
    [3, 0, 1, 2],
  ] as const)
    await inWorld(count, async world => {
      await put(world, 0, 'kept')
      await world.clock.wait(1000)
      for (const number of broken) world.edges[number]!.isFull = true
      assert.equal(await put(world, 0, 'unconfirmed'), false)
      await world.clock.wait(100_000)
      const read = await get(world, 0)
      // Of two members, the one with the longer log must become the leader.
      assert.match(`${read}`, count === 2 ? /^(kept|unconfirmed)$/ : /^kept$/)
      for (const number of world.edges.keys()) assert.equal(await get(world, number), read)
      for (const edge of world.edges) edge.isFull = false
      await world.clock.wait(1000)
      assert.equal(await put(world, 1, 'new'), true)
      assert.equal(await get(world, 0), 'new')
    })
})

test('a leader whose disk fails hands over before a write needs it', () =>
  inWorld(3, async world => {
    await put(world, 0, 'old')
    await world.clock.wait(1000)
    world.edges.find(({ stores }) => stores!.local.leaderOf(space))!.isFull = true
    await world.clock.wait(3000)
    for (const number of world.edges.keys()) assert.equal(await put(world, number, 'new'), true)
  }))

test('a slow SQL write after a pause is confirmed, also if the same edge leads again', () =>
  inWorld(3, async world => {
    world.sqlMs = 3000
    const write = {
      kind: 'sql',
      database: 'main',
      action: 'import',
      input: Buffer.of(),
      isRead: false,
    } as const
    for (let round = 0; round < 4; round++) {
      for (const edge of [0, 1, 2]) assert.notEqual(await world.request(edge, write), undefined)
      await world.clock.wait(100_000)
    }
  }))

test('writes that begin after an unnoticed death of the leader wait for the next one', () =>
  inWorld(3, async world => {
    for (const edge of [0, 1, 2]) await put(world, edge, 'before')
    await world.clock.wait(1000)
    const others = [0, 1, 2].filter(edge => edge !== world.leader)
    world.hasStaleConnections = true
    world.kill(world.leader)
    assert.deepEqual(await Promise.all(others.map(edge => put(world, edge, 'after'))), [true, true])
  }))
