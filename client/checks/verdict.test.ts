import assert from 'node:assert/strict'
import { test } from 'node:test'
import { failed, ok, warning } from './check-result.ts'
import { causedBy, changesFail, isAmong, verdictOf } from './verdict.ts'

const address = '192.0.2.1'

test('a fault of this machine comes first, and no failure advises anything else', () => {
  const cause = failed('address', 'the address is gone', 'Set it up again.')
  const waiting = changesFail('changes', 'the sequencer does not answer', 'Take over.')
  const checks = causedBy(cause, [ok('page', 'is served'), waiting])
  assert.deepEqual(
    checks.map(({ name, state, hint }) => [name, state, hint]),
    [
      ['address', 'warning', cause.hint],
      ['page', 'ok', ''],
      ['changes', 'failed', cause.hint],
    ],
  )
  assert.equal(verdictOf(checks).changes.state, 'failed')
  assert.equal(verdictOf(causedBy(cause, [ok('changes', '')])).changes.state, 'ok')
})

test('a fresh look at the parent zone replaces what the edge remembers of it', () => {
  const remembered = warning('delegation', 'a name server has no address of an edge', 'Correct it.')
  const fresh = ok('delegation', 'names the edges')
  assert.equal(isAmong([fresh], remembered, address), true)
  assert.equal(isAmong([ok('page', 'is served')], remembered, address), false)
  assert.equal(isAmong([fresh], warning('backup', 'failed', 'Repeat it.'), address), false)
})

test('a fault of this machine is left out only if a check of the network fails for it', () => {
  const damage = failed('damage', 'a file is damaged', 'Repair it.')
  assert.equal(isAmong([{ ...damage, what: 'in other words', edge: address }], damage, address), true)
  assert.equal(isAmong([{ ...damage, edge: '192.0.2.2' }], damage, address), false)
  const order = warning('certificate', 'the order was refused', 'Wait.')
  assert.equal(
    isAmong([{ ...failed('certificate', 'has expired', ''), edge: address }], order, address),
    false,
  )
  const split = failed('split', 'the edges have different chains', 'Repair it.')
  assert.equal(isAmong([changesFail('changes', split.what, '')], split, address), true)
  assert.equal(isAmong([changesFail('changes', 'no edge can store a version', '')], split, address), false)
  assert.equal(isAmong([ok('changes', 'can be made')], split, address), false)
})
