import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noDraw } from '../daily-draw.ts'
import type { PeerId } from '../peer-id.ts'
import { auditBytes } from '../records/value-formats.ts'
import { type AuditReport, AuditRounds, auditorsOf, commitMs, commitmentOf, roundMs } from './audit-rounds.ts'

const edges = Array.from({ length: 20 }, (_, i) => `peer-${i}` as PeerId)
const about = edges[0]!
const auditors = auditorsOf(about, edges, noDraw)
const others = edges.filter(edge => edge !== about && !auditors.includes(edge))
const nonceOf = (publisher: PeerId): Uint8Array => new Uint8Array(auditBytes).fill(edges.indexOf(publisher))

const committed = (publisher: PeerId, isWrong = true): AuditReport => {
  const edge = { publisher, about }
  return { ...edge, audit: commitmentOf(edge, isWrong, nonceOf(publisher)) }
}
const revealed = (publisher: PeerId, isWrong = true): AuditReport => {
  return { publisher, about, audit: { kind: isWrong ? 'wrong' : 'right', bytes: nonceOf(publisher) } }
}

/** Whether the edge is excluded after these reports were read one after the other. */
function isExcludedAfter(...readings: (readonly [at: number, reports: readonly AuditReport[]])[]): boolean {
  const rounds = new AuditRounds(() => noDraw)
  for (const [at, reports] of readings) rounds.update(reports, at)
  return rounds.isExcluded(about, edges)
}

test('an edge is excluded by most of its auditors, if their results were committed in time', () => {
  assert.equal(auditors.length, 7)
  const [first, ...rest] = auditors as [PeerId, ...PeerId[]]
  const [four, copiers] = [auditors.slice(0, 4), auditors.slice(1)]
  const open = [0, [committed(first)]] as const
  const rows: [what: string, isExcluded: boolean, ...readings: Parameters<typeof isExcludedAfter>][] = [
    ['four auditors', true, [0, four.map(one => committed(one))], [5000, four.map(one => revealed(one))]],
    [
      'three',
      false,
      [0, four.slice(1).map(one => committed(one))],
      [5000, four.slice(1).map(one => revealed(one))],
    ],
    ['no auditors', false, [0, others.map(one => committed(one))], [5000, others.map(one => revealed(one))]],
    ['hashes only', false, [0, auditors.map(one => committed(one))]],
    ['copies without a hash', false, open, [5000, auditors.map(one => revealed(one))]],
    [
      'copies with a late hash',
      false,
      open,
      [commitMs + 1, [revealed(first), ...copiers.map(one => committed(one))]],
      [commitMs + 2, auditors.map(one => revealed(one))],
    ],
    [
      'other results than committed',
      false,
      [0, [committed(first), ...rest.map(one => committed(one, false))]],
      [5000, auditors.map(one => revealed(one))],
    ],
    [
      'results that are withdrawn',
      false,
      [0, four.map(one => committed(one))],
      [5000, four.map(one => revealed(one))],
      [6000, []],
    ],
    [
      'results of a round, during the next one',
      true,
      [0, four.map(one => committed(one))],
      [5000, four.map(one => revealed(one))],
      [roundMs + 1, [...four.map(one => revealed(one)), committed(others[0]!)]],
    ],
    ['all results at once, after a start', true, [0, four.map(one => revealed(one))]],
  ]
  for (const [what, isExcluded, ...readings] of rows)
    assert.equal(isExcludedAfter(...readings), isExcluded, what)
})

test('a result may be shown when every auditor has committed one, or nobody can any more', () => {
  const rounds = new AuditRounds(() => noDraw)
  rounds.update([committed(auditors[0]!)], 0)
  assert.ok(rounds.isOpen(about, commitMs - 1))
  assert.ok(!rounds.mayReveal(about, edges, commitMs))
  assert.ok(rounds.mayReveal(about, edges, 2 * commitMs))
  rounds.update(
    auditors.map(one => committed(one)),
    1,
  )
  assert.ok(rounds.mayReveal(about, edges, 1))
  assert.ok(!rounds.isOpen(edges[1]!, 1))
})
