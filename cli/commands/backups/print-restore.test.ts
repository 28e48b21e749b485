import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { dailyDataLines, olderStateWarning } from './print-restore.ts'

test('the warning of an older state says what to do about signed zones', () => {
  assert.match(
    olderStateWarning('2027-01-01T00:00'),
    /signed since come back unsigned.*Remove their DS records/,
  )
})

test('the report says that later databases are empty, as the manual shows', async () => {
  const manual = await readFile(
    new URL('../../../docs/features/partners-recovery.md', import.meta.url),
    'utf8',
  )
  const lines = dailyDataLines('…')
  assert.match(lines.join(' '), /database that was created later is empty/)
  for (const line of lines) assert.ok(manual.includes(line), line)
})
