import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { RegistryParts } from '../../registry-contract/io/compare-with-contracts.ts'
import { MissedEvents } from './missed-events.ts'

const attester = { peer: 'a', address: '', httpPort: 0 }
const same = { height: 95, names: 'n', claims: 'c', edges: 'e' }

/** The registry lacks `world.missing`, of which `entries` stands for edges and claims. */
function setUp(missing: string[], restored?: RegistryParts) {
  const world = {
    second: 0,
    height: 100,
    missing,
    listsEvents: true,
    isOld: false,
    answersCalls: true,
    deployedAtBlock: 0,
  }
  const seen = { comparisons: 0, recent: 0, history: 0, wakes: 0 }
  const missed = new MissedEvents({
    unchanged: () => ({ from: 90, to: world.height }),
    digests: async () => same,
    differingNames: async () => [world.missing.find(one => one !== 'entries') ?? 'invented'],
    async wrongParts({ labels, hasEntries }) {
      seen.comparisons++
      if (!world.answersCalls) throw new Fault('chain/unreachable', 'missing trie node')
      const isMissing = (part: string): boolean => world.missing.includes(part)
      return { labels: labels.filter(isMissing), hasEntries: hasEntries && isMissing('entries') }
    },
    follower: {
      wake: () => void seen.wakes++,
      reread(depth) {
        seen[depth]++
        if (world.listsEvents && (depth === 'history' || !world.isOld)) world.missing = world.missing.slice(1)
      },
      isRereading: () => false,
      endRereading() {},
    },
    get deployedAtBlock() {
      return world.deployedAtBlock
    },
    restored,
    onChange() {},
    now: () => 1000 * world.second,
  })
  const pass = async (seconds: number, each = async (): Promise<void> => {}) => {
    for (let i = 0; i < seconds; i++) {
      world.second++
      await each()
      await missed.check()
    }
  }
  return { world, seen, missed, pass }
}

for (const [part, differs] of [
  ['shop', { names: 'x' }],
  ['entries', { claims: 'x' }],
  ['entries', { edges: 'x' }],
] as const)
  test(`${JSON.stringify(differs)} at the same height causes doubt and one new reading`, async () => {
    const { seen, missed, pass } = setUp([part])
    await missed.note(attester, { ...same, ...differs })
    assert.ok(missed.isInDoubt())
    await pass(1)
    assert.ok(missed.wrong() !== undefined && !missed.isLasting())
    await pass(1)
    assert.deepEqual([missed.isInDoubt(), seen.recent, seen.history], [false, 1, 0])
  })

test('digests of other blocks say nothing', async () => {
  const { missed } = setUp(['shop'])
  for (const height of [89, 101]) await missed.note(attester, { ...same, names: 'x', height })
  assert.ok(!missed.isInDoubt())
})

test('a peer that is always some blocks ahead is compared when the edge has its block', async () => {
  const { world, missed, pass } = setUp(['shop'])
  await missed.note(attester, { ...same, names: 'x', height: Number.MAX_SAFE_INTEGER })
  await pass(5, async () => {
    world.height++
    await missed.note(attester, { ...same, names: 'x', height: world.height + 2 })
  })
  assert.deepEqual(world.missing, [])
})

test('the doubt lasts until every name is right, also if the events are older than the journal', async () => {
  const { world, seen, missed, pass } = setUp(['shop', 'blog'])
  world.isOld = true
  await missed.note(attester, { ...same, names: 'x' })
  await pass(100, async () => assert.ok(missed.isInDoubt() || world.missing.length === 0))
  assert.deepEqual([missed.isInDoubt(), seen.history], [false, 2])
})

test('an endpoint that lists no events for a day costs few readings, and the edge returns with it', async () => {
  const { world, seen, missed, pass } = setUp(['shop'])
  Object.assign(world, { listsEvents: false, deployedAtBlock: -15_000_000 })
  await missed.note(attester, { ...same, names: 'x' })
  await pass(86_400)
  assert.ok(missed.isLasting() && seen.recent < 100 && seen.history === 1, JSON.stringify(seen))
  world.listsEvents = true
  await pass(1802)
  assert.ok(!missed.isInDoubt())
})

test('a dishonest peer causes no reading and no withdrawal, and few requests', async () => {
  const { seen, missed, pass } = setUp([])
  await pass(86_400, async () => {
    assert.equal(missed.wrong(), undefined)
    await missed.note(attester, { ...same, names: `${Math.random()}`, claims: 'x' })
  })
  assert.ok(seen.comparisons <= 2 * 31 && seen.recent + seen.history + seen.wakes === 0, JSON.stringify(seen))
})

test('an endpoint that does not show its state leaves the edge in doubt, but in DNS', async () => {
  const { world, missed, pass } = setUp([])
  world.answersCalls = false
  await missed.note(attester, { ...same, names: 'x' })
  await pass(20_000)
  assert.deepEqual([missed.isInDoubt(), missed.wrong()], [true, undefined])
  world.answersCalls = true
  await pass(60)
  assert.ok(!missed.isInDoubt())
})

test('a restart does not clear the verdict', async () => {
  const { world, missed, pass } = setUp(['shop'], { labels: ['shop'], hasEntries: false })
  world.listsEvents = false
  await pass(20, async () => assert.ok(missed.isLasting()))
  world.listsEvents = true
  await pass(10)
  assert.ok(!missed.isInDoubt())
})
