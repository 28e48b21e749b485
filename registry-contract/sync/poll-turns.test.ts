import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import { PollTurns, type TurnReport, turnsMax } from './poll-turns.ts'

const [turnMs, stepMs, readMs, hourMs] = [20_000, 100, 500, 3_600_000]
const changeEveryMs = 864_000

interface Run {
  readonly edges: number
  /** Report that another edge sends every second. */
  readonly lie?: (height: number) => TurnReport
  /** Number of edges alive from the second hour on. */
  readonly survivors?: number
}

/** Runs four hours of a chain with ten blocks a second and 100 changes a day. A report takes 100 ms. */
function run({ edges: count, lie, survivors = count }: Run): { readsPerDay: number; delayMsMax: number } {
  let reports: { from: number; report: TurnReport }[] = []
  const edges = Array.from({ length: count }, (_, from) => ({
    turns: new PollTurns({
      turnMs,
      pollMs: 2000,
      random: seededRandom(from + 1),
      send: report => void reports.push({ from, report }),
    }),
    beganAt: 0 as number | undefined,
    knownAt: 0,
  }))
  let [reads, delayMsMax] = [0, 0]
  for (let now = 0; now < 4 * hourMs; now += stepMs) {
    const arrived = reports
    reports = []
    if (lie && now % 1000 === 0) arrived.push({ from: -1, report: lie(now / stepMs) })
    for (const [i, edge] of edges.slice(0, now < hourMs ? count : survivors).entries()) {
      for (const { from, report } of arrived) if (from !== i) edge.turns.receive(report, `${from}`, now)
      if (edge.beganAt === undefined && edge.turns.dueAt() <= now) {
        edge.turns.begin(now)
        edge.beganAt = now
      }
      if (edge.beganAt === undefined || now < edge.beganAt + readMs) continue
      const changedAt = edge.beganAt - (edge.beganAt % changeEveryMs)
      if (changedAt > edge.knownAt) delayMsMax = Math.max(delayMsMax, now - changedAt)
      edge.turns.end(edge.beganAt / stepMs, { block: changedAt / stepMs, records: 0 }, now)
      edge.knownAt = changedAt
      edge.beganAt = undefined
      reads++
    }
  }
  return { readsPerDay: 6 * reads, delayMsMax }
}

/** Infura's free plan has 3 million credits a day. A read takes two blocks and a call at 80 each, and logs at 255. */
const readsPerDayMax = 3_000_000 / (3 * 80 + 255)

for (const given of [{ edges: 1 }, { edges: 3 }, { edges: 10 }, { edges: 10, survivors: 2 }])
  test(`${JSON.stringify(given)}: all edges fit in one free plan, and see a change within 30 s`, t => {
    const { readsPerDay, delayMsMax } = run(given)
    t.diagnostic(`${readsPerDay} reads a day, ${delayMsMax} ms`)
    assert.ok(readsPerDay < 0.9 * readsPerDayMax, `${readsPerDay} reads`)
    assert.ok(delayMsMax < 30_000, `${delayMsMax} ms`)
  })

test('an edge that invents changes costs few requests', () => {
  for (const ahead of [0, 1e9]) {
    const { readsPerDay } = run({
      edges: 10,
      lie: height => ({ block: height + ahead, records: 0, isTurn: false }),
    })
    assert.ok(readsPerDay < readsPerDayMax, `${readsPerDay} reads`)
  }
})

test('an edge that claims every turn delays a change for a limited time', () => {
  const { delayMsMax } = run({ edges: 3, lie: () => ({ block: 0, records: 0, isTurn: true }) })
  assert.ok(delayMsMax > turnMs && delayMsMax < (turnsMax + 1) * turnMs, `${delayMsMax} ms`)
})

describe('turns of edges with faulty endpoints', () => {
  const mark = { block: 1, records: 0 }
  const [turn, futile] = [
    { ...mark, isTurn: true },
    { ...mark, isTurn: false, isFutile: true },
  ]
  function started() {
    const sent: TurnReport[] = []
    const turns = new PollTurns({
      turnMs,
      pollMs: 2000,
      random: seededRandom(1),
      send: one => void sent.push(one),
    })
    turns.end(10, mark, 0)
    return { turns, sent }
  }

  test('an edge gives its turn back if it finds an old block or fails, and claims none while the block is old', () => {
    const { turns, sent } = started()
    turns.begin(20_000)
    turns.giveBack()
    turns.giveBack()
    turns.begin(40_000)
    turns.end(10, mark, 40_500, 'late')
    turns.begin(60_000)
    assert.deepEqual(
      sent.map(({ isTurn, isFutile }) => (isTurn ? 'turn' : isFutile && 'futile')),
      ['turn', 'futile', 'turn', 'futile', 'futile'],
    )
  })

  test('a turn that is given back is taken at once, but never before it would have been due', () => {
    for (const [at, dueAtMin, dueAtMax] of [
      [19_900, 20_000, 21_000],
      [3000, 20_000, 20_400],
    ] as const) {
      const { turns } = started()
      turns.receive(turn, 'frozen', at)
      turns.receive(futile, 'another', at + 100)
      assert.ok(turns.dueAt() >= at + turnMs)
      turns.receive(futile, 'frozen', at + 500)
      assert.ok(turns.dueAt() >= dueAtMin && turns.dueAt() <= dueAtMax, `${turns.dueAt()}`)
    }
  })

  test('edges whose endpoints have stalled still take turns with each other', () => {
    for (const pace of ['fresh', 'late', 'stalled'] as const) {
      const { turns } = started()
      turns.end(10, mark, 1000, pace)
      turns.receive(futile, 'stalled', 19_000)
      assert.equal(turns.dueAt() > 39_000, pace === 'stalled', pace)
    }
  })

  test('a reporter is heard again when its report proves true, or the frozen endpoint recovers', () => {
    for (const pace of ['fresh', 'late'] as const) {
      const { turns } = started()
      const isHeard = (block: number): boolean => {
        turns.receive({ block, records: 0, isTurn: false }, 'honest', 10_000)
        return turns.dueAt() < 20_000
      }
      assert.ok(isHeard(12))
      for (const now of [2000, 4000, 6000]) turns.end(10, mark, now, pace)
      assert.ok(!isHeard(20))
      if (pace === 'fresh') turns.confirm(12)
      else turns.end(15, mark, 8000)
      assert.ok(isHeard(20))
    }
  })
})
