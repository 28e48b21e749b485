import assert from 'node:assert/strict'
import { test } from 'node:test'
import { failed, ok, warning } from '../check-result.ts'
import { causedBy, changesFail, isAmong, verdictOf } from './verdict.ts'

test('a fault of this machine comes first, and no failure advises anything else', () => {
  const cause = failed('address', 'the address is gone', 'Set it up again.')
  const waiting = changesFail('changes', 'the sequencer does not answer', 'Take over.')
  const checks = causedBy(cause, [
    ok('page', 'is served'),
    waiting,
    warning('address', cause.what, cause.hint),
  ])
  assert.deepEqual(
    checks.map(({ name, state, hint }) => [name, state, hint]),
    [
      ['address', 'warning', cause.hint],
      ['page', 'ok', ''],
      ['changes', 'failed', cause.hint],
    ],
  )
  assert.equal(verdictOf(checks).changes.state, 'failed')
  assert.equal(verdictOf(causedBy(cause, [])).changes.state, 'ok')
})

test('a fresh look at the parent zone replaces what the edge remembers of it', () => {
  const remembered = warning('delegation', 'a name server has no address of an edge', 'Correct it.')
  const fresh = ok('delegation', 'names the edges')
  assert.equal(isAmong([fresh], remembered), true)
  assert.equal(isAmong([ok('page', 'is served')], remembered), false)
  assert.equal(isAmong([fresh], warning('backup', 'failed', 'Repeat it.')), false)
})
