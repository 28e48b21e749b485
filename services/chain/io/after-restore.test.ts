import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { writeWhole } from '../../../base/io/file.ts'
import { restoreMarkIn } from '../restore-mark.ts'
import { awaitNetworkAfterRestore } from './after-restore.ts'

async function restored(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-restored-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  await writeWhole(restoreMarkIn(folder), '')
  return { folder, log: { info() {}, warn: t.mock.fn() } }
}

test('only the first start after a restore waits until the edge has caught up', async t => {
  const context = await restored(t)
  let checks = 0
  await awaitNetworkAfterRestore(context, async () => ++checks === 3)
  assert.deepEqual([checks, context.log.warn.mock.callCount()], [3, 0])
  await awaitNetworkAfterRestore(context, () => assert.fail('a restart has waited'))
})

test('an edge that finds no other one warns and goes on', async t => {
  const context = await restored(t)
  await awaitNetworkAfterRestore(context, async () => false, 10)
  assert.equal(context.log.warn.mock.callCount(), 1)
  await awaitNetworkAfterRestore(context, () => assert.fail('a restart has waited'))
})
