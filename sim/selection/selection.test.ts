import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { Matrix, syntheticMatrix } from '../coordinates/matrix.ts'
import { compare, react, roundsMax, splitErrorMax } from './comparison.ts'

describe('selection against the central optimum', () => {
  const gaps = syntheticMatrix(60, 4)
  const matrices = [
    gaps,
    syntheticMatrix(5, 2),
    new Matrix('every seventh pair missing', 60, (i, j) =>
      (i * 31 + j) % 7 === 0 ? Number.NaN : gaps.rttMs(i, j),
    ),
    new Matrix('all equal', 20, () => 30),
    new Matrix('microseconds', 30, (i, j) => 1e3 * (1 + i + j)),
  ]
  for (const matrix of matrices)
    test(matrix.name, () => {
      for (const tolerance of [0.001, 0.05]) {
        const { ours, optimum, costOverOptimum, rounds, roundRobin } = compare(matrix, 1, tolerance)
        assert.ok(costOverOptimum >= 0 && costOverOptimum <= 0.01, `cost ${costOverOptimum}`)
        assert.ok(ours.splitError <= splitErrorMax, `split ${ours.splitError}`)
        assert.ok(rounds <= roundsMax, `${rounds} rounds`)
        assert.ok(roundRobin.costMs >= optimum.costMs * 0.999)
      }
    })
})

test('a dead edge and a flash crowd are handled within three rounds', () => {
  const { deadEdge, crowd } = react(syntheticMatrix(120, 1), 1)
  assert.ok(deadEdge <= 1 && crowd <= 3, `${deadEdge}, ${crowd}`)
})

test('a matrix without enough round trips is refused', () =>
  assert.throws(
    () => compare(new Matrix('sparse', 30, (i, j) => (i === j + 1 ? 5 : Number.NaN)), 1, 0.01),
    error => isFault(error, 'input/invalid'),
  ))
