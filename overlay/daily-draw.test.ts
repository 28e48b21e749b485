import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Draw } from './daily-draw.ts'
import { measuredBy, measurersOf, measuringOrder } from './offers/measurement.ts'
import { auditorsOf } from './reputation/audit-rounds.ts'

const keys = (prefix: string, length: number): string[] => Array.from({ length }, (_, i) => `${prefix}-${i}`)
const edges = keys('edge', 200)
const today: Draw = { seed: '0x01', entrants: new Set(edges) }
const tried = keys('tried', 500)
const all = [...edges, ...tried]

test('no key that is chosen after the seed audits or measures anybody', () => {
  for (const edge of edges.slice(0, 20))
    assert.deepEqual(auditorsOf(edge, all, today), auditorsOf(edge, edges, today))
  assert.deepEqual(measuringOrder(all, today), measuringOrder(edges, today))
})

test('a new edge gets the same auditors with every key', () => {
  const auditors = tried.slice(0, 20).map(key => auditorsOf(key, [...edges, key], today).join())
  assert.equal(new Set(auditors).size, 1)
})

test('keys that were chosen for one seed are of no use with the next', () => {
  const victim = edges[0]!
  const entrants = new Set(all)
  const chosen = auditorsOf(victim, all, { ...today, entrants })
  const next = auditorsOf(victim, all, { seed: '0x02', entrants })
  assert.ok(next.filter(edge => chosen.includes(edge)).length <= 1)
  const measurers = ['0x01', '0x02'].map(seed => measurersOf(victim, measuringOrder(all, { seed, entrants })))
  assert.ok(measurers[0]!.filter(edge => measurers[1]!.includes(edge)).length <= 2)
})

test('a young network fills the places with new edges', () => {
  const young: Draw = { seed: '0x01', entrants: new Set(edges.slice(0, 3)) }
  const auditors = auditorsOf(edges[0]!, edges, young)
  assert.deepEqual([auditors.length, new Set(auditors.slice(0, 2))], [7, new Set(edges.slice(1, 3))])
  assert.equal(measuredBy(edges[9]!, measuringOrder(edges, young)).length, 8)
})
