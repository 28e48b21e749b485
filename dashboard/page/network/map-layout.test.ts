import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { layOut, type Point, spreadOver } from './map-layout.ts'

const distance = ([x, y]: Point, [otherX, otherY]: Point): number => Math.hypot(x - otherX, y - otherY)

describe('the map of edges', () => {
  test('distances match the round trips', () => {
    // Two pairs of neighbours, far from each other.
    const rtts = [
      [0, 5, 80, 82],
      [5, 0, 81, 80],
      [80, 81, 0, 6],
      [82, 80, 6, 0],
    ]
    const points = layOut(4, (i, k) => rtts[i]![k])
    const far = distance(points[0]!, points[2]!)
    for (const [i, k] of [
      [0, 1],
      [2, 3],
    ] as const)
      assert.ok(distance(points[i]!, points[k]!) < far / 8)
    for (const [x, y] of points) assert.ok(x >= 0 && x <= 1 && y >= 0 && y <= 1)
  })

  test('unknown, single and equal edges have finite points', () => {
    for (const size of [0, 1, 2, 7])
      for (const ms of [undefined, 0, 1e9])
        for (const point of layOut(size, () => ms)) assert.ok(point.every(Number.isFinite), `${size} ${ms}`)
  })

  test('the picture moves little when nothing changes', () => {
    const rtt = (i: number, k: number): number => 10 + 3 * Math.abs(i - k)
    const first = layOut(6, rtt)
    const second = layOut(6, rtt, first)
    for (const [i, point] of second.entries()) assert.ok(distance(point, first[i]!) < 0.1)
  })
})

test('a dead edge keeps its place, and the others fill the map despite one slow round trip', () => {
  const before = layOut(5, () => 1)
  const [dead, ...live] = layOut(5, (i, k) => (i * k === 0 ? undefined : i + k === 3 ? 40 : 1), before)
  assert.deepEqual(dead, before[0])
  const extents = [0, 1].map(axis => {
    const values = live.map(point => point[axis]!)
    return Math.max(...values) - Math.min(...values)
  })
  assert.ok(Math.max(...extents) > 0.99, `${extents}`)
})

test('four neighbours do not cover each other beside a distant edge', () => {
  for (const far of [0, 1, 2, 3, 4]) {
    const laidOut = layOut(5, (i, k) => (i === far || k === far ? 200 : 0.3))
    const points = spreadOver([320, 130], laidOut, 34)
    for (const [i, point] of points.entries()) {
      assert.ok(point[0] >= 0 && point[0] <= 320 && point[1] >= 0 && point[1] <= 130)
      for (const [k, other] of points.entries())
        if (i !== k) assert.ok(distance(point, other) > (i === far ? 60 : 30), `${far}: ${i}, ${k}`)
    }
  }
})
