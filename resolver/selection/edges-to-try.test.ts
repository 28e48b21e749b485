import assert from 'node:assert/strict'
import { test } from 'node:test'
import { edgesToTry } from './edges-to-try.ts'

/** Positions on a line, in ms. */
const edges = [0, 10, 100, 110, 300]

test('tries the unmeasured edges that can be nearer than the best measured one, best prospects first', () => {
  const rows: [what: string, measured: [number, number][], countMax: number, want: number[]][] = [
    ['a client at 105, far from the first edge', [[0, 105]], 2, [100, 110]],
    ['the same with one address left', [[0, 105]], 1, [100]],
    [
      'a client beside its best edge',
      [
        [0, 1],
        [300, 299],
      ],
      2,
      [],
    ],
    ['all are measured', edges.map(edge => [edge, 50]), 2, []],
    ['nothing is measured', [], 2, [0, 10]],
  ]
  for (const [what, measured, countMax, want] of rows)
    assert.deepEqual(
      edgesToTry(edges, new Map(measured), (a, b) => Math.abs(a - b), countMax),
      want,
      what,
    )
  assert.deepEqual(
    edgesToTry([1, 2], new Map([[1, 5]]), () => undefined, 2),
    [2],
    'unknown distances',
  )
})
