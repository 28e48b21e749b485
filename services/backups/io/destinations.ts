// `backup-destinations.json` in the data folder: where backups went, with or without a schedule. It reveals a backup
// disk that is no longer mounted, and a server whose backups never leave its own disk.

import { spawnSync } from 'node:child_process'
import { realpath, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import * as v from 'valibot'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { type Infer, wholeNumber } from '../../../base/schema.ts'
import { isInside } from './write-backup.ts'

const schema = v.object({
  version: v.literal(1),
  /** Time of the last complete backup that left the disk of the data folder. */
  offDiskAt: v.optional(wholeNumber),
  /** Folders that got backups, each with the mount point that it was below; the newest last. */
  folders: v.array(v.tuple([v.string(), v.string()])),
  /** Size and modification time of the last archive that went to a folder. */
  lastArchive: v.optional(v.string()),
})
const foldersMax = 32

const fileIn = (data: string): string => join(data, 'backup-destinations.json')

export async function readDestinations(data: string): Promise<Infer<typeof schema>> {
  const json = await readJson(fileIn(data)).catch(withoutFault)
  return v.is(schema, json) ? json : { version: 1, folders: [] }
}

/** `folder` is undefined for a pipe, which is assumed to lead off the disk. A read-only data folder is no error. */
export async function recordDestination(
  data: string,
  folder: string | undefined,
  isComplete: boolean,
  { offDiskAt = Date.now(), file }: { readonly offDiskAt?: number; readonly file?: string } = {},
): Promise<void> {
  const before = await readDestinations(data)
  const lastArchive = file === undefined ? before.lastArchive : await stampOf(file)
  const folders = before.folders.filter(([one]) => one !== folder).slice(1 - foldersMax)
  if (folder !== undefined) folders.push([folder, await mountPointOf(folder)])
  const hasLeft = isComplete && (folder === undefined || (await isOffDisk(folder, data)))
  const text = JSON.stringify({ ...before, folders, lastArchive, ...(hasLeft && { offDiskAt }) })
  await writeWhole(fileIn(data), text, { forOtherUser: true }).catch(withoutFault)
}

/** Returns whether the file is still the archive that this server wrote last. */
export async function isLastArchive(data: string, file: string): Promise<boolean> {
  const { lastArchive } = await readDestinations(data)
  return lastArchive !== undefined && lastArchive === (await stampOf(file))
}

async function stampOf(file: string): Promise<string | undefined> {
  const stats = await stat(file).catch(() => undefined)
  return stats && `${stats.size} ${stats.mtimeMs}`
}

/** Throws Fault state/unwritten if earlier backups in `folder` went to a disk that is not mounted now. */
export async function requireMounted(data: string, folder: string): Promise<void> {
  const before = new Map((await readDestinations(data)).folders).get(folder)
  const now = await mountPointOf(folder)
  if (before === undefined || before === now || !isInside(now, before)) return
  throw new Fault('state/unwritten', `the backup disk is not mounted at ${before}`, {
    meaning: `The backup would go to the disk of ${now} instead. Nothing was written.`,
    hint: 'Mount the disk, and add it to /etc/fstab. If it is permanently lost, choose another folder.',
  })
}

/** Another partition or logical volume of the same disk does not count, and neither does memory. */
export async function isOffDisk(folder: string, data: string): Promise<boolean> {
  if ((await deviceOf(folder)) === (await deviceOf(data))) return false
  if (/^(tmpfs|ramfs)$/.test(mountColumn(folder, 'FSTYPE'))) return false
  return disksOf(folder).isDisjointFrom(disksOf(data))
}

/** Appending `/.` to the path triggers an automount. */
const deviceOf = async (folder: string): Promise<number | undefined> =>
  (await stat(`${folder}/.`).catch(() => undefined))?.dev

async function mountPointOf(folder: string): Promise<string> {
  const path = await realpath(folder).catch(() => folder)
  const device = await deviceOf(path)
  const parent = dirname(path)
  const isMountPoint = parent === path || (device !== undefined && device !== (await deviceOf(parent)))
  return isMountPoint ? path : mountPointOf(parent)
}

/** Returns nothing for a network file system, and without util-linux. */
function disksOf(folder: string): Set<string> {
  const source = mountColumn(folder, 'SOURCE')
  const args = ['--inverse', '--list', '--output', 'KNAME', source]
  return new Set(source.startsWith('/dev/') ? rowsOf('lsblk', args) : [])
}

const mountColumn = (folder: string, column: string): string =>
  rowsOf('findmnt', ['--nofsroot', '--output', column, '--target', folder]).at(-1) ?? ''

const rowsOf = (program: string, args: readonly string[]): string[] =>
  spawnSync(program, ['--noheadings', ...args], { encoding: 'utf8' }).stdout?.match(/\S+/g) ?? []
