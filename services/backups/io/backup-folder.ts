// A folder of backups with their times in their names, of which the newest are kept. Several edges may share one.

import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { readClockFile } from '../../../base/io/clock-file.ts'
import { readMarks } from '../../../base/io/damage-marks.ts'
import { unreadable } from '../../../base/io/file.ts'
import { readArchive } from './archive.ts'
import { saveOrder, sortBackups } from './backup-order.ts'
import { readSchedule, resultOf, type Schedule, writeSchedule } from './schedule.ts'
import { type Backup, type BackupSource, writeBackup } from './write-backup.ts'

export interface BackupFolder {
  readonly folder: string
  /** The peer id of the edge. */
  readonly peer: string
  /** Number of backups to retain; undefined keeps all. */
  readonly keep: number | undefined
  /** A test restore or a replaced server may have the folder of the real one, and must not displace its archives. */
  readonly isCopy?: boolean
}

export interface AddedBackup extends Backup {
  readonly deleted: readonly string[]
}

export const incompleteEnd = '.incomplete.tar.gz'
const isIncomplete = (file: string): boolean => file.replace(/\.age$/, '').endsWith(incompleteEnd)

/** `earlier` has the oldest archive first. Fault config/unreadable. */
export async function listBackups(folder: string, peer: string, isCopy: boolean) {
  const prefix = `inxt-${peer.slice(-8)}-${isCopy ? 'copy-' : ''}`
  const names = await readdir(folder).catch(cause => {
    throw unreadable(folder, cause, 'Specify an existing folder, or mount its disk.')
  })
  const isOwn = (name: string): boolean =>
    name.startsWith(prefix) &&
    /^\d{8}T\d{9}Z(\.incomplete)?\.tar\.gz(\.age)?$/.test(name.slice(prefix.length))
  const note = join(folder, `.${prefix}order`)
  const own = names.filter(isOwn).map(name => join(folder, name))
  return { prefix, note, earlier: await sortBackups(own, note) }
}

/**
 * An incomplete backup replaces only other incomplete ones. On a full disk, the oldest backups make room one by one,
 * but never the newest one that passes its check.
 */
export async function addBackup(
  { folder, peer, keep, isCopy = false }: BackupFolder,
  source: BackupSource,
): Promise<AddedBackup> {
  const { prefix, note, earlier } = await listBackups(folder, peer, isCopy)
  const end = source.keys === undefined ? '' : '.age'
  const deleted: string[] = []
  const remove = async (file: string): Promise<void> => {
    await rm(file, { force: true }).catch(cause => {
      throw new Fault('state/unwritten', `the old backup ${file} cannot be deleted: ${cause.message}`, {
        cause,
      })
    })
    deleted.push(file)
  }
  for (let spare: string[] | undefined; ;) {
    const stem = join(folder, `${prefix}${new Date().toISOString().replaceAll(/[-:.]/g, '')}`)
    try {
      const backup = await writeBackup(`${stem}.tar.gz${end}`, source, stem + incompleteEnd + end)
      const present = (): string[] => [...earlier, backup.file].filter(one => !deleted.includes(one))
      const count = await countToKeep(present(), keep ?? Number.POSITIVE_INFINITY, source.data)
      for (const old of outdated(present(), count)) await remove(old)
      await saveOrder(present(), note)
      return { ...backup, deleted }
    } catch (error) {
      if (!isFault(error, 'store/full') || keep === undefined) throw error
      const oldest = (spare ??= await spareOf(earlier, source)).shift()
      if (oldest !== undefined) await remove(oldest)
      else if (deleted.length === 0) throw error
      else {
        const what = `${error.message}, even after ${deleted.length} of the older backups were deleted`
        throw new Fault('store/full', what, { hint: error.hint, cause: error })
      }
    }
  }
}

/** A jump ahead makes a backup due. That one displaces no other, at first or after the clock has returned. */
async function countToKeep(files: readonly string[], keep: number, data: string): Promise<number> {
  const isAhead = (await readClockFile(data)).recentJumpMs() > 0
  const fromFuture = files.filter(file => file > files.at(-1)!)
  return keep + (isAhead ? keep : Math.min(keep, fromFuture.length))
}

/** Expects the new backup last in `files`. Only complete backups can displace a complete one. */
function outdated(files: readonly string[], keep: number): string[] {
  const complete = files.filter(file => !isIncomplete(file))
  const old = files.slice(0, -keep).filter(isIncomplete)
  return isIncomplete(files.at(-1)!) ? old : [...old, ...complete.slice(0, -keep)]
}

/** After damage or an incomplete backup, the next one may be incomplete, so the complete ones stay. */
async function spareOf(files: readonly string[], { data, keys }: BackupSource): Promise<string[]> {
  const incomplete = files.filter(isIncomplete)
  if (isIncomplete(files.at(-1) ?? '') || readMarks(data).size > 0) return exceptLastGood(incomplete, keys)
  return [
    ...incomplete,
    ...(await exceptLastGood(
      files.filter(file => !isIncomplete(file)),
      keys,
    )),
  ]
}

/** Spares the newest valid backup. If none is valid, all stay: the disk or this release may be at fault. */
async function exceptLastGood(files: readonly string[], keys: BackupSource['keys']): Promise<string[]> {
  for (const file of files.toReversed())
    if ((await readArchive({ path: file, keys }).catch(withoutFault)) !== undefined)
      return files.filter(one => one !== file)
  return []
}

/** Runs a backup, and notes the result for the edge if it goes where the scheduled ones go. */
export async function recordingResult<T extends Backup>(
  data: string,
  { folder, pipe }: Pick<Schedule, 'folder' | 'pipe'>,
  backUp: () => Promise<T>,
): Promise<T> {
  const record = async (failure: string | undefined, lost: readonly string[] = []): Promise<void> => {
    const schedule = await readSchedule(data).catch(withoutFault)
    if (schedule?.folder !== folder || schedule.pipe !== pipe) return
    const result = failure === undefined ? resultOf(lost, Date.now(), schedule) : { failure }
    await writeSchedule(data, { ...schedule, ...result })
  }
  const result = await backUp().catch(async (error: Error) => {
    // The status of the edge is public, and a message about settings may quote their values.
    const failure = isFault(error, 'config/invalid') ? 'the settings are not valid' : error.message
    // If this fails too, the edge reports the backup as overdue.
    await record(failure.slice(0, 300)).catch(withoutFault)
    throw error
  })
  await record(undefined, result.lost)
  return result
}
