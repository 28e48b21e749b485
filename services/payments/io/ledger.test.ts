import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Ledger, openLedgerFile } from './ledger.ts'

test("a ledger takes over the edge's own reports of release 42b76520, once", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-ledger-'))
  using database = await openLedgerFile(folder.path)
  database.exec(`
    CREATE TABLE report1 (start INTEGER, peer TEXT, report TEXT, PRIMARY KEY (start, peer)) STRICT, WITHOUT ROWID;
    CREATE TABLE counted1 (id INTEGER PRIMARY KEY, counted TEXT) STRICT`)
  const uses = ['payer', 'operator'].map(payer => ({
    site: 'app',
    payer,
    service: 'hosting',
    unit: 'cpu-ms',
    amount: 7,
  }))
  const report = (start: number, peer: string) =>
    database
      .prepare('INSERT INTO report1 VALUES (?, ?, ?)')
      .run(start, peer, JSON.stringify({ owner: 'operator', start, prices: { 'cpu-hour': '1' }, uses }))
  report(10, 'self')
  report(20, 'other')
  const ledger = new Ledger(database, 10)
  ledger.importReports('self')
  assert.deepEqual(ledger.reading, { at: 20, counted: {} })
  ledger.add(undefined, ledger.reading)
  report(30, 'self')
  ledger.importReports('self')
  assert.deepEqual([...ledger.payers()], ['payer'])
  assert.deepEqual(
    [...ledger.periodsOf('payer', 0)].map(({ start, uses: [use] }) => [start, use!.unit, use!.amount]),
    [[10, 'reserved-cpu-ms', 7]],
  )
})
