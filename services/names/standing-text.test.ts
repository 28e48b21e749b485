import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settingsFrom } from '../../config/merge-settings.ts'
import { endpointProblem, leavesDns } from './standing-text.ts'

test('an edge that is behind leaves DNS if it serves only paying owners', () => {
  const behind = { isCurrent: false, isBehind: true, isIncomplete: false }
  const lenient = { ...settingsFrom([]), 'payments.prices': 'gb=1' }
  const strict = { ...lenient, 'payments.credit': '0' }
  assert.ok(leavesDns(strict, behind))
  assert.match(endpointProblem(strict, behind)!, /payments\.credit/)
  assert.ok(!leavesDns(lenient, behind))
  assert.ok(!leavesDns(strict, { ...behind, isBehind: false }))
})
