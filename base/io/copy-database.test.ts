import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { type TestContext, test } from 'node:test'
import { copyDatabase } from './copy-database.ts'
import { inOneStep, openDatabase } from './database.ts'
import { eventually } from './eventually.ts'
import { startInterval } from './interval.ts'

async function temporaryFolder(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-copy-'))
  t.after(() => rm(folder, { recursive: true }))
  return folder
}

test('a database that keeps restarting its log is copied whole', async t => {
  const folder = await temporaryFolder(t)
  const [path, to] = [join(folder, 'busy.sqlite'), join(folder, 'copy.sqlite')]
  const schema = 'CREATE TABLE counts (n INTEGER, bytes BLOB); INSERT INTO counts VALUES (0, 0), (0, 0)'
  using database = await openDatabase({ path, bytesMax: 1e9, schema, mayLoseLatest: true, onBroken() {} })
  database.exec('CREATE TABLE filling AS SELECT zeroblob(50e6)')
  const isPaused = () => database.prepare('PRAGMA wal_autocheckpoint').get()!['wal_autocheckpoint'] === 0
  let [count, wasPaused] = [0, false]
  const write = async (): Promise<void> => {
    wasPaused ||= isPaused()
    const bytes = wasPaused ? 10 : 600_000
    inOneStep(database, () => {
      for (const row of [1, 2])
        database.exec(`UPDATE counts SET n = n + 1, bytes = randomblob(${bytes}) WHERE rowid = ${row}`)
    })
    count++
  }
  await write()
  const stop = startInterval(1, write, assert.ifError)
  t.after(stop)
  await copyDatabase(path, to)
  using copy = new DatabaseSync(to)
  const [first, second] = copy.prepare('SELECT n FROM counts').all()
  assert.equal(first!['n'], second!['n'])
  assert.ok(Number(first!['n']) >= 1 && Number(first!['n']) <= count)
  assert.ok(!(await readdir(folder)).includes('busy.sqlite-pause'))
  await eventually(
    'the log is small again',
    async () => !isPaused() && (await stat(`${path}-wal`)).size < 4e6,
  )
  stop()
})

test('a damaged database is not taken for a copy', async t => {
  const folder = await temporaryFolder(t)
  await writeFile(join(folder, 'bad.sqlite'), Buffer.alloc(8192, 'no database'))
  await assert.rejects(copyDatabase(join(folder, 'bad.sqlite'), join(folder, 'copy')), {
    code: 'state/broken',
  })
})
