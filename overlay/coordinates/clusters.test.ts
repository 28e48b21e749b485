import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import { peerIdOf } from '../peer-id.ts'
import { Clusters, type LabelledPeer } from './clusters.ts'
import { type Label, labelOf, noLabel } from './coordinate.ts'

const self = peerIdOf(new Uint8Array(32).fill(7))
const tuning = { clustersMax: 4, clusterMin: 8 }
const at = (x: number, label: Label = noLabel): LabelledPeer => ({
  label,
  base: { point: [x, 0, 0, 0, 1], error: 0.1 },
})
const many = (count: number, x: number, label: Label = noLabel): LabelledPeer[] =>
  Array.from({ length: count }, (_, i) => at(x + i / count, label))
const own = (x: number, error = 0.1) => ({ point: [x, 0, 0, 0, 1], error })

describe('clusters', () => {
  const rows: [why: string, x: number, error: number, recent: LabelledPeer[], known: number, label: Label][] =
    [
      ['joins the nearest cluster', 90, 0.1, [...many(10, 0, 1), ...many(10, 100, 2)], 20, 2],
      ['joins the only cluster at any distance', 90, 0.1, many(10, 0, 1), 100_000, 1],
      ['joins no cluster without a position', 90, 0.9, many(20, 0, 1), 20, noLabel],
      ['joins no cluster in a small network', 90, 0.1, many(15, 90, 1), 15, noLabel],
      [
        'ignores a label that four others outnumber',
        50,
        0.1,
        [...[1, 2, 3, 4].flatMap(label => many(5, 100 * label, label)), ...many(2, 50, 9)],
        40,
        1,
      ],
    ]
  for (const [why, x, error, recent, known, label] of rows)
    test(why, () => {
      const clusters = new Clusters(self, seededRandom(1), tuning)
      clusters.review(own(x, error), recent, known)
      assert.equal(clusters.label, label)
    })

  test('keeps its label until another is clearly nearer, and drops it in a small network', () => {
    const clusters = new Clusters(self, seededRandom(1), tuning)
    const review = (x: number, known = 100_000): Label => {
      clusters.review(own(x), [...many(10, 0, 1), ...many(10, 100, 2)], known)
      return clusters.label
    }
    assert.deepEqual([review(40), review(52), review(60), review(48), review(48, 3)], [1, 1, 2, 2, noLabel])
  })

  test('a central peer creates a cluster, an outlying one does not', () => {
    const recent = [...many(60, 0), ...many(6, 900)]
    const foundedAt = (x: number): number => {
      let founded = 0
      for (let seed = 0; seed < 100; seed++) {
        const clusters = new Clusters(self, seededRandom(seed), tuning)
        for (let review = 0; review < 20; review++) clusters.review(own(x), recent, recent.length)
        if (clusters.label === labelOf(self)) founded++
      }
      return founded
    }
    assert(foundedAt(0.5) > 20)
    assert(foundedAt(1500) < 3)
  })
})
