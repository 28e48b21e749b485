// Moves a volume of an application to and from a tar archive on this machine.

import { open, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { finished } from 'node:stream/promises'
import { completeTar } from '../../../base/complete-tar.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { settingsFolder } from '../../../base/io/environment-variables.ts'
import { renameWhole, unwritten } from '../../../base/io/file.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import { type MachineAccess, type MachineRequest, type Streams, withMachine } from './machine-access.ts'
import { nextBackupFile, pruneBackups } from './volume-backups.ts'

export interface VolumeRequest extends MachineRequest {
  readonly volume: string
  /** The path of the tar archive. */
  readonly file: string
  /** Whether an import leaves out the backup of the data that it replaces. */
  readonly skipBackup?: boolean | undefined
  /** Called with the path of that backup, before the import changes anything. */
  readonly onBackup?: ((file: string) => void) | undefined
}

/** Saves a volume. An earlier file is replaced only by a whole archive. Faults: access/denied, app/failed, net/*. */
export function exportVolume(request: VolumeRequest): Promise<{ readonly bytes: number }> {
  return withMachine(request, machine => save(machine, request.volume, request.file))
}

async function save(machine: MachineAccess, volume: string, file: string) {
  const draft = `${file}.part`
  const output = (await openFile(draft, 'w')).createWriteStream({ flush: true }).on('error', () => {})
  try {
    await transfer(machine, { kind: 'export', volume }, { input: () => [], output })
    await finished(output.end())
    await renameWhole(draft, file)
  } finally {
    output.destroy()
    await rm(draft, { force: true })
  }
  return { bytes: output.bytesWritten }
}

/**
 * Replaces all data of a volume, if `ask` agrees. The current data is first exported to a file below
 * `~/.config/inxt/replaced-volumes`. The application restarts. Faults: input/*, bytes/malformed, access/denied, app/*.
 */
export async function importVolume(request: VolumeRequest): Promise<void> {
  const { site, volume } = request
  await using archive = await openFile(request.file, 'r')
  // A pipe can be read only once.
  if ((await archive.stat()).isFile()) {
    const parts = completeTar(archive.createReadStream({ start: 0, autoClose: false }), request.file)
    await finished(Readable.from(parts).resume())
  }
  const details = [`This replaces all data in the volume ${volume}, and restarts ${site}.`]
  if (!(await request.ask?.({ kind: 'consent', details, text: 'Continue?' })))
    throw new Fault('input/declined', 'Nothing was changed.')
  const input = () => archive.createReadStream({ autoClose: false })
  await withMachine(request, async machine => {
    const backup = request.skipBackup ? undefined : await backUp(machine, volume)
    if (backup) request.onBackup?.(backup)
    await transfer(machine, { kind: 'import', volume }, { input, output: new PassThrough().resume() })
    if (backup) await pruneBackups(dirname(backup), request.file)
  })
}

/** No edge can tell whether new data works, and a copy on the edge would stay behind in a failover. */
async function backUp(machine: MachineAccess, volume: string): Promise<string> {
  const names = [machine.networkId.replace(':', '-'), encodeURIComponent(`${machine.name}.${volume}`)]
  const folder = join(settingsFolder(), 'replaced-volumes', ...names)
  try {
    const file = await nextBackupFile(folder)
    await save(machine, volume, file)
    return file
  } catch (cause) {
    const { code, message } = isFault(cause) ? cause : unwritten(folder, cause)
    if (code === 'access/denied') throw cause
    throw new Fault(code, message, {
      cause,
      meaning: 'The current data could not be backed up, so nothing was imported.',
      hint: 'Fix that and try again. To import without a backup, add --skip-backup.',
    })
  }
}

async function transfer(
  machine: MachineAccess,
  task: { readonly kind: 'export' | 'import'; readonly volume: string },
  streams: Omit<Streams, 'errorOutput'>,
): Promise<void> {
  const errorOutput = new PassThrough()
  const problem = text(errorOutput)
  const code = await machine.runSession(task, { ...streams, errorOutput })
  errorOutput.end()
  if (code !== 0)
    throw new Fault('app/failed', printableLines((await problem).trim()), {
      meaning: `The ${task.kind} failed.`,
    })
}

function openFile(file: string, mode: 'r' | 'w') {
  return open(file, mode, 0o600).catch(cause => {
    throw new Fault('input/invalid', `${file} cannot be opened: ${cause.code}`, { cause })
  })
}
