// Where a hosting runtime has its data and its socket.

import { createHash } from 'node:crypto'
import { lstat, readdir, readFile, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { unlessMissing } from '../../base/io/file.ts'

/** The folder of inxt-hosting.service. An edge that runs as root uses `hosting` in its data folder instead. */
export const serviceFolder = '/var/lib/inxt-hosting'
/** File with the path of the `hosting` folder of the edge that owns the service. */
export const ownerFile = join(serviceFolder, 'edge-folder')
export const lockName = 'runtime.lock'

/** Returns the folder of the runtime for the folder `hosting` of an edge. Only root gets a true answer. */
export async function runtimeFolderOf(ownFolder: string): Promise<string> {
  const owner = await readFile(ownerFile, 'utf8').catch(() => undefined)
  return owner === `${ownFolder}\n` ? serviceFolder : ownFolder
}

/** The user of an edge can rename a file of root, but cannot make such a folder, or a link of root to one. */
export async function isFolderOfRoot(path: string): Promise<boolean> {
  const stats = await lstat(path).catch(() => undefined)
  return stats?.uid === 0 && !stats.isFile()
}

/** The path of a Unix socket has at most 107 bytes, so it cannot be in any data folder. */
export function socketsFolderOf(folder: string): string {
  if (folder === serviceFolder) return '/run/inxt-hosting'
  return `/run/inxt-hosting-${createHash('sha256').update(folder).digest('hex').slice(0, 12)}`
}

export function socketOf(folder: string): string {
  return join(socketsFolderOf(folder), 'runtime.sock')
}

/** Deletes all but the volumes from the folder of a runtime whose containers have ended. */
export async function deleteImages(folder: string): Promise<void> {
  // The store may have volumes that podman-volumes.ts has not converted yet.
  const kept = ['volumes', 'store', lockName, basename(ownerFile), 'lost+found']
  for (const parent of [folder, join(folder, 'store')])
    for (const name of (await readdir(parent).catch(unlessMissing)) ?? [])
      if (!kept.includes(name)) await rm(join(parent, name), { recursive: true, force: true })
}

export const volumesIn = (data: string): string => join(data, 'hosting', 'volumes')

export async function tenuresIn(data: string): Promise<string[]> {
  const names: string[] = []
  for (const folder of [volumesIn(data), join(await runtimeFolderOf(join(data, 'hosting')), 'volumes')])
    names.push(...((await readdir(folder).catch(unlessMissing)) ?? []))
  return [...new Set(names)].filter(name => !name.startsWith('.'))
}
