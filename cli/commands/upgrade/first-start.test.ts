// test/upgrade/changed-tag.ts starts real releases.

import assert from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { type TestContext, test } from 'node:test'
import { silentLog } from '../../../base/io/log.ts'
import { folderFormat, formatOfFolder } from '../../../services/io/folder-format.ts'
import { beginUpgrade, deleteOldSavedData, noteRelease } from './first-start.ts'
import { restoreSavedData } from './saved-data.ts'
import { hasSavedSince, readNote, upgradePaths, writeFailure, writeNote } from './upgrade-note.ts'

function openFolder(t: TestContext, format: number) {
  const data = mkdtempSync(join(tmpdir(), 'inxt-first-start-'))
  t.after(() => rmSync(data, { recursive: true }))
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(data, path)), { recursive: true })
    writeFileSync(join(data, path), text)
  }
  write('format.json', JSON.stringify({ version: format }))
  write('own.deny', 'first')
  const paths = upgradePaths(data)
  if (format === folderFormat) write(relative(data, paths.note), '{ "version": 1, "release": "A" }')
  return {
    data,
    paths,
    write,
    read: (path: string) => readFileSync(join(data, path), 'utf8'),
    saved: () => readFileSync(join(paths.saved, 'own.deny'), 'utf8'),
    start: (release: string) => beginUpgrade(data, silentLog, release),
  }
}

test('each release saves the data once, and neither a restart loop nor going back replaces the copy', async t => {
  const { data, write, saved, start } = openFolder(t, folderFormat)
  assert.match((await start('B'))!.wayBack, /^Start inxt A again/)
  write('own.deny', 'second')
  assert.ok(await start('B'))
  assert.equal(saved(), 'first')
  await noteRelease(data, undefined, 'B')
  assert.equal(await start('B'), undefined)

  assert.equal((await start('C'))!.from, 'B')
  await noteRelease(data, undefined, 'C')
  write('own.deny', 'third')
  assert.equal(await start('B'), undefined)
  assert.equal(saved(), 'second')
})

test('only a new copy counts as saved, not an old one that has stayed or was deleted', async t => {
  const { data, start } = openFolder(t, folderFormat)
  const old = { release: 'B', saved: { release: 'A', format: folderFormat, createdAt: '2020-01-01T00:00Z' } }
  await writeNote(data, old)
  assert.equal(hasSavedSince(old, await readNote(data)), false)
  assert.equal(hasSavedSince(old, { release: 'C' }), false)
  await start('C')
  assert.equal(hasSavedSince(old, await readNote(data)), true)
})

test('a failed release is refused until another one has run, or the operator insists', async t => {
  const { data, paths, start } = openFolder(t, folderFormat)
  await start('B')
  await writeFailure(data, { release: 'B', what: 'no HTTPS', failedAt: Date.now() })
  await assert.rejects(start('B'), /inxt B has failed its smoke test: no HTTPS/)
  assert.ok(await start('C'))
  process.env['INXT_SKIP_TRIAL'] = 'on'
  assert.ok(await start('B').finally(() => delete process.env['INXT_SKIP_TRIAL']))
  rmSync(paths.failure)
  assert.ok(await start('B'))
})

test('a failed release is tested again later, and keeps the saved data', async t => {
  const { data, write, saved, start } = openFolder(t, folderFormat)
  await start('B')
  write('own.deny', 'second')
  await writeFailure(data, { release: 'B', what: 'a slow machine', failedAt: Date.now() - 16 * 60_000 })
  assert.ok(await start('B'))
  assert.equal(saved(), 'first')
})

test('sandboxes are compared only under the same kernel', async t => {
  const { data, start } = openFolder(t, folderFormat)
  const working = { works: true, what: 'run in a sandbox' }
  const sandbox = { functions: working, stores: working }
  await noteRelease(data, sandbox, 'A')
  assert.deepEqual((await start('B'))!.earlierSandbox, sandbox)
  await writeNote(data, { release: 'A', sandbox, kernel: '2.6.32' })
  assert.equal((await start('B'))!.earlierSandbox, undefined)
})

test('a restored backup is neither copied nor tested', async t => {
  const { write, start } = openFolder(t, 2)
  write('chain/from-backup', '')
  assert.equal(await start('B'), undefined)
})

test('the saved data is deleted after 30 days', async t => {
  const { data, paths, saved, start } = openFolder(t, folderFormat)
  await start('B')
  await noteRelease(data, undefined, 'B')
  // The jump of a year adds no age.
  let passedMs = 29 * 86_400_000
  const [steady, date] = [performance.now(), Date.now() + 365 * 86_400_000]
  t.mock.method(performance, 'now', () => steady + passedMs)
  t.mock.method(Date, 'now', () => date + passedMs)
  await deleteOldSavedData(data, silentLog)
  assert.equal(saved(), 'first')
  passedMs += 2 * 86_400_000
  await deleteOldSavedData(data, silentLog)
  assert.ok(!existsSync(paths.saved) && !existsSync(paths.outdated))
  assert.equal((await readNote(data))?.saved, undefined)
})

test('the data of an edge that runs in another container is not converted', async t => {
  const { data, start } = openFolder(t, 1)
  using database = new DatabaseSync(join(data, 'values.sqlite'))
  database.exec('PRAGMA locking_mode = EXCLUSIVE; CREATE TABLE kept (value)')
  await assert.rejects(start('B'), /an edge is running/)
  assert.equal(await formatOfFolder(data), 1)
})

test('data is converted only when it is saved, and newer data is refused', async t => {
  const { data, paths, write, saved, start } = openFolder(t, 1)
  writeFileSync(paths.folder, 'a file in place of the folder')
  await assert.rejects(start('B'), /cannot be saved before its conversion/)
  assert.equal(await formatOfFolder(data), 1)
  rmSync(paths.folder)
  await start('B')
  write('own.deny', 'converted')
  for (const release of ['B', 'C']) assert.match((await start(release))!.wayBack, /--before-upgrade/)
  assert.equal(saved(), 'first')
  write('format.json', JSON.stringify({ version: folderFormat + 1 }))
  await assert.rejects(start('B'), /cannot open the newer data/)
})

test('an interrupted restore keeps the edge down, and is completed without a loss', async t => {
  const { data, paths, write, read, start } = openFolder(t, 1)
  write('sites.json', '[]')
  write('hosting/claims.json', 'first')
  await start('B')
  const staying = ['blocks/shards/ab/block', 'hosting/volumes/app/vote.json', 'hosting/volumes/app/disk.img']
  const replaced = ['own.deny', 'sites.json', 'hosting/claims.json', 'stores.sqlite-wal']
  for (const path of [...staying, ...replaced]) write(path, 'newer')
  // The state after the first file was moved.
  mkdirSync(paths.replaced)
  renameSync(join(data, 'stores.sqlite-wal'), join(paths.replaced, 'stores.sqlite-wal'))
  await assert.rejects(start('B'), /was interrupted/)

  const newerData = await restoreSavedData(data)
  assert.equal(await formatOfFolder(data), 1)
  assert.deepEqual(['own.deny', 'hosting/claims.json'].map(read), ['first', 'first'])
  for (const path of staying) assert.equal(read(path), 'newer')
  for (const path of replaced) assert.equal(readFileSync(join(newerData, path), 'utf8'), 'newer')
  assert.ok(existsSync(join(data, 'chain', 'from-backup')))
  assert.ok(await start('B'))
})
