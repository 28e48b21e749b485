// The limits of volumes and of other files, on real disks.

import assert from 'node:assert/strict'
import { mkdir, mkdtempDisposable, open, rm, statfs, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { diskProblem, unmount } from '../io/loop-disk.ts'
import { runTool } from '../io/run-tool.ts'
import { createLayers, fitLayers, removeLayers } from './container-layers.ts'
import { until } from './testing-containers.ts'
import { VolumeDisk } from './volume-disk.ts'

const skip = (await diskProblem('btrfs')) ?? false
const mib = 2 ** 20
const overQuota = { errno: -122 } // EDQUOT
const write = (path: string, sizeMib: number) =>
  writeFile(path, Buffer.alloc(sizeMib * mib, 1), { flush: true })

async function openMachine(t: TestContext, sizeMib: number, bytesMax: number) {
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const root = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-limits-'))).path
  await runTool('mount', '-t', 'tmpfs', '-o', `size=${sizeMib}m`, 'tmpfs', root)
  stack.defer(() => unmount(root))
  const disk = new VolumeDisk(join(root, 'volumes'))
  stack.defer(() => disk.close())
  await disk.restore(bytesMax)
  return { stack, root, disk, volume: await disk.volume('data', mkdir) }
}

test('the limit of volumes counts files, and not what was overwritten', { skip }, async t => {
  const { disk, volume } = await openMachine(t, 1024, 32 * mib)
  const awaitUse = async (sizeMib: number) => {
    await runTool('sync', '--file-system', volume)
    await until(async () => (await disk.fit(32 * mib)).usedBytes === sizeMib * mib)
  }
  await write(join(volume, 'db'), 24)
  await using db = await open(join(volume, 'db'), 'r+')
  for (const at of [0, 6, 12, 18]) await db.write(Buffer.alloc(5 * mib, 2), 0, 5 * mib, at * mib)
  await awaitUse(24)
  await runTool('fallocate', '--length', '10MiB', join(volume, 'large'))
  // The limit applies without another call of the edge.
  const quota = () => runTool('btrfs', 'qgroup', 'show', '--raw', '-rf', volume)
  await until(async () => (await quota()).includes(` ${32 * mib} `))
  await assert.rejects(write(join(volume, 'more'), 1), overQuota)
  await awaitUse(34)
  await disk.add({ epoch: 1, index: 1, members: [] })
  await rm(join(volume, 'large'))
  await awaitUse(24)
  await write(join(volume, 'more'), 1)
})

test('limits above the size of the machine do not let an application fill it', { skip }, async t => {
  const { stack, root, disk, volume } = await openMachine(t, 64, 256 * mib)
  const layers = join(root, 'layers')
  await createLayers(layers, 256 * mib)
  stack.defer(() => removeLayers(layers))
  for (let round = 0; round < 4; round++) {
    for (const use of [await disk.fit(256 * mib), await fitLayers(layers)])
      assert.ok(use!.bytesMax < 64 * mib)
    await assert.rejects(write(join(volume, `${round}`), 24), overQuota)
    await assert.rejects(write(join(layers, `${round}`), 24), { code: 'ENOSPC' })
    await runTool('sync', '--file-system', volume, layers)
  }
  const { bavail, bsize } = await statfs(root)
  assert.ok(bavail * bsize > 3 * mib)
  await runTool('mount', '-o', 'remount,size=1g', root)
  await Promise.all([disk.fit(256 * mib), fitLayers(layers)])
  for (const folder of [volume, layers]) await write(join(folder, 'more'), 8)
})
