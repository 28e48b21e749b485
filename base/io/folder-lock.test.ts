import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { isFault } from '../fault.ts'
import { lockEdgeFolder, lockFolder, startOf } from './folder-lock.ts'

test('a folder has one owner at a time; the lock of a dead process does not count', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-lock-'))
  t.after(() => rm(folder, { recursive: true }))
  const release = await lockFolder(join(folder, 'deep'))
  await assert.rejects(lockFolder(join(folder, 'deep')), (e: unknown) => isFault(e, 'state/locked'))
  await cp(join(folder, 'deep'), join(folder, 'copy'), { recursive: true })
  await (await lockFolder(join(folder, 'copy')))()
  await release()
  const stale = [`${process.pid} 1`, '999999999 5', 'nonsense', '']
  for (const text of stale) {
    await writeFile(join(folder, 'lock'), text)
    await (await lockFolder(folder))()
  }
  await writeFile(join(folder, 'lock'), `${process.ppid} ${await startOf(process.ppid)}`)
  await assert.rejects(lockFolder(folder), (e: unknown) => isFault(e, 'state/locked'))
})

test('startup waits for a killed owner to exit', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-lock-'))
  t.after(() => rm(folder, { recursive: true }))
  const { pid } = spawn('sleep', ['60'])
  await writeFile(join(folder, 'lock'), `${pid} ${await startOf(pid!)}`)
  const next = lockFolder(folder)
  process.kill(pid!, 'SIGKILL')
  await (await next)()
})

test('on a full disk only an edge goes on without the lock', async t => {
  if (!existsSync('/dev/full')) return t.skip('needs /dev/full')
  const folder = await mkdtemp(join(tmpdir(), 'inxt-lock-'))
  t.after(() => rm(folder, { recursive: true }))
  // The draft of the lock leads to a device that is always full.
  const fill = (): Promise<void> => symlink('/dev/full', join(folder, `lock.${process.pid}`))
  await fill()
  await assert.rejects(lockFolder(folder), (e: unknown) => isFault(e, 'store/full'))
  await fill()
  const unlock = await lockEdgeFolder(folder)
  assert.equal(existsSync(join(folder, 'lock')), false)
  await unlock()
})

test('a folder that cannot be created is a Fault', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-lock-'))
  t.after(() => rm(folder, { recursive: true }))
  await writeFile(join(folder, 'file'), '')
  await assert.rejects(lockFolder(join(folder, 'file', 'x')), (e: unknown) => isFault(e, 'config/unreadable'))
})
