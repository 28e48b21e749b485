import assert from 'node:assert/strict'
import { mkdtempDisposable, readdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { realClock } from './clock.ts'
import { tryWrite, watchDisk } from './disk-check.ts'

test('a test write leaves no file, and its error names the cause but no path', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-'))
  assert.equal(await tryWrite(folder.path), undefined)
  assert.deepEqual(await readdir(folder.path), [])
  assert.equal((await tryWrite(join(folder.path, 'gone')))?.message, 'ENOENT: no such file or directory')
})

/** Returns the reports of a disk whose writes take `writeMs`, while time passes in these steps. */
async function reportsOf(t: TestContext, writeMs: number, stepsMs: readonly number[]): Promise<string[]> {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const reports: string[] = []
  const write = () => new Promise<undefined>(resolve => realClock.after(writeMs, () => resolve(undefined)))
  const stop = watchDisk(write, fault => reports.push(fault?.message ?? 'healthy'))
  for (const stepMs of [1, ...stepsMs]) {
    t.mock.timers.tick(stepMs)
    await setImmediate()
  }
  stop()
  return reports
}

test('a slow disk is healthy', async t => {
  assert.deepEqual(await reportsOf(t, 20_000, Array(60).fill(1000)), ['healthy', 'healthy'])
})

test('a suspended process does not blame its disk', async t => {
  assert.deepEqual(await reportsOf(t, 600_500, [600_000, 1000]), ['healthy'])
})

test('a write that hangs is reported once, and no second one waits behind it', async t => {
  assert.deepEqual(await reportsOf(t, 90_000, Array(110).fill(1000)), [
    'a write has not finished within 25 s',
    'healthy',
  ])
})
