import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OwnFailures } from './own-failures.ts'

/** An edge that has heard the others for a minute. Times are in seconds. */
function open(countAtCrash?: number) {
  const failures = new OwnFailures(1000, countAtCrash, 0)
  let now = 0
  const edge = {
    share: () => failures.share(now),
    count: () => failures.count(now),
    refute: () => failures.refuted(now),
    hear(seconds: number): void {
      for (let i = 0; i < seconds; i++) {
        now += 1000
        failures.heard(now)
      }
    },
    beQueried(seconds: number): void {
      for (let i = 0; i < seconds; i++) {
        now += 1000
        failures.reached(now)
      }
    },
    beSilent(seconds: number): void {
      now += 1000 * seconds
    },
    fail(seconds = 15): void {
      edge.beSilent(seconds)
      edge.refute()
    },
    waitS(): number {
      const startedAt = now
      while (edge.share() === 0) edge.hear(1)
      return (now - startedAt) / 1000
    },
  }
  return edge
}

test('after one failure, an edge returns at once and gradually', () => {
  const edge = open()
  assert.equal(edge.share(), undefined)
  edge.hear(60)
  edge.fail()
  for (const share of [0.25, 0.5, 0.75, undefined]) {
    assert.equal(edge.share(), share)
    edge.hear(5)
  }
})

test('each further failure doubles the wait, up to four minutes, until ten minutes pass without one', () => {
  const edge = open()
  for (const waitS of [0, 30, 60, 120, 240, 240]) {
    edge.hear(100)
    edge.fail()
    assert.equal(edge.waitS(), waitS)
    assert.equal(edge.share(), 0.25)
  }
  edge.hear(600)
  edge.fail()
  assert.deepEqual([edge.count(), edge.waitS()], [1, 0])
})

test('a crash adds to the failures of the run before', () => {
  assert.deepEqual(
    [0, 1, 2].map(count => open(count).waitS()),
    [0, 30, 60],
  )
  assert.equal(open(0).share(), 0.25)
})

test('one outage counts once, however many suspicions it leaves behind', () => {
  const edge = open()
  edge.hear(60)
  edge.beSilent(15)
  for (let i = 0; i < 5; i++) {
    edge.hear(1)
    edge.refute()
  }
  assert.equal(edge.count(), 1)
})

test('an edge that loses the others but still gets queries has not failed', () => {
  const edge = open()
  edge.hear(60)
  edge.beQueried(15)
  edge.refute()
  assert.equal(edge.count(), 0)
  // After a real outage, queries arrive before gossip does.
  edge.beSilent(15)
  edge.beQueried(8)
  edge.refute()
  assert.equal(edge.count(), 1)
})

test('after a silence, a suspicion is expected until it arrives, or for five seconds', () => {
  const failures = new OwnFailures(1000, undefined, 0)
  failures.heard(60_000)
  assert.deepEqual([failures.mayBeSuspected(64_000), failures.mayBeSuspected(65_000)], [true, false])
  failures.refuted(61_000)
  assert.equal(failures.mayBeSuspected(61_000), false)
})

test('accusations, short pauses, a slow start and the outage of the other edges are no failures', () => {
  const edge = open()
  edge.fail(12)
  for (let i = 0; i < 20; i++) {
    edge.hear(1)
    edge.refute()
    edge.fail(4)
  }
  edge.beSilent(100)
  edge.hear(10)
  edge.refute()
  assert.deepEqual([edge.count(), edge.share()], [0, undefined])
})

test('one DNS query in the middle of a silence shows that the other edge was out', () => {
  const countAfter = (queriesAtS: readonly number[]): number => {
    const failures = new OwnFailures(1000, undefined, 0)
    failures.heard(100_000)
    for (const atS of queriesAtS) failures.reached(1000 * atS)
    assert.deepEqual([failures.hearsNobody(104_000), failures.hearsNobody(105_000)], [false, true])
    failures.refuted(116_000)
    return failures.count(116_000)
  }
  assert.deepEqual([[104], [108], [101, 114, 115], []].map(countAfter), [0, 0, 1, 1])
})
