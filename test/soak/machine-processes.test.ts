import assert from 'node:assert/strict'
import { test } from 'node:test'
import { machineOf, processesWith } from './machine-processes.ts'

test('a machine whose first process has ended has no processes to kill', () => {
  assert.deepEqual(processesWith(machineOf('/proc/0')), [])
  assert.deepEqual(processesWith(machineOf('/proc/self')), [])
})
