// Moves a volume of an application to and from a tar archive on this machine.

import { open, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { finished } from 'node:stream/promises'
import { completeTar } from '../../base/complete-tar.ts'
import { Fault } from '../../base/fault.ts'
import { syncFolder } from '../../base/io/file.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import { type MachineRequest, type Streams, withMachine } from './machine-access.ts'

export interface VolumeRequest extends MachineRequest {
  readonly volume: string
  /** The path of the tar archive. */
  readonly file: string
}

/** Saves a volume. An earlier file is replaced only by a whole archive. Faults: access/denied, app/failed, net/*. */
export async function exportVolume(request: VolumeRequest): Promise<{ readonly bytes: number }> {
  const { file } = request
  const draft = `${file}.part`
  const output = (await openFile(draft, 'w')).createWriteStream({ flush: true }).on('error', () => {})
  try {
    await transfer('export', request, { input: () => [], output })
    await finished(output.end())
    await rename(draft, file)
    await syncFolder(dirname(file))
  } finally {
    output.destroy()
    await rm(draft, { force: true })
  }
  return { bytes: output.bytesWritten }
}

/**
 * Replaces all data of a volume, if `ask` agrees. The application restarts. Faults: input/*, bytes/malformed,
 * access/denied, app/*.
 */
export async function importVolume(request: VolumeRequest): Promise<void> {
  const { site, volume } = request
  await using archive = await openFile(request.file, 'r')
  // Edges of release 0.6.0 accept a truncated archive. A pipe can be read only once.
  if ((await archive.stat()).isFile()) {
    const parts = completeTar(archive.createReadStream({ start: 0, autoClose: false }), request.file)
    await finished(Readable.from(parts).resume())
  }
  const details = [`This replaces all data in the volume ${volume}, and restarts ${site}.`]
  if (!(await request.ask?.({ kind: 'consent', details, text: 'Continue?' })))
    throw new Fault('input/declined', 'Nothing was changed.')
  const input = () => archive.createReadStream({ autoClose: false })
  await transfer('import', request, { input, output: new PassThrough().resume() })
}

async function transfer(
  kind: 'export' | 'import',
  request: VolumeRequest,
  streams: Omit<Streams, 'errorOutput'>,
): Promise<void> {
  const errorOutput = new PassThrough()
  const problem = text(errorOutput)
  const code = await withMachine(request, ({ runSession }) =>
    runSession({ kind, volume: request.volume }, { ...streams, errorOutput }),
  )
  errorOutput.end()
  if (code !== 0)
    throw new Fault('app/failed', printableLines((await problem).trim()), { meaning: `The ${kind} failed.` })
}

function openFile(file: string, mode: 'r' | 'w') {
  return open(file, mode, 0o600).catch(cause => {
    throw new Fault('input/invalid', `${file} cannot be opened: ${cause.code}`, { cause })
  })
}
