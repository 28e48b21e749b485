// These tests reserve address space, and touch only a few pages of it.

import assert from 'node:assert/strict'
import { totalmem } from 'node:os'
import { test } from 'node:test'
import { allocateTable, noRow, SharedTable } from '../../../base/io/threads/row-table.ts'
import { readRuns } from './pages.ts'

const skip = totalmem() < 5 * 2 ** 30 && 'the kernel refuses to reserve more memory than it has'

test('a table of more than 4 GiB reaches another thread whole', { skip }, () => {
  const memory = allocateTable({ variables: 2 ** 29, columns: 3, rowsMax: 1, buckets: 1 })
  const table = new SharedTable(memory)
  const row = table.transact(() => table.insert(7))
  assert.notEqual(row, noRow)
  assert.equal(new SharedTable(structuredClone(memory)).first(7), row)
})

test('a body is read correctly beyond 4 GiB', { skip }, () => {
  const [run, target] = [Buffer.from(new SharedArrayBuffer(2 ** 32 + 4)), Buffer.alloc(4)]
  run.subarray(2 ** 32).write('last')
  readRuns([run], 2 ** 32, target)
  assert.equal(target.toString(), 'last')
})
