// What an edge takes for old when clock.json is new, lost, damaged or from a backup.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { openClockFile, readClockFile } from './clock-file.ts'
import { silentLog } from './log.ts'
import { realClockHistory } from './real-clock-history.ts'

const dayMs = 86_400_000
const yearAgo = Date.now() - 365 * dayMs
const savedAt = (date: number): string => JSON.stringify({ version: 1, date, runningMs: 0, jumps: [] })

for (const [what, text, createdAt, isOld] of [
  ['new', () => undefined, Date.now() - 60_000, true],
  ['lost', () => undefined, yearAgo, false],
  ['intact', () => savedAt(Date.now()), yearAgo, true],
  ['damaged', () => '{"vers', yearAgo, false],
  ['from a backup', () => savedAt(yearAgo), Date.now(), false],
] as const)
  test(`if the file is ${what}, last year's data ${isOld ? 'is old' : 'stays'}, and no jump is reported`, async t => {
    const folder = await mkdtemp(join(tmpdir(), 'inxt-clock-'))
    t.after(() => rm(folder, { recursive: true }))
    const before = realClockHistory.saved()
    t.after(() => realClockHistory.restore(before))
    if (text()) await writeFile(join(folder, 'clock.json'), text()!)
    await (await openClockFile(folder, silentLog, createdAt))[Symbol.asyncDispose]()
    const history = await readClockFile(folder)
    assert.deepEqual([history.hasAge(yearAgo, 7 * dayMs), history.recentJumpMs()], [isOld, 0])
  })

test('a file of release 0.7.0 opens with its jumps', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-clock-'))
  t.after(() => rm(folder, { recursive: true }))
  const before = realClockHistory.saved()
  t.after(() => realClockHistory.restore(before))
  const [file, date] = [join(folder, 'clock.json'), Date.now() - dayMs]
  const jump = { at: 0, byMs: dayMs, isDowntime: false, openMs: dayMs, skippedTo: date }
  await writeFile(file, JSON.stringify({ version: 1, date, runningMs: 0, jumps: [jump] }))
  await (await openClockFile(folder, silentLog))[Symbol.asyncDispose]()
  assert.partialDeepStrictEqual(JSON.parse(await readFile(file, 'utf8')).jumps, [
    { at: 0, byMs: dayMs, isDowntime: false },
    { isDowntime: true },
  ])
})
