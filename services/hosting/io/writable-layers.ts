// What the containers of an application write outside its volumes: one file system of a fixed size for all of them.
//
// Podman can limit a layer only on XFS with project quotas. So the folders of each layer move to a disk of their own.

import { existsSync } from 'node:fs'
import { mkdir, readdir, rm, symlink } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { diskProblem, mountDisk, unmount } from './loop-disk.ts'
import { runTool } from './run-tool.ts'

export class WritableLayers implements AsyncDisposable {
  /** Further files that the containers may write belong into this folder. */
  readonly folder: string
  readonly #bytesMax: number
  /** It is undefined on a machine that cannot make disks, which measures the layers instead. */
  readonly #disk: AsyncDisposable | undefined
  readonly #measured: string[] = []

  /** Fault app/failed. */
  static async open(folder: string, bytesMax: number): Promise<WritableLayers> {
    await mkdir(folder, { recursive: true })
    if ((await diskProblem('ext4')) !== undefined) return new WritableLayers(folder, bytesMax, undefined)
    // The kernel frees the space of the deleted file when the disk is unmounted.
    const file = `${folder}.img`
    const disk = await mountDisk('ext4', file, bytesMax, folder).finally(() => rm(file, { force: true }))
    return new WritableLayers(folder, bytesMax, disk)
  }

  private constructor(folder: string, bytesMax: number, disk: AsyncDisposable | undefined) {
    this.folder = folder
    this.#bytesMax = bytesMax
    this.#disk = disk
  }

  /** Takes the upper folders of overlays that are not mounted yet. Fault app/failed. */
  async add(upperFolders: readonly string[]): Promise<void> {
    if (this.#disk === undefined) return void this.#measured.push(this.folder, ...upperFolders)
    for (const [i, upper] of upperFolders.entries()) {
      const to = join(this.folder, `${i}`)
      // An overlay needs its work folder on the same file system.
      const folders = [upper, join(dirname(upper), 'work')]
      await mkdir(to)
      await runTool('mv', ...folders, to)
      for (const from of folders) await symlink(join(to, basename(from)), from)
    }
  }

  async areTooLarge(): Promise<boolean> {
    if (this.#measured.length === 0) return false
    // Files vanish while they are counted, which `du` reports as an error beside its result.
    const output = await runTool('sh', '-c', 'du -csxk "$@" || true', 'sh', ...this.#measured)
    return 1024 * Number(/(\d+)\D*$/.exec(output)?.[1]) > this.#bytesMax
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#disk?.[Symbol.asyncDispose]()
    await rm(this.folder, { recursive: true, force: true })
  }
}

/** Removes the layers of all applications. */
export async function removeWritableLayers(folder: string): Promise<void> {
  for (const name of existsSync(folder) ? await readdir(folder) : []) await unmount(join(folder, name))
  await rm(folder, { recursive: true, force: true })
}
