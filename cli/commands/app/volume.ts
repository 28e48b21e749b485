// `inxt app volume export` and `import`: a volume as a tar archive on this machine.

import { open, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { finished } from 'node:stream/promises'
import { Fault } from '../../../base/fault.ts'
import { syncFolder } from '../../../base/io/file.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { type MachineAccess, type MachineOptions, withMachine } from './machine-access.ts'

type Options = MachineOptions & { json: boolean }
type Streams = Omit<Parameters<MachineAccess['runSession']>[1], 'errorOutput'>

/** An earlier file is replaced only by a whole archive. */
export async function exportVolume(
  name: string,
  volume: string,
  file: string,
  options: Options,
): Promise<void> {
  const draft = `${file}.part`
  const output = (await openFile(draft, 'w')).createWriteStream({ flush: true }).on('error', () => {})
  try {
    await transfer(name, 'export', volume, { input: () => [], output }, options)
    await finished(output.end())
    await rename(draft, file)
    await syncFolder(dirname(file))
  } finally {
    output.destroy()
    await rm(draft, { force: true })
  }
  if (options.json) printJson({ name, volume, file, bytes: output.bytesWritten })
  else createTerminal().line(`${file} has the volume ${volume} of ${name}.`)
}

export async function importVolume(
  name: string,
  volume: string,
  file: string,
  options: Options & { yes: boolean },
): Promise<void> {
  await using archive = await openFile(file, 'r')
  if (!options.yes)
    throw new Fault('input/invalid', `this replaces all data in the volume ${volume}, and restarts ${name}`, {
      hint: `Add --yes. To keep the present data first: inxt app volume export ${name} ${volume} FILE`,
    })
  const input = () => archive.createReadStream({ autoClose: false })
  await transfer(name, 'import', volume, { input, output: process.stdout }, options)
  if (options.json) printJson({ name, volume, file })
  else createTerminal().line(`${name} runs again, with ${file} in its volume ${volume}.`)
}

async function transfer(
  name: string,
  kind: 'export' | 'import',
  volume: string,
  streams: Streams,
  options: Options,
): Promise<void> {
  const errorOutput = new PassThrough()
  const problem = text(errorOutput)
  const code = await withMachine(name, options, ({ runSession }) =>
    runSession({ kind, volume }, { ...streams, errorOutput }),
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
