import assert from 'node:assert/strict'
import { test } from 'node:test'
import { applicationText, machineState } from './application-state.ts'

const current = { state: 'running', root: 'new' } as const

test('a machine that runs an earlier version does not count as running the application', () => {
  const earlier = { state: 'running', root: 'old' } as const
  const machines = [current, earlier, { ...earlier, failedRoot: 'new' }, { state: 'none', root: '' } as const]
  assert.deepEqual(
    machines.map(machine => machineState(machine, 'new')),
    ['running', 'earlier version', 'update failed', 'standby'],
  )
  assert.match(applicationText({ root: 'new', count: 3, machines }), /on 1 of 3 machines\./)
})

test('autoscaling may use more machines than the count', () => {
  assert.match(applicationText({ root: 'new', count: 1, machines: [current, current] }), /on 2 machines\./)
})
