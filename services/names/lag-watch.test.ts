import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { freshBlockMs, LagWatch, type Standing } from './lag-watch.ts'

const current = { isCurrent: true, isBehind: false, isIncomplete: false }
const disputing = { ...current, isCurrent: false, disputedSites: ['shop'] }
const behind = { isCurrent: false, isBehind: true, isIncomplete: false }

/** A chain with a block in each second, and six peers. */
function setUp() {
  const world = {
    second: 1000,
    changedAt: Infinity,
    claims: '',
    liars: 0,
    silent: 0,
    hasRecords: true,
    isQuiet: false,
    slotS: 1,
    spreadS: 0,
    /** Peers that share the frozen endpoint of this edge. */
    frozen: 0,
    isRegular: false,
    /** Silent peers that gossip has given up. The others are silent because their endpoints have a fault. */
    dead: 0,
  }
  const own = {
    height: 1000,
    readAt: 1000,
    lagS: 0,
    readEveryS: 1,
    isFrozen: false,
    fails: false,
    proved: '',
  }
  const seen = { asks: 0, wakes: 0, standing: undefined as Standing | undefined }
  const top = (): number =>
    world.isQuiet ? 1000 : Math.floor((world.second - world.spreadS) / world.slotS) * world.slotS
  const namesAt = (height: number): string => (height >= world.changedAt ? 'new' : 'old')
  const read = (): void => {
    if (own.fails) return
    own.readAt = world.second
    if (!own.isFrozen) own.height = Math.max(own.height, top() - own.lagS)
  }
  const watch = new LagWatch({
    status: () => ({
      height: own.height,
      minedAt: 1000 * own.height,
      pace:
        !world.isRegular || own.readAt - own.height < 15
          ? 'fresh'
          : own.readAt - own.height < 60
            ? 'late'
            : 'stalled',
      behindMs: 1000 * (world.second - own.readAt),
      fault: own.fails ? new Fault('chain/unreachable', 'over quota') : undefined,
    }),
    wake() {
      seen.wakes++
      read()
    },
    digests: async () => ({ names: own.proved || namesAt(own.height), claims: '', edges: '' }),
    attesters: () => Array.from({ length: 6 }, (_, i) => ({ peer: `${i}`, address: '', httpPort: 0 })),
    liveAttesters: () => 6 - world.dead,
    async ask({ peer }) {
      seen.asks++
      if (Number(peer) < world.silent) return undefined
      if (Number(peer) < world.frozen)
        return { height: own.height, names: namesAt(own.height), claims: '', edges: '' }
      if (Number(peer) < world.liars) return { height: 1e9, names: 'invented', claims: '', edges: '' }
      return { height: top(), names: namesAt(top()), claims: world.claims, edges: '' }
    },
    canAttest: answers => answers >= 4,
    async complete() {
      if (world.hasRecords) own.proved = namesAt(top())
    },
    dispute: async () => ['shop'],
    onChange(standing) {
      seen.standing = standing
    },
    now: () => 1000 * world.second,
    date: () => 1000 * world.second,
  })
  const pass = async (seconds: number, always?: Standing) => {
    for (let i = 0; i < seconds; i++) {
      if (++world.second >= own.readAt + own.readEveryS) read()
      watch.tick()
      await watch.check()
      if (always) assert.deepEqual(seen.standing, always, `after ${i} s`)
    }
    return seen.standing
  }
  return { world, own, seen, pass, watch }
}

for (const fault of [{ fails: true }, { isFrozen: true }, { lagS: 60 }, { isFrozen: true, readEveryS: 240 }])
  test(`a change reaches an edge in 20 s, which returns with its endpoint: ${JSON.stringify(fault)}`, async () => {
    const { world, own, pass } = setUp()
    Object.assign(own, fault)
    Object.assign(world, { changedAt: world.second + 1, silent: 2 })
    assert.equal((await pass(5))!.isCurrent, false, 'it denies no name')
    assert.deepEqual([await pass(15), own.proved], [behind, 'new'])
    await pass(200, behind)
    Object.assign(own, { fails: false, isFrozen: false, lagS: 0 })
    assert.deepEqual(await pass(22), current)
  })

for (const lack of [{ changedAt: 1001, hasRecords: false }, { claims: 'new' }])
  test(`an edge that cannot catch up leaves DNS: ${JSON.stringify(lack)}`, async () => {
    const { world, own, pass } = setUp()
    own.isFrozen = true
    Object.assign(world, lack)
    assert.deepEqual(await pass(26), { ...behind, isIncomplete: true })
  })

test('an edge that starts with a frozen endpoint denies no name', async () => {
  const { world, own, seen, watch } = setUp()
  Object.assign(world, { second: 5000, changedAt: 2000 })
  own.readAt = 5000
  await watch.start()
  assert.equal(seen.standing!.isCurrent, false)
})

test('an edge that reads in turns asks one peer in four seconds, and its endpoint no more than before', async () => {
  const { own, seen, pass } = setUp()
  own.readEveryS = 240
  await pass(2400, current)
  assert.ok(seen.asks <= 600 && seen.wakes === 0, JSON.stringify(seen))
})

test('all peers together do not overrule a live endpoint', async () => {
  for (const readEveryS of [1, 12, 240]) {
    const { world, own, pass } = setUp()
    world.liars = 6
    own.readEveryS = readEveryS
    for (let i = 0; i < 300; i++) assert.equal((await pass(1))!.isBehind, false)
  }
})

test('nor do they if blocks are as rare and as late as on Ethereum', async () => {
  for (const readEveryS of [2, 240])
    for (const spreadS of [2, 5]) {
      const { world, own, pass } = setUp()
      Object.assign(world, { liars: 6, slotS: 12, spreadS })
      own.readEveryS = readEveryS
      for (let i = 0; i < 600; i++) {
        const { isBehind, isIncomplete } = (await pass(1))!
        assert.ok(
          !isIncomplete && (!isBehind || world.second - own.height >= freshBlockMs / 1000),
          `after ${i} s`,
        )
      }
    }
})

test('a minority of peers changes nothing on a quiet chain', async () => {
  const { world, pass } = setUp()
  Object.assign(world, { liars: 2, isQuiet: true })
  await pass(300, current)
})

test('if the endpoints of all edges fail, none withdraws, and none denies a name', async () => {
  const { world, own, pass } = setUp()
  world.silent = 6
  own.fails = true
  await pass(100, { ...current, isCurrent: false })
})

test('an edge that wakes from a pause denies no name until it has compared its names', async () => {
  for (const changedAt of [1010, Infinity]) {
    const { world, own, seen, pass, watch } = setUp()
    await pass(2, current)
    Object.assign(world, { second: 1012, changedAt })
    own.isFrozen = true
    watch.tick()
    assert.equal(seen.standing!.isCurrent, false)
    assert.equal((await pass(1))!.isCurrent, changedAt === Infinity)
    own.isFrozen = false
    await pass(2, current)
  }
})

for (const [others, withinS, standing] of [
  [{ frozen: 4 }, 35, { ...behind, isIncomplete: true }],
  [{ silent: 5, dead: 5 }, 35, { ...behind, isIncomplete: true }],
  [{ frozen: 5 }, 70, disputing],
  [{ silent: 5 }, 25, disputing],
] as const)
  test(`a frozen edge stops serving a changed site within ${withinS} s: ${JSON.stringify(others)}`, async () => {
    const { world, own, pass } = setUp()
    Object.assign(world, { isRegular: true, ...others, changedAt: 1005, hasRecords: false })
    own.isFrozen = true
    assert.deepEqual(await pass(withinS), standing)
    own.isFrozen = false
    assert.deepEqual(await pass(2), current)
  })

for (const fault of [{ isFrozen: true }, { fails: true }])
  test(`an edge leaves DNS before any change if too few peers could attest one: ${JSON.stringify(fault)}`, async () => {
    const { world, own, pass } = setUp()
    Object.assign(world, { isRegular: true, silent: 3 })
    Object.assign(own, fault)
    assert.deepEqual(await pass(25), { ...behind, isIncomplete: true })
    world.silent = 2
    assert.deepEqual(await pass(13), behind)
  })

test('if all edges share a frozen endpoint, none withdraws, and none denies a name', async () => {
  const { world, own, pass } = setUp()
  Object.assign(world, { isRegular: true, frozen: 6, changedAt: 1005 })
  own.isFrozen = true
  await pass(60)
  await pass(600, { ...current, isCurrent: false })
})

for (const fault of [{ isFrozen: true }, { fails: true }])
  test(`one peer cannot take an edge out of DNS during a shared fault: ${JSON.stringify(fault)}`, async () => {
    const { world, own, pass } = setUp()
    Object.assign(world, { isRegular: true, isQuiet: true, silent: 5, liars: 6 })
    Object.assign(own, fault)
    await pass(30)
    await pass(600, disputing)
  })

test('an edge falls behind when a second peer confirms the first', async () => {
  const { world, own, pass } = setUp()
  world.silent = 5
  own.fails = true
  assert.deepEqual(await pass(60), { ...current, isCurrent: false })
  world.silent = 4
  assert.deepEqual(await pass(5), { ...behind, isIncomplete: true })
})

test('one peer cannot use a short pause of the chain against an edge', async () => {
  const { world, pass } = setUp()
  Object.assign(world, { isRegular: true, isQuiet: true, liars: 1 })
  await pass(59, current)
})

test('an edge with fresh blocks still compares its names, with one peer in eight seconds', async () => {
  const { seen, pass } = setUp()
  await pass(800, current)
  assert.equal(seen.asks, 100)
})
