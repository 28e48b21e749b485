import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerId } from '../peer-id.ts'
import { combineReports, type Report } from './combine-reports.ts'
import { LocalEvidence } from './own-experience.ts'

const edges = Array.from({ length: 20 }, (_, i) => `peer-${i}` as PeerId)
const [self, accused] = edges as [PeerId, PeerId]
const good = { verified: 127, unanswered: 0, wrong: 0 }

/** Every edge had good experience with all others, except for these reports. */
function reportsWith(changes: readonly (Partial<Report> & Pick<Report, 'publisher' | 'about'>)[]): Report[] {
  const isChanged = (publisher: PeerId, about: PeerId): boolean =>
    changes.some(change => change.publisher === publisher && change.about === about)
  return [
    ...edges.flatMap(publisher =>
      edges
        .filter(about => about !== publisher && !isChanged(publisher, about))
        .map(about => ({ ...good, publisher, about })),
    ),
    ...changes.map(change => ({ ...good, ...change })),
  ]
}

test('missing answers count if three edges report them, and less than wrong data', () => {
  const scoreWith = (changes: Partial<Report>, observers: number): number => {
    const publishers = edges.slice(2, 2 + observers)
    const reports = reportsWith(publishers.map(publisher => ({ ...changes, publisher, about: accused })))
    return combineReports(edges, [self], reports).get(accused)!.score
  }
  const slow = { verified: 0, unanswered: 127 }
  assert.equal(scoreWith(slow, 2), scoreWith({ verified: 0 }, 2))
  assert.ok(scoreWith(slow, 3) < scoreWith({ verified: 0 }, 3))
  assert.ok(scoreWith({ wrong: 3 }, 3) < scoreWith({ unanswered: 255 }, 3))
})

test('an edge without reports has a neutral score', () => {
  const [newcomer] = ['new'] as PeerId[]
  const combined = combineReports([...edges, newcomer!], [self], reportsWith([]))
  assert.ok(Math.abs(combined.get(newcomer!)!.score - 0.6) < 1e-9)
  assert.ok(combined.get(accused)!.score > 0.9)
  assert.equal(combineReports([], [], reportsWith([])).size, 0)
})

test('edges gain nothing by praising each other', () => {
  const ring = Array.from({ length: 10 }, (_, i) => `ring-${i}` as PeerId)
  const praise = ring.flatMap(publisher =>
    ring.filter(about => about !== publisher).map(about => ({ ...good, verified: 32_767, publisher, about })),
  )
  const combined = combineReports([...edges, ...ring], [self], [...reportsWith([]), ...praise])
  for (const edge of ring) assert.ok(Math.abs(combined.get(edge)!.score - 0.6) < 1e-6, edge)
})

test('wrong data excludes a peer for ten minutes, unless most peers seem to send it', () => {
  const evidence = new LocalEvidence()
  const [a, b, c, d] = edges as [PeerId, PeerId, PeerId, PeerId]
  for (const peer of [a, b, c, d]) evidence.add(peer, 'verified-data', 0)
  evidence.add(a, 'wrong-data', 0)
  evidence.add(a, 'refused', 0)
  assert.ok(evidence.hasSentWrongData(a, 599_999))
  assert.ok(!evidence.hasSentWrongData(a, 600_000))
  assert.deepEqual(evidence.reportOf(a, 0), { verified: 1, unanswered: 0, wrong: 1 })
  assert.deepEqual(evidence.reportOf(a, 3_600_000), { verified: 0.5, unanswered: 0, wrong: 0 })
  for (const peer of [b, c]) evidence.add(peer, 'wrong-data', 0)
  assert.ok(!evidence.hasSentWrongData(a, 1), 'three of four peers: the fault is here')
})

test('only a majority takes an edge below the neutral score, even if nobody else knows it', () => {
  for (const count of [3, 4, 7, 16])
    for (let critics = 1; critics < count; critics++) {
      const some = edges.slice(0, count)
      const publishers = some.filter(peer => peer !== accused).slice(0, critics)
      const reports = publishers.map(publisher => ({
        ...good,
        verified: 0,
        wrong: 7,
        publisher,
        about: accused,
      }))
      const { score } = combineReports(some, publishers, reports).get(accused)!
      assert.equal(score < 0.6, 2 * critics > count - 1, `${critics} of ${count}`)
    }
})
