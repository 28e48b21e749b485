// `inxt edge backup --partner`, and the process in which a running edge calls it each day (docs/design/backups.md).

import { type ExecFileException, execFile } from 'node:child_process'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import * as v from 'valibot'
import { Fault, isFault } from '../../../base/fault.ts'
import { makeFolder } from '../../../base/io/file.ts'
import type { EdgeOptions } from '../../../client/server/edge-settings.ts'
import type { AddedBackup } from '../../../services/backups/io/backup-folder.ts'
import { recordDestination } from '../../../services/backups/io/destinations.ts'
import { lostHint } from '../../../services/backups/io/schedule.ts'
import { openScratchFolder } from '../../../services/backups/io/scratch-folder.ts'
import { type BackupSource, writeBackup } from '../../../services/backups/io/write-backup.ts'
import { recoveryKeyOf } from '../../../services/partners/backups/recovery-key.ts'
import { backupsFolder } from '../../../services/partners/io/backup-files.ts'
import { openWire } from '../../../services/partners/io/open-wire.ts'
import { uploadBackup } from '../../../services/partners/io/upload-backup.ts'
import { refuseCopy } from './protect-backups.ts'
import { partnersWithKey } from './saved-partners.ts'

const timeout = 12 * 3_600_000
const printedError = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ error: v.object({ code: v.string(), message: v.string() }) }),
)

export async function backUpAtPartner(typed: string, source: BackupSource): Promise<AddedBackup> {
  const { data, settings } = source
  await refuseCopy(source)
  const owned = (await partnersWithKey(data, typed))[0]!
  await using stack = new AsyncDisposableStack()
  const file = join(stack.use(await openScratchFolder()).path, 'backup')
  const createdAt = Date.now()
  const backup = await writeBackup(file, { ...source, keys: [recoveryKeyOf(owned.seed)], isForPartner: true })
  if (backup.lost.length > 0)
    throw new Fault('content/missing', `the backup does not contain ${backup.lost.join(', and ')}`, {
      meaning: 'It was not sent, so that it cannot replace a complete backup.',
      hint: lostHint,
    })
  // An administrator may have left while the archive was written.
  if ((await partnersWithKey(data, owned.id))[0]!.seed !== owned.seed)
    throw new Fault('input/invalid', 'the recovery key was replaced during the backup, so repeat it')
  await uploadBackup(openWire({ settings, folder: data, stack }), owned, file, createdAt)
  await recordDestination(data, undefined, backup.without.length === 0)
  return { ...backup, file: owned.name, deleted: [] }
}

/** Returns why the backup has failed. */
export async function runBackupProcess(
  { data, config, preset, set }: EdgeOptions & { data: string },
  id: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const program = [process.execPath, ...process.execArgv, process.argv[1]!]
  const settings = [...(config ? ['--config', config] : []), ...set.flatMap(one => ['--set', one])]
  const args = ['edge', 'backup', '--partner', id, '--data', data, '--preset', preset, ...settings, '--json']
  // In a container, only the data folder is on a disk.
  const env = { ...process.env, TMPDIR: resolve(data, backupsFolder, 'outgoing') }
  try {
    await makeFolder(env.TMPDIR, 0o700)
    await promisify(execFile)('nice', [...program, ...args], { env, signal, timeout })
    return undefined
  } catch (error) {
    if (isFault(error)) return error.message
    // The messages of Node.js and of invalid settings may quote secrets.
    const { stdout, code, signal: killedBy } = error as ExecFileException
    const sent = v.safeParse(printedError, stdout)
    if (!sent.success) return `its process has ended with ${killedBy ?? code}`
    return sent.output.error.code === 'config/invalid'
      ? 'the settings are not valid'
      : sent.output.error.message
  }
}
