import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { pino } from 'pino'
import { runToEnd } from '../../../base/work-in-steps.ts'
import { parseName } from '../../wire/name.ts'
import { createZone } from '../../zone/build-zone.ts'
import { readZone } from '../../zone/parse-zone-file.ts'
import type { Zone } from '../../zone/zone.ts'
import { createJournal } from '../ixfr-journal.ts'
import { openJournalFiles } from './ixfr-journal-files.ts'

const apex = parseName('example.com')
const zoneOf = (serial: number): Zone =>
  createZone(readZone(`@ 60 SOA ns h ${serial} 1 1 1 1\n@ 60 NS ns.example.\n`, apex).records, apex)

test('a journal survives a restart, unless the zone file differs or the journal is damaged', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-journal-'))
  t.after(() => rm(folder, { recursive: true }))
  const reported: string[] = []
  const log = pino({}, { write: (line: string) => void reported.push(JSON.parse(line).msg) })
  const journalFilesOf = (digest: string) => openJournalFiles(join(folder, 'made'), () => digest, log)
  const [older, newer] = [zoneOf(1), zoneOf(2)]
  assert.equal(await journalFilesOf('one').read(newer), undefined)
  const journal = createJournal()
  runToEnd(journal.record(older, newer))
  const kept = journal.entryFor(newer)!
  await journalFilesOf('one').write(newer, kept)
  assert.deepEqual(await readdir(join(folder, 'made')), ['example.com.journal'])
  assert.deepEqual(await journalFilesOf('one').read(newer), kept)
  assert.equal(await journalFilesOf('another').read(newer), undefined)
  assert.deepEqual(reported, [])
  const file = join(folder, 'made', 'example.com.journal')
  // It contains data that requires a key.
  assert.equal((await stat(file)).mode & 0o777, 0o600)
  await writeFile(file, (await readFile(file)).subarray(0, -1))
  assert.equal(await journalFilesOf('one').read(newer), undefined)
  assert.deepEqual(reported, ['cannot read the journal of a zone: secondaries get complete transfers'])
  // A file in the place of the folder is logged and affects nothing else.
  await openJournalFiles(file, () => 'one', log).write(newer, kept)
  assert.deepEqual(reported.slice(1), ['cannot store the journal of a zone'])
})

test('a pipe in the place of a journal does not block', { timeout: 120_000 }, async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-journal-'))
  t.after(() => rm(folder, { recursive: true }))
  const lines: string[] = []
  const log = pino({}, { write: (line: string) => void lines.push(JSON.parse(line).why) })
  execFileSync('mkfifo', [join(folder, 'example.com.journal')])
  assert.equal(await openJournalFiles(folder, () => 'one', log).read(zoneOf(1)), undefined)
  assert.deepEqual(lines, ['it is not a file'])
})
