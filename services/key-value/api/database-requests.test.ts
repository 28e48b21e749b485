// The advice for the errors of a database.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runOperation } from './database-requests.ts'

test('only an error in the SQL gets the advice to correct it', async () => {
  for (const [error, hint] of [
    ['disk I/O error: SQLITE_IOERR', /disks/],
    [
      'the migration 1.sql failed, so none was applied: unable to open database file: SQLITE_CANTOPEN',
      /disks/,
    ],
    ['the file of a database cannot be written: ENOSPC', /free some space/],
    ['no such table: SQLITE_IOERR: SQLITE_ERROR', /Correct the SQL/],
  ] as const) {
    const access = { run: async () => ({ error, version: 0 }) }
    await assert.rejects(runOperation(access, 'main', 'restore', { point: '1' } as never), { hint })
  }
})
