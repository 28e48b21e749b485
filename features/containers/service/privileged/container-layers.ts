// What the containers of a pod write outside its volumes. With a limit, they share one file system of a fixed size.
//
// Podman can limit a layer only on XFS with project quotas. So the folders of each layer move to a disk of their own.

import { mkdir, open, rm, statfs, symlink } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { withoutFault } from '../../../../base/fault.ts'
import type { DiskUse } from '../../api.ts'
import { diskProblem, growthBytesMax, isMounted, mountDisk, unmount } from '../io/loop-disk.ts'
import { runTool } from '../io/run-tool.ts'

/** Returns whether `folder` is a disk. A machine that cannot make one measures the layers. */
export async function createLayers(folder: string, bytesMax: number | undefined): Promise<boolean> {
  await mkdir(folder, { recursive: true })
  if (bytesMax === undefined || (await diskProblem('ext4')) !== undefined) return false
  // The kernel frees the space of the deleted file when the disk is unmounted.
  const file = `${folder}.img`
  // A server in a container may have loop devices, and lack the right to mount them.
  const mounting = mountDisk('ext4', file, bytesMax, folder).catch(withoutFault)
  return (await mounting.finally(() => rm(file, { force: true }))) !== undefined
}

/** Blocks the free space that the machine lacks with a ballast file, whose unwritten blocks take no real space. */
export async function fitLayers(folder: string): Promise<DiskUse | null> {
  if (!isMounted(folder)) return null
  const path = join(folder, 'ballast')
  await using ballast = await open(path, 'a', 0o600)
  const { size } = await ballast.stat()
  const { bsize, blocks, bfree, bavail } = await statfs(folder)
  const freeBytes = bsize * bavail + size
  const blockedBytes = Math.max(0, freeBytes - (await growthBytesMax(dirname(folder))))
  if (blockedBytes < size) await ballast.truncate(blockedBytes)
  // If a program takes some of the space meanwhile, the ballast gets the rest.
  if (blockedBytes > size) await runTool('fallocate', '--length', `${blockedBytes}`, path).catch(withoutFault)
  const usedBytes = Math.max(0, bsize * (blocks - bfree) - size)
  return { usedBytes, bytesMax: usedBytes + freeBytes - blockedBytes }
}

/** Moves the upper folder of an overlay that is not mounted yet into the new folder `to`. Fault app/failed. */
export async function moveLayer(upper: string, to: string): Promise<void> {
  // An overlay needs its work folder on the same file system.
  const folders = [upper, join(dirname(upper), 'work')]
  await mkdir(to, { mode: 0o700 })
  await runTool('mv', ...folders, to)
  for (const from of folders) await symlink(join(to, basename(from)), from)
}

export async function bytesIn(folders: readonly string[]): Promise<number> {
  // Files vanish while they are counted, which `du` reports as an error beside its result.
  const output = await runTool('sh', '-c', 'du -csxk "$@" 2> /dev/null || true', 'sh', ...folders)
  return 1024 * Number(/(\d+)\D*$/.exec(output)?.[1])
}

export async function removeLayers(folder: string): Promise<void> {
  await unmount(folder)
  await removeTree(folder)
}

/** Unlike Node.js, `rm` cannot be led out of a tree by a process that replaces a folder by a link meanwhile. */
export async function removeTree(path: string): Promise<void> {
  await runTool('rm', '-rf', '--one-file-system', path)
}
