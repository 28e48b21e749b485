// What the containers of a pod write outside its volumes. With a limit, they share one file system of a fixed size.
//
// Podman can limit a layer only on XFS with project quotas. So the folders of each layer move to a disk of their own.

import { mkdir, rm, symlink } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { diskProblem, mountDisk, unmount } from '../io/loop-disk.ts'
import { runTool } from '../io/run-tool.ts'

/** Returns whether `folder` is a disk. A machine that cannot make one measures the layers. Fault app/failed. */
export async function createLayers(folder: string, bytesMax: number | undefined): Promise<boolean> {
  await mkdir(folder, { recursive: true })
  if (bytesMax === undefined || (await diskProblem('ext4')) !== undefined) return false
  // The kernel frees the space of the deleted file when the disk is unmounted.
  const file = `${folder}.img`
  await mountDisk('ext4', file, bytesMax, folder).finally(() => rm(file, { force: true }))
  return true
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
  const output = await runTool('sh', '-c', 'du -csxk "$@" || true', 'sh', ...folders)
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
