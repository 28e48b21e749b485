// Stores on a real ext4 file system that also has the temporary folder, as on a server with one disk.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempDisposable, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import type { Fault } from '../../../../base/fault.ts'
import { tryWrite } from '../../../../base/io/disk-check.ts'
import { eventually } from '../../../../base/io/eventually.ts'
import { noLimitReports } from '../../../../base/limits/limit-monitor.ts'
import { runOperation } from '../../../../services/key-value/api/database-requests.ts'
import { createSiteDatabases } from '../sql/site-databases.ts'
import { openTestStores, type TestStore, type TestStoreOptions } from './testing-stores.ts'

async function openOnDisk(stack: AsyncDisposableStack, options: Omit<TestStoreOptions, 'settings'>) {
  const parent = tmpdir()
  // On a real disk, the flushes of the image would wait behind the writes of other tests.
  const memory = stack.use(await mkdtempDisposable('/dev/shm/inxt-'))
  const { path } = stack.use(await mkdtempDisposable(join(parent, 'inxt-')))
  const [image, disk] = [join(memory.path, 'image'), join(path, 'disk')]
  execFileSync('mkfs.ext4', ['-q', '-m', '0', '-b', '4096', image, '64M'])
  execFileSync('mount', ['--mkdir', '-o', 'loop,errors=remount-ro', image, disk])
  process.env['TMPDIR'] = disk
  stack.defer(() => void (process.env['TMPDIR'] = parent))
  const settings = { 'functions.sandbox': 'optional' } as const
  const edges = await openTestStores(stack, { ...options, settings, isOnDisk: true })
  stack.defer(() => void execFileSync('umount', ['--lazy', disk]))
  await query(edges[0]!, "CREATE TABLE t (a); INSERT INTO t VALUES ('kept')")
  return { disk, edges }
}

async function query(edge: TestStore, sql: string, database = 'main'): Promise<string> {
  const access = createSiteDatabases(edge.internalKeysOf, () => 0)('shop', false)
  return `${(await runOperation(access, database, 'query', { sql }))[0]!.results.rows}`
}

describe('stores on a broken disk', { skip: process.getuid?.() !== 0 && 'needs root' }, () => {
  for (const count of [1, 2])
    test(`${count} edges with read-only disks answer reads, and name the error of a write`, async () => {
      await using stack = new AsyncDisposableStack()
      let fault: Fault | undefined
      const { disk, edges } = await openOnDisk(stack, { edges: count, diskFault: () => fault })
      const put = (text: string) =>
        edges[0]!.keysOf('shop').put('key', Buffer.from(text), { metadata: undefined, expiresAt: undefined })
      await put('kept')
      execFileSync('mount', ['-o', 'remount,abort', disk])
      fault = await tryWrite(disk)
      assert.match(`${fault?.hint}`, /kernel log/)
      await assert.rejects(put('refused'), /cannot write the store: (EROFS|EIO)/)
      await eventually('the leader has resigned', () =>
        query(edges[0]!, 'DELETE FROM t').then(assert.fail, ({ message }) => /EROFS|EIO/.test(message)),
      )
      for (const edge of edges) {
        assert.equal(`${Buffer.from((await edge.keysOf('shop').get('key'))!.value)}`, 'kept')
        assert.equal(await query(edge, 'SELECT a FROM t ORDER BY a'), 'kept')
        assert.equal(await query(edge, 'SELECT 1', 'empty'), '1')
      }
    })

  test('a full disk is not taken for the limit of a database', async t => {
    await using stack = new AsyncDisposableStack()
    const refused = t.mock.fn()
    const { disk, edges } = await openOnDisk(stack, { limits: { ...noLimitReports, refused } })
    const insert = () => query(edges[0]!, 'INSERT INTO t VALUES (randomblob(1000000))')
    spawnSync('fallocate', ['--length', '64M', join(disk, 'filler')])
    await assert.rejects(insert(), {
      code: 'store/full',
      message: /the disk of the edge has no space left/,
      hint: /free some space/,
    })
    assert.equal(refused.mock.callCount(), 0)
    await rm(join(disk, 'filler'))
    await insert()
  })
})
