import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import {
  decodeMeasurement,
  encodeMeasurement,
  measuredBy,
  measurersOf,
  measuringOrder,
  summaryOf,
} from './measurement.ts'

test('every edge is measured by others, who change each day', () => {
  const edges = Array.from({ length: 40 }, (_, i) => `edge-${i}`)
  const days = [1, 2].map(day => measuringOrder(edges, { seed: `${day}`, entrants: new Set(edges) }))
  for (const order of days)
    for (const edge of edges) {
      assert.equal(measuredBy(edge, order).length, 8)
      for (const machine of measuredBy(edge, order)) assert.ok(measurersOf(machine, order).includes(edge))
    }
  assert.notDeepEqual(...(days.map(order => measurersOf('edge-0', order)) as [unknown, unknown]))
  assert.deepEqual(measuredBy('a', ['a', 'b', 'c']), ['b', 'c'], 'a small network')
  assert.deepEqual([measuredBy('a', ['a']), measuredBy('x', edges)], [[], []])
})

test('a few lies change the summary little', () => {
  const now = 100_000
  const honest = [9, 10, 10, 11, 12].map((rate, i) => ({ bytesPerS: rate, uptime: 1, at: now - 1000 * i }))
  const lies = [1e9, 1e9].map(bytesPerS => ({ bytesPerS, uptime: 0, at: now - 5000 }))
  const { bytesPerS, uptime, ageMs, peers } = summaryOf([...honest, ...lies], now)!
  assert.deepEqual({ bytesPerS, uptime, ageMs, peers }, { bytesPerS: 11, uptime: 1, ageMs: 0, peers: 7 })
  assert.equal(summaryOf(honest, now)!.error, 0.05)
  assert.equal(summaryOf(honest.slice(0, 1), now)!.error, 1)
  assert.equal(summaryOf([], now), undefined)
})

test('a measurement has one encoding', () => {
  const measurement = { bytesPerS: 1_000_000, uptime: 0.999 }
  assert.deepEqual(decodeMeasurement(encodeMeasurement(measurement)), measurement)
  for (const text of [
    '{}',
    '{"bytesPerS":1,"uptime":2}',
    '{"bytesPerS":1,"uptime":"0.5"}',
    '{"bytesPerS":1,"uptime":null}',
    '{"bytesPerS":1.5,"uptime":1}',
    '{"bytesPerS":1, "uptime":1}',
  ])
    assert.throws(() => decodeMeasurement(Uint8Array.from([1, ...utf8(text)])), { code: 'bytes/malformed' })
})
