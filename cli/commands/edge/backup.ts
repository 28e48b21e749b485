// `inxt edge backup`: writes one archive, adds one to a folder, or changes the schedule.

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { sizeText } from '../../../base/bytes.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { makeFolder, unwritten } from '../../../base/io/file.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import {
  type AddedBackup,
  addBackup,
  incompleteEnd,
  recordingResult,
} from '../../../daemon/backup/backup-folder.ts'
import { lostHint, type Period, readSchedule, resultOf } from '../../../daemon/backup/schedule.ts'
import { type BackupSource, writeBackup } from '../../../daemon/backup/write-backup.ts'
import { type EdgeOptions, edgeSettings } from '../../read-edge-settings.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { installBackupTimer, removeBackupTimer, requireTimers } from './backup-timer.ts'
import { service, withUsualPaths } from './settings-file.ts'

interface BackupOptions extends EdgeOptions {
  content: boolean
  keep?: number | undefined
  schedule?: Period | 'off'
}

const usualKeep = 7

export async function edgeBackup(
  typed: string | undefined,
  given: BackupOptions & { json: boolean },
): Promise<void> {
  const options = withUsualPaths(given)
  const { schedule: period, keep = period && usualKeep } = options
  const { line, paint } = createTerminal()
  if (period === 'off') {
    requireTimers()
    const { data } = await sourceOf(options)
    await removeBackupTimer(data)
    return options.json
      ? printJson({ schedule: null })
      : line('\n  No backups are scheduled. The archives stay.\n')
  }
  if (typed === undefined || typed === '' || keep === 0) {
    const what = keep === 0 ? '--keep must be at least 1.' : 'The file or folder of the backup is missing.'
    throw new Fault('input/invalid', what, {
      hint: 'For example: `sudo inxt edge backup inxt-backup.tar.gz`.',
    })
  }
  const folder = resolve(typed)
  if (period !== undefined) {
    requireTimers()
    await makeFolder(folder, 0o700).catch(cause => Promise.reject(unwritten(folder, cause)))
  }
  const backup = await backUp(typed, { ...options, keep })
  const schedule = period && { folder, period, keep: keep! }
  if (schedule !== undefined) {
    const source = await sourceOf(options)
    const before = await readSchedule(source.data).catch(withoutFault)
    await installBackupTimer({ ...source, ...schedule }, resultOf(backup.lost, Date.now(), before))
  }
  const isComplete = backup.lost.length === 0
  if (!isComplete) process.exitCode = 1
  if (options.json) return printJson({ ...backup, schedule })
  const { file, bytes, volumes, without, deleted } = backup
  const verdict = isComplete ? 'and has passed its check' : `but it is ${paint('red', 'incomplete')}`
  line(`\n  The backup is in ${paint('cyan', file)} (${sizeText(bytes)}), ${verdict}.`)
  if (volumes.length > 0) line(`  It contains the volumes of ${volumes.join(', ')}.`)
  for (const part of without) line(`  It does not contain ${printableText(part)}.`)
  if (!isComplete) line(`  ${lostHint} Then make another backup.`)
  for (const old of deleted) line(`  Deleted ${old}.`)
  if (schedule !== undefined) line(`  Another one follows ${period}, and the newest ${keep} are kept.`)
  line('  It contains the keys of this edge. Keep it secret, and on another machine.\n')
}

/** `typed` names an archive, or a folder of archives. */
export async function backUp(typed: string, options: BackupOptions): Promise<AddedBackup> {
  const path = resolve(typed)
  const { keep } = options
  const present = await stat(path).catch(() => undefined)
  if (keep === undefined && !typed.endsWith('/') && !present?.isDirectory()) {
    // The earlier archive may have the only copy of what this one lacks.
    const ifIncomplete = present === undefined ? path : path.replace(/\.tar\.gz$/, '') + incompleteEnd
    return { ...(await writeBackup(path, await sourceOf(options), ifIncomplete)), deleted: [] }
  }
  // Settings that cannot be read are a failed backup too.
  return recordingResult(options.data ?? (await sourceOf(options)).data, path, async () => {
    const source = await sourceOf(options)
    return addBackup({ folder: path, peer: source.peer, keep }, source)
  })
}

async function sourceOf(options: BackupOptions): Promise<BackupSource & { readonly peer: string }> {
  const { settings, data: typedData } = await edgeSettings(options)
  const data = resolve(typedData)
  const { id: peer } = await identityIn(data)
  if (options.config === undefined || options.set.length > 0) {
    throw new Fault('input/invalid', 'A backup takes its settings from one file.', {
      hint: 'Write all settings to a file, name it with --config, and leave out --set.',
    })
  }
  const dropIns = data === service.data ? service.dropIns : undefined
  return { data, config: resolve(options.config), settings, hasContent: options.content, dropIns, peer }
}
