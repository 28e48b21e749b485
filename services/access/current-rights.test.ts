import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { ChainPeer } from '../../registry-contract/built-in/blocks.ts'
import type { FollowStatus } from '../../registry-contract/io/follow-chain.ts'
import { TestClock } from '../testing-clock.ts'
import { CurrentRights, isAbsent } from './current-rights.ts'

function createEdge() {
  const clock = new TestClock()
  const state = {
    isBehind: false,
    unheard: [] as ChainPeer[],
    isOutrun: false,
    isStrict: true,
    answerMs: 0,
    sleptMs: 0,
    asked: 0,
  }
  const rights = new CurrentRights({
    async compare(patienceMs) {
      const { isBehind, unheard, answerMs } = state
      state.asked++
      if (answerMs > 0)
        await new Promise<void>(resolve => clock.after(Math.min(answerMs, patienceMs), resolve))
      return { isBehind, unheard }
    },
    isOutrun: () => state.isOutrun,
    isStrict: () => state.isStrict,
    clock,
    date: () => clock.now() + state.sleptMs,
    onBug: assert.ifError,
  })
  return { clock, state, rights }
}

test('after a start, a pause or a suspension, an edge accepts nothing until it has caught up', async () => {
  const { clock, state, rights } = createEdge()
  for (const beAbsent of [() => {}, () => clock.pass(4000, 4000), () => (state.sleptMs += 4000)]) {
    await beAbsent()
    state.isBehind = true
    await assert.rejects(rights.caughtUp(), { code: 'net/unreachable' })
    assert.equal(rights.holds(), false)
    await clock.pass(50)
    state.isBehind = false
    await rights.caughtUp()
    assert.equal(rights.holds(), true)
  }
})

test('the lease ends when an edge returns with later blocks', async () => {
  const { state, rights } = createEdge()
  await rights.caughtUp()
  state.isOutrun = state.isBehind = true
  await assert.rejects(rights.caughtUp(), { code: 'net/unreachable' })
  state.isBehind = false
  await rights.caughtUp()
})

test('steady use waits only at first, also while the other edges are silent, and asks once a second', async () => {
  const { clock, state, rights } = createEdge()
  state.answerMs = 60_000
  await Promise.all([rights.caughtUp(), clock.pass(3000)])
  for (let i = 0; i < 100; i++) {
    // The clock stands still, so a wait would never end.
    await rights.caughtUp()
    await clock.pass(100)
  }
  assert.ok(state.asked <= 11, `${state.asked} comparisons`)
})

test('an open connection causes a comparison only every third second, and the lease does not run out', async () => {
  const { clock, state, rights } = createEdge()
  await rights.caughtUp()
  state.answerMs = 100
  for (let i = 0; i < 30; i++) {
    await clock.pass(1000)
    assert.equal(rights.holds(), true)
  }
  assert.equal(state.asked, 11)
  // The clock stands still, so a wait would never end.
  await rights.caughtUp()
})

test('an open connection ends with the lease if another edge is ahead', async () => {
  for (const ahead of [{ answerMs: 100 }, { answerMs: 2500, isOutrun: true }]) {
    const { clock, state, rights } = createEdge()
    await rights.caughtUp()
    Object.assign(state, ahead, { isBehind: true })
    for (const holds of [true, true, true, false]) {
      await clock.pass(1000)
      assert.equal(rights.holds(), holds)
    }
  }
})

test('a team takes no change that spreads while silent edges may know of a revocation', async () => {
  const { state, rights } = createEdge()
  await rights.confirm()
  state.unheard = ['192.0.2.1', '192.0.2.2'].map(address => ({ address, peerKey: address, httpPort: 80 }))
  await rights.caughtUp()
  await assert.rejects(rights.confirm(), /cut off from 192\.0\.2\.1.* 192\.0\.2\.2/)
  state.isStrict = false
  await rights.confirm()
})

test('a change does not rely on a comparison that began before it', async () => {
  const { clock, state, rights } = createEdge()
  state.answerMs = 100
  const first = rights.confirm()
  await clock.pass(50)
  state.isBehind = true
  const later = [1, 2, 3].map(() => assert.rejects(rights.confirm(), /not caught up/))
  await Promise.all([first, ...later, clock.pass(300)])
  assert.equal(state.asked, 2)
})

test('an edge of an open network is absent until it has read the chain, or has failed to', () => {
  const started = { healthy: false, fault: undefined, behindMs: Number.POSITIVE_INFINITY } as FollowStatus
  const changes = [{}, { fault: new Fault('chain/unreachable', 'no answer') }, { behindMs: 5000 }]
  assert.deepEqual(
    changes.map(change => isAbsent({ ...started, ...change })),
    [true, false, false],
  )
})
