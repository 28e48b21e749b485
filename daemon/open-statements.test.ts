import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import * as v from 'valibot'
import { parseChecksummed } from '../base/checksummed-json.ts'
import { silentLog } from '../base/io/log.ts'
import { openDamagedFiles } from '../services/backups/io/watch-damage.ts'
import { tableFiles } from '../services/io/open-statements.ts'
import { StatementTable } from '../services/statement-table.ts'

/** The first letter of a statement is its subject. */
async function setUp(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-statements-'))
  const stack = new AsyncDisposableStack()
  t.after(async () => {
    await stack.disposeAsync()
    await rm(folder, { recursive: true })
  })
  const open = async () => {
    const damage = await openDamagedFiles({ folder, log: silentLog })
    const openFile = tableFiles({ folder, damage, log: silentLog, stack })
    const table = new StatementTable({
      openFile,
      isRegistered: label => label !== 'expired',
      bytesMax: 40_000,
    })
    const statements = await table.open<string>({
      name: 'words',
      schema: v.string(),
      subjectOf: text => text[0]!,
      judge: () => 'new',
      isNeeded: (_, text) => text !== 'ended',
    })
    return { statements, prune: () => [...table.prune()] }
  }
  return { folder, open }
}

test('a statement is on the disk when it is confirmed', async t => {
  const { folder, open } = await setUp(t)
  const { statements } = await open()
  statements.add('shop', 'a1')
  await statements.saved()
  const json = parseChecksummed(await readFile(join(folder, 'statements', 'words.json'), 'utf8'))
  assert.deepEqual(json, { version: 1, statements: [['shop', 'a1']] })
})

const tableOf = (...statements: unknown[]) => ({
  version: 1,
  statements: statements.map(one => ['shop', one]),
})

test('the last statement about a subject counts, and one of a later release stays', async t => {
  const { folder, open } = await setUp(t)
  const file = join(folder, 'statements', 'words.json')
  await mkdir(join(folder, 'statements'))
  await writeFile(file, JSON.stringify(tableOf('a1', 'a2', { later: [1] })))
  const { statements } = await open()
  statements.add('shop', 'b1')
  await statements.saved()
  assert.deepEqual(parseChecksummed(await readFile(file, 'utf8')), tableOf({ later: [1] }, 'a2', 'b1'))
})

test('a full table refuses large names but not small ones, and drops expired names only then', async t => {
  const { statements, prune } = await (await setUp(t)).open()
  assert.throws(() => statements.add('large', 'a'.repeat(50_000)), { code: 'bytes/too-large' })
  for (const label of ['expired', 'small']) statements.add(label, label === 'small' ? 'ended' : 'a')
  prune()
  assert.deepEqual(statements.labels(), ['expired'])
  statements.add('large', 'a'.repeat(39_900))
  assert.throws(() => statements.add('large', 'b'.repeat(200)), { code: 'store/full' })
  for (let i = 0; i < 5; i++) statements.add(`small${i}`, 'a'.repeat(7900))
  assert.throws(() => statements.add('small', 'a'.repeat(8000)), { code: 'store/full' })
  prune()
  assert.equal(statements.get('expired', 'a'), undefined)
})
