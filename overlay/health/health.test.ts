import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { clockErrorMs } from './clock-vote.ts'
import { ReadSchedule } from './read-schedule.ts'
import { type Withdrawal, Withdrawals } from './withdrawals.ts'

describe('the vote on a clock', () => {
  const hour = 3_600_000
  const rows: [
    what: string,
    offsetsMs: number[],
    chainOffsetMs: number | undefined,
    error: number | 'tie',
  ][] = [
    ['a clock that is ahead of two is wrong', [hour, hour], undefined, hour],
    ['a clock that is behind two is wrong', [-hour, -hour], undefined, -hour],
    ['one wrong clock of three does not affect the others', [0, -hour], undefined, 0],
    ['clocks that are wrong in both directions do not add up', [hour, -hour, hour, -hour], undefined, 0],
    ['seconds do not count', [20_000, 20_000], undefined, 0],
    ['two edges need the chain', [hour], undefined, 'tie'],
    ['the chain is nearer to the other edge', [hour], hour + 12_000, hour],
    ['the chain is nearer to this edge', [-hour], 12_000, 0],
  ]
  for (const [what, offsetsMs, chainOffsetMs, error] of rows)
    test(what, () => assert.equal(clockErrorMs(offsetsMs, { chainOffsetMs }), error))

  test('a sequencer whose clock has jumped does not win a tie by its own next block', () => {
    assert.equal(clockErrorMs([hour], { hasJumped: true, areOthersWrong: true, chainOffsetMs: 0 }), hour)
    assert.equal(clockErrorMs([hour], { wasWrong: true, chainOffsetMs: 0 }), hour)
    assert.equal(clockErrorMs([-hour], { wasWrong: true, areOthersWrong: true, chainOffsetMs: -hour }), 0)
    assert.equal(clockErrorMs([0], { hasJumped: true, wasWrong: true }), 0)
  })
})

describe('withdrawals', () => {
  const none: Withdrawal = {
    hasWrongClock: false,
    hasFullDisk: false,
    deniedSites: [],
    incompleteSites: [],
    deniedRoots: [],
  }
  const edges = [{ peer: 'a' }, { peer: 'b' }]

  test('an edge that denies a site is left out until it no longer does', () => {
    const withdrawals = new Withdrawals()
    const denial = { ...none, deniedSites: ['site'], deniedRoots: ['root'] }
    assert.deepEqual([withdrawals.set('a', denial), withdrawals.set('a', { ...denial })], [true, false])
    assert.deepEqual(withdrawals.serving('site', edges, false), [{ peer: 'b' }])
    assert.deepEqual(
      [withdrawals.storesRoot('a', 'root'), withdrawals.storesRoot('a', 'other')],
      [false, true],
    )
    withdrawals.set('a', none)
    assert.deepEqual([withdrawals.concerns('site'), withdrawals.storesRoot('a', 'root')], [false, true])
  })

  test('edges that all lack a part of a site are named, unless most edges are out of reach', () => {
    for (const isCutOff of [false, true]) {
      const withdrawals = new Withdrawals()
      for (const { peer } of edges) withdrawals.set(peer, { ...none, incompleteSites: ['site'] })
      assert.deepEqual(withdrawals.serving('site', edges, isCutOff), isCutOff ? [] : edges)
    }
  })
})

describe('the schedule of reads', () => {
  const membersOf = (count: number) =>
    Array.from({ length: count }, (_, i) => ({ id: `${i}`, incarnation: 1 }))

  test('a thousand healthy members cost one request in ten seconds, and a change costs one more', () => {
    const schedule = new ReadSchedule()
    let members = membersOf(1000)
    let now = 0
    const readsIn = (seconds: number): string[] =>
      Array.from({ length: seconds }).flatMap(() => {
        const { due } = schedule.next(members, (now += 1000))
        for (const { id, incarnation } of due) schedule.succeeded(id, incarnation)
        return due.map(({ id }) => id)
      })
    assert.equal(new Set(readsIn(70)).size, 1000)
    assert.equal(readsIn(100).length, 10)
    members = members.with(500, { id: '500', incarnation: 2 })
    assert.ok(readsIn(1).includes('500'))
  })

  test('a member that never answers is asked less and less often', () => {
    const [schedule, members] = [new ReadSchedule(), membersOf(1)]
    const reads = Array.from({ length: 600 }, (_, s) => schedule.next(members, 1000 * s).due).flat()
    assert.equal(reads.length, 10)
    assert.deepEqual(schedule.next([], 600_000).gone, ['0'])
  })
})
