import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ChangeLog } from '../../../resolver/changes/change-log.ts'
import {
  adding,
  changeOf,
  dataAt,
  date,
  logWith,
  owner,
  withChanges,
} from '../../../resolver/changes/testing-changes.ts'
import { LogFile } from '../../domains/io/log-file.ts'
import { raiseSerials, recordsWith } from './restored-zones.ts'

async function folderWith(log: ChangeLog) {
  const folder = await mkdtempDisposable(join(tmpdir(), 'inxt-zones-'))
  const file = new LogFile(join(folder.path, 'domains', 'example.json'))
  await file.write(new ChangeLog(log.id), log)
  return { ...folder, file }
}

test('the raised serial reaches an edge that has later changes, and undoes none of them', async () => {
  const saved = await logWith('www A 192.0.2.1')
  await using folder = await folderWith(saved)
  await raiseSerials(folder.path, 'test', Date.UTC(2026, 0, 2), owner)
  const restored = await folder.file.read('test')
  assert.equal(restored.count, 86_400)
  const later = await changeOf(saved, adding('mail A 192.0.2.2'))
  for (const log of [withChanges(restored, later), withChanges(saved, later, ...restored.changes)]) {
    assert.equal(log.count, restored.count)
    assert.deepEqual([dataAt(log, 'www', 'A'), dataAt(log, 'mail', 'A')], [['192.0.2.1'], ['192.0.2.2']])
  }
})

test('a restore of the oldest backup passes the serials of all earlier restores', async () => {
  const saved = await logWith()
  await using restoredOften = await folderWith(saved)
  for (const minute of [1, 2, 3])
    await raiseSerials(restoredOften.path, 'test', date + minute * 60_000, owner)
  await using oldest = await folderWith(saved)
  await raiseSerials(oldest.path, 'test', date + 4 * 60_000, owner)
  assert.ok((await oldest.file.read('test')).count > (await restoredOften.file.read('test')).count)
})

test('finds an address in any record, but not as part of another address', async () => {
  const log = await logWith(
    '@ TXT "v=spf1 ip4:192.0.2.1/32 -all"',
    'a A 192.0.2.1',
    'b A 192.0.2.10',
    'c AAAA 2001:db8::1',
    'd TXT "v=spf1 ip6:2001:DB8::1 -all"',
    'e AAAA 2001:db8::1:1',
  )
  await using folder = await folderWith(log)
  const found = await recordsWith(folder.path, 'test', ['192.0.2.1', '2001:db8::1'])
  assert.deepEqual(
    found.map(line => line.split(' ')[1]),
    ['@', 'a', 'c', 'd'],
  )
})
