import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AuditRounds } from '../../overlay/reputation/audit-rounds.ts'
import { excludedMs, LocalEvidence } from '../../overlay/reputation/own-experience.ts'
import { createAssessment } from './edge-scores.ts'

test('an edge cannot end its exclusion by leaving gossip', () => {
  let isAccused = true
  const rounds: Partial<AuditRounds> = { update() {}, isExcluded: peer => isAccused && peer === 'liar' }
  const draw = () => ({ seed: '0x01', entrants: new Set<string>() }) as never
  const assessment = createAssessment('self', new LocalEvidence(), rounds as AuditRounds, draw)
  const isExcludedAmong = (edges: string[], now: number): boolean => {
    assessment.update(edges, [], now)
    return assessment.isExcluded('liar')
  }
  assert.equal(isExcludedAmong(['self', 'liar'], 0), true)
  assert.equal(isExcludedAmong(['self'], excludedMs), true)
  assert.equal(isExcludedAmong(['self'], excludedMs + 1), false)
  assert.equal(isExcludedAmong(['self', 'liar'], 2 * excludedMs), true)
  isAccused = false
  assert.equal(isExcludedAmong(['self', 'liar'], 2 * excludedMs + 1), false)
})
