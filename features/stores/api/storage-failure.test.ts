import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault, type FaultCode } from '../../../base/fault.ts'
import { fullDiskError } from '../../../services/key-value/api/database-requests.ts'
import { exceptionText, isStorageFailure } from './storage-failure.ts'

const blamesEdges = (code: FaultCode, message: string) =>
  isStorageFailure(encodeURIComponent(`Error: D1_ERROR: ${exceptionText(new Fault(code, message))}`))

test('a full disk is a failure of the edges, and a database at its limit is not', () => {
  assert.equal(blamesEdges('store/full', fullDiskError), true)
  assert.equal(blamesEdges('net/unreachable', 'no leader answers'), true)
  assert.equal(blamesEdges('store/full', 'Exceeded maximum DB size: SQLITE_FULL'), false)
  assert.equal(blamesEdges('input/invalid', 'no such table: products'), false)
})
