import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { describe, test } from 'node:test'
import { wideTuning } from '../../overlay/coordinates/coordinates-options.ts'
import { matrixPath } from '../io/measured-matrices.ts'
import { CoordinateGroup } from './coordinate-world.ts'
import { coldStart, smallNetwork, steadiness, systems, withLiars } from './experiments.ts'
import { Matrix, parseMatrix, syntheticMatrix } from './matrix.ts'

const read = (file: string): Matrix => parseMatrix(file, readFileSync(matrixPath(file)!, 'utf8'))
const first = (matrix: Matrix, count: number): Matrix => matrix.part([...Array(count).keys()])

describe('coordinates on measured matrices', () => {
  // No installation can supply the matrices, so these tests do not count as skipped without them.
  if (matrixPath('') === undefined) return

  test('PCoord needs half the samples of Vivaldi, and the combination with Pharos is best on short links', () => {
    const matrix = first(read('planetlab490_median.csv'), 50)
    const [vivaldi, pharos, pcoord, product] = (['vivaldi', 'pharos', 'pcoord', 'pharosPcoord'] as const).map(
      name => systems[name](matrix, 1),
    )
    assert.equal(vivaldi!.samples, 1000)
    assert(pharos!.samples > 1000 && pcoord!.samples === 512 && product!.samples <= 512)
    assert(pcoord!.median < 0.8 * vivaldi!.median, `${pcoord!.median} of ${vivaldi!.median}`)
    assert(product!.median < 0.063, `${product!.median}`)
    assert(product!.p90 < 0.32 && product!.hit20 > 0.49, `${product!.p90} ${product!.hit20}`)
    assert(product!.short < 0.7 * vivaldi!.short, `${product!.short} of ${vivaldi!.short}`)
  })

  test('cold start: below .11 after 10 updates with 10 references', () => {
    const { median, samples } = coldStart(first(read('planetlab490_median.csv'), 100), 1)
    assert(samples === 100 && median <= 0.11, `${median}`)
  })

  for (const kind of ['random', 'repulsion'] as const)
    test(`honest pairs stay below .11 with a fifth of ${kind} liars`, () => {
      const { median } = withLiars(first(read('wonder242_min.csv'), 40), 1, kind, 0.2)
      assert(median <= 0.11, `${median}`)
    })

  for (const [file, count] of [
    ['aws21.csv', 5],
    ['aws21.csv', 12],
    ['wonder242_min.csv', 12],
  ] as const)
    test(`${count} peers of ${file} are below .15 after 60 s with a probe every 400 ms`, () => {
      const { median, samples } = smallNetwork(read(file), 1, count)
      assert(samples === 150 && median < 0.15, `${median}`)
    })

  test('both filters reduce movement and error', () => {
    const matrix = first(read('planetlab490_median.csv'), 30)
    const off = steadiness(matrix, 1, { latencyWindow: 1, updateShare: 1 }, 300)
    const on = steadiness(matrix, 1, { latencyWindow: 4, updateShare: 0.5 }, 300)
    assert(on.movementMsPerS < 0.6 * off.movementMsPerS, `${on.movementMsPerS} of ${off.movementMsPerS}`)
    assert(on.median < 0.8 * off.median, `${on.median} of ${off.median}`)
  })
})

describe('coordinates on any matrix', () => {
  test('ignoring the worst references keeps honest pairs below .055 with a fifth of liars', () => {
    for (const kind of ['random', 'repulsion'] as const) {
      const { median } = withLiars(syntheticMatrix(40, 1), 1, kind, 0.2)
      assert(median <= 0.055, `${kind}: ${median}`)
    }
  })

  const odd: [what: string, matrix: Matrix][] = [
    ['five peers', syntheticMatrix(5, 1)],
    ['equal round trips', parseMatrix('flat', `${'30,30,30,30,30,30\n'.repeat(6)}`)],
    ['no measurements', new Matrix('blank', 5, () => Number.NaN)],
    ['an isolated peer', parseMatrix('alone', '0,9,9,9,\n9,0,9,9,\n9,9,0,9,\n9,9,9,0,\n,,,,0\n')],
  ]
  for (const [what, matrix] of odd)
    test(`every system terminates: ${what}`, () => {
      for (const system of Object.values(systems)) {
        const { median, samples } = system(matrix, 1)
        assert(samples <= 2100 && !(median > 1), `${median}`)
      }
    })

  test('the same seed gives the same coordinates', () => {
    const simulate = (): string => {
      const group = new CoordinateGroup({
        matrix: syntheticMatrix(20, 1),
        seed: 5,
        tuning: wideTuning,
        periodMs: 1000,
      })
      group.run(40)
      return group.nodes.map(node => Buffer.from(node.own()).toString('hex')).join()
    }
    assert.equal(simulate(), simulate())
  })
})
