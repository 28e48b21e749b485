import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { ChangeLog } from '../../../resolver/changes/change-log.ts'
import { adding, edited, logWith } from '../../../resolver/changes/testing-changes.ts'
import { LogFile } from './log-file.ts'

async function start(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-log-'))
  t.after(() => rm(folder, { recursive: true }))
  const path = join(folder, 'log.json')
  const [file, log] = [new LogFile(path), await logWith('a TXT first')]
  await file.write(new ChangeLog(log.id), log)
  return { path, file, log, idsOnDisk: async () => (await new LogFile(path).read('test')).ids() }
}

test('a file of release 0.3.0 opens, and stays one JSON object of that format', async t => {
  const { path, log, idsOnDisk } = await start(t)
  const { domain, owner } = log.id
  await writeFile(path, JSON.stringify({ version: 1, domain, owner, changes: log.beyond([]) }))
  const file = new LogFile(path)
  let before = await file.read('test')
  assert.equal(before.digest, log.digest)
  for (const line of ['b TXT 1', 'c TXT 2']) {
    const after = await edited(before, adding(line))
    await file.write(before, after)
    assert.deepEqual(JSON.parse(await readFile(path, 'utf8')).changes, after.beyond([]))
    assert.deepEqual(await idsOnDisk(), after.ids())
    before = after
  }
})

test('changes are added to the file, which is rewritten only when most of it is obsolete', async t => {
  let { path, file, log, idsOnDisk } = await start(t)
  const sizes: number[] = []
  for (let i = 0; i < 40; i++) {
    const entries = [{ ttlS: 60, data: `"${i}" ${`"${'x'.repeat(250)}" `.repeat(100)}`.trim() }]
    const next = await edited(log, draft => draft.replace({ name: 'a', type: 'TXT', entries }))
    await file.write(log, next)
    log = next
    sizes.push((await stat(path)).size)
    if (i % 8 === 7) assert.deepEqual(await idsOnDisk(), log.ids())
  }
  const rewrites = sizes.filter((size, i) => size < sizes[i - 1]!).length
  assert(rewrites >= 1 && rewrites <= 3 && Math.max(...sizes) < 3 * log.bytes, sizes.join())
})

test('a torn last line loses no earlier change, and a missing earlier line is damage', async t => {
  const { path, file, log, idsOnDisk } = await start(t)
  const before = await readFile(path)
  const size = before.length
  const next = await edited(log, adding('b TXT second'))
  await file.write(log, next)
  const confirmed = await readFile(path)
  // The first line changes only after the flush.
  const whole = Buffer.concat([before.subarray(0, size - 2), confirmed.subarray(size - 2)])
  const zeroed = Buffer.from(whole).fill(0, size, size + 20)
  for (const torn of [whole.subarray(0, size), whole.subarray(0, size + 50), whole.subarray(0, -3), zeroed]) {
    await writeFile(path, torn)
    const reopened = new LogFile(path)
    const restored = await reopened.read('test')
    assert.deepEqual(restored.ids(), log.ids())
    await reopened.write(restored, next)
    assert.deepEqual(await idsOnDisk(), next.ids())
  }
  const changed = `${confirmed}`.replace('second', 'secund')
  for (const damaged of [whole.subarray(0, size - 10), confirmed.subarray(0, size + 50), changed]) {
    await writeFile(path, damaged)
    await assert.rejects(idsOnDisk(), { code: 'state/broken' })
  }
})
