// `inxt edge backup`: writes one archive, adds one to a folder, streams one, or changes the schedule.

import { fstatSync } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { basename, dirname, resolve } from 'node:path'
import { sizeText } from '../../../base/bytes.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { makeFolder, unwritten } from '../../../base/io/file.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { type EdgeOptions, edgeSettings } from '../../../client/server/edge-settings.ts'
import { service, withUsualPaths } from '../../../client/server/usual-paths.ts'
import { standardStream, writerTo } from '../../../services/backups/io/archive.ts'
import {
  type AddedBackup,
  addBackup,
  incompleteEnd,
  listBackups,
  recordingResult,
} from '../../../services/backups/io/backup-folder.ts'
import { isOffDisk, recordDestination, requireMounted } from '../../../services/backups/io/destinations.ts'
import { pipeIntoCommand } from '../../../services/backups/io/pipe-into-command.ts'
import { lostHint, type Period, readSchedule, resultOf } from '../../../services/backups/io/schedule.ts'
import { type BackupSource, streamBackup, writeBackup } from '../../../services/backups/io/write-backup.ts'
import { recoveryKeyOf } from '../../../services/partners/backups/recovery-key.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { backUpAtPartner } from './backup-at-partner.ts'
import { installBackupTimer, removeBackupTimer, requireTimers } from './backup-timer.ts'
import { isCopy, refuseCopy } from './protect-backups.ts'
import { partnersWithKey } from './saved-partners.ts'

interface BackupOptions extends EdgeOptions {
  content: boolean
  encrypt?: boolean | undefined
  partner?: string | undefined
  keep?: number | undefined
  pipe?: string | undefined
  schedule?: Period | 'off'
}

const usualKeep = 7

export async function edgeBackup(
  typed: string | undefined,
  given: BackupOptions & { json: boolean },
): Promise<void> {
  const options = withUsualPaths(given)
  const { schedule: period, pipe, keep = period && usualKeep } = options
  const isOutput = pipe === undefined && (typed === standardStream || typed === '/dev/stdout')
  const report = isOutput ? process.stderr : process.stdout
  const { line, paint } = createTerminal(report)
  if (period === 'off') {
    requireTimers()
    const { data } = await sourceOf(options)
    await removeBackupTimer(data)
    return options.json
      ? printJson({ schedule: null })
      : line('\n  No backups are scheduled. The archives stay.\n')
  }
  const mistake = mistakeIn(typed, options, isOutput)
  if (mistake !== undefined) {
    throw new Fault('input/invalid', mistake, {
      hint: 'For example: `sudo inxt edge backup inxt-backup.tar.gz`, or `sudo inxt edge backup --pipe COMMAND`.',
    })
  }
  if (options.partner !== undefined) return sendToPartner(options.partner, options)
  const isStreamed = isOutput || pipe !== undefined
  const folder = isStreamed ? standardStream : resolve(typed!)
  if (period !== undefined) requireTimers()
  if (period !== undefined && !isStreamed) {
    await requireMounted((await sourceOf(options)).data, folder)
    await makeFolder(folder, 0o700).catch(cause => Promise.reject(unwritten(folder, cause)))
  }
  const backup = await (pipe !== undefined
    ? backUpIntoCommand(pipe, options)
    : isOutput
      ? backUpToOutput(options)
      : backUp(typed!, { ...options, keep }))
  const schedule = period && { folder, pipe, period, keep: isStreamed ? 0 : keep! }
  if (schedule !== undefined) {
    const source = await sourceOf(options)
    const before = await readSchedule(source.data).catch(withoutFault)
    await installBackupTimer(
      { ...source, ...schedule, isEncrypted: options.encrypt },
      resultOf(backup.lost, Date.now(), before),
    )
  }
  const isComplete = backup.lost.length === 0
  if (!isComplete) process.exitCode = 1
  if (options.json) return printJson({ ...backup, schedule }, report)
  const { file, bytes, volumes, without, deleted } = backup
  const place = isStreamed
    ? `went to ${isOutput ? 'standard output' : 'the command'}`
    : `is in ${paint('cyan', file)}`
  const passed = isStreamed ? '' : ', and has been verified'
  line(
    `\n  The backup ${place} (${sizeText(bytes)})${isComplete ? passed : `, but it is ${paint('red', 'incomplete')}`}.`,
  )
  if (volumes.length > 0) line(`  It contains the volumes of ${volumes.join(', ')}.`)
  for (const part of without) line(`  It does not contain ${printableText(part)}.`)
  if (!isComplete) line(`  ${lostHint} Then make another backup.`)
  for (const old of deleted) line(`  Deleted ${old}.`)
  if (schedule !== undefined)
    line(`  Another one follows ${period}${isStreamed ? '' : `, and the newest ${keep} are kept`}.`)
  if (!isStreamed && !(await isOffDisk(dirname(file), (await sourceOf(options)).data)))
    line(`  It is ${paint('yellow', 'not on a separate disk')}, so it would be lost with the data.`)
  if (options.encrypt) line('  It is encrypted. Only a recovery key from `inxt partner key` opens it.\n')
  else line('  It contains the keys of this edge. Keep it secret, and on another machine.\n')
}

async function sendToPartner(partner: string, options: BackupOptions & { json: boolean }): Promise<void> {
  const backup = await backUpAtPartner(partner, await sourceOf(options))
  if (options.json) return printJson(backup)
  const { line } = createTerminal()
  line(`\n  The encrypted backup (${sizeText(backup.bytes)}) is stored at ${backup.file}.`)
  for (const part of backup.without) line(`  It does not contain ${printableText(part)}.`)
  line('')
}

function mistakeIn(
  typed: string | undefined,
  { pipe, keep, schedule, partner }: BackupOptions,
  isOutput: boolean,
) {
  if (partner !== undefined) return typed && `--partner conflicts with the file ${typed}.`
  if (keep === 0) return '--keep must be at least 1.'
  if (keep !== undefined && (isOutput || pipe !== undefined)) return '--keep needs a folder.'
  if (pipe?.trim() === '') return 'The command of --pipe is empty.'
  if (pipe !== undefined)
    return typed && typed !== standardStream ? `--pipe conflicts with the file ${typed}.` : undefined
  if (isOutput && schedule !== undefined) return '--schedule needs a folder or --pipe.'
  if (isOutput && process.stdout.isTTY) return 'Standard output is a terminal.'
  return typed ? undefined : 'The file or folder of the backup is missing.'
}

async function backUpToOutput(options: BackupOptions): Promise<AddedBackup> {
  const source = await sourceOf(options)
  await refuseCopy(source)
  const output = fstatSync(process.stdout.fd)
  const folder = output.isFile() ? await realpath('/dev/stdout').then(dirname, () => source.data) : undefined
  if (folder !== undefined) await requireMounted(source.data, folder)
  // An error of process.stdout would end the command without a message.
  process.stdout.removeAllListeners('error')
  const backup = await streamBackup(writerTo(process.stdout), source)
  if (!output.isCharacterDevice()) await recordDestination(source.data, folder, backup.lost.length === 0)
  return { ...backup, deleted: [] }
}

/** Pipes a backup into a command. That command cannot recognise an incomplete backup, and may delete good ones. */
export async function backUpIntoCommand(pipe: string, options: BackupOptions): Promise<AddedBackup> {
  return recordingResult(
    options.data ?? (await sourceOf(options)).data,
    { folder: standardStream, pipe },
    async () => {
      const source = await sourceOf(options)
      await refuseCopy(source)
      const backup = await pipeIntoCommand(pipe, async write => {
        const written = await streamBackup(write, source)
        if (written.lost.length === 0) return written
        throw new Fault('content/missing', `the backup does not contain ${written.lost.join(', and ')}`, {
          meaning: 'The command of --pipe was killed, so that it cannot replace a complete backup.',
          hint: `${lostHint} A backup into a file saves the rest.`,
        })
      })
      await recordDestination(source.data, undefined, true)
      return { ...backup, deleted: [] }
    },
  )
}

/** `typed` names an archive, or a folder of archives. */
export async function backUp(typed: string, options: BackupOptions): Promise<AddedBackup> {
  const path = resolve(typed)
  const { keep } = options
  const present = await stat(path).catch(() => undefined)
  if (keep === undefined && !typed.endsWith('/') && !present?.isDirectory()) {
    // The name may be that of a folder on a disk that is not mounted.
    if (present === undefined) await requireMounted((await sourceOf(options)).data, path)
    // Even a new file would pass for the newest backup, as in a job that puts the date into its name.
    if (present !== undefined || !basename(path).includes('copy'))
      await refuseCopy(await sourceOf(options), present?.isFile() ? path : undefined)
    // The earlier archive may have the only copy of what this one lacks.
    const ifIncomplete = present === undefined ? path : path.replace(/\.tar\.gz$/, '') + incompleteEnd
    return intoFolder(dirname(path), options, async source => ({
      ...(await writeBackup(path, source, ifIncomplete)),
      deleted: [],
    }))
  }
  // Settings that cannot be read are a failed backup too.
  return recordingResult(options.data ?? (await sourceOf(options)).data, { folder: path }, () =>
    intoFolder(path, options, async source => {
      const { earlier } = await listBackups(path, source.peer, false)
      const into = { folder: path, peer: source.peer, keep, isCopy: await isCopy(source, earlier.at(-1)) }
      return addBackup(into, source)
    }),
  )
}

type Source = BackupSource & { readonly peer: string }

async function intoFolder(
  folder: string,
  options: BackupOptions,
  write: (source: Source) => Promise<AddedBackup>,
): Promise<AddedBackup> {
  const source = await sourceOf(options)
  await requireMounted(source.data, folder)
  const backup = await write(source)
  await recordDestination(source.data, folder, backup.lost.length === 0, { file: backup.file })
  return backup
}

async function sourceOf(options: BackupOptions): Promise<Source> {
  const { settings, data: typedData } = await edgeSettings(options)
  const data = resolve(typedData)
  const { id: peer } = await identityIn(data)
  // An edge passes its own command line on to its daily backup.
  if (options.config === undefined || (options.set.length > 0 && options.partner === undefined)) {
    throw new Fault('input/invalid', 'A backup takes its settings from one file.', {
      hint: 'Write all settings to a file, pass it with --config, and omit --set.',
    })
  }
  const dropIns = data === service.data ? service.dropIns : undefined
  const keys = options.encrypt
    ? (await partnersWithKey(data)).map(({ seed }) => recoveryKeyOf(seed))
    : undefined
  return { data, config: resolve(options.config), settings, hasContent: options.content, dropIns, peer, keys }
}
