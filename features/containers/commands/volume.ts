// `inxt app volume export` and `import`: a volume as a tar archive on this machine.

import { Fault } from '../../../base/fault.ts'
import type { AccountOptions } from '../../../cli/open-chain.ts'
import { requestFor } from '../../../cli/request-for.ts'
import { createTerminal, noticeTerminal, printJson } from '../../../cli/terminal.ts'
import { exportVolume, importVolume } from '../client/volume-archives.ts'

interface VolumeOptions extends AccountOptions {
  readonly json: boolean
  readonly machine?: string
}

export async function volumeExport(
  name: string,
  volume: string,
  file: string,
  options: VolumeOptions,
): Promise<void> {
  const request = { ...(await requestFor(options)), site: name, machine: options.machine }
  const { bytes } = await exportVolume({ ...request, volume, file })
  if (options.json) printJson({ name, volume, file, bytes })
  else createTerminal().line(`${file} has the volume ${volume} of ${name}.`)
}

export async function volumeImport(
  name: string,
  volume: string,
  file: string,
  options: VolumeOptions & { readonly yes: boolean; readonly skipBackup: boolean },
): Promise<void> {
  const ask = async (): Promise<boolean> => {
    if (options.yes) return true
    throw new Fault('input/invalid', `this replaces all data in the volume ${volume}, and restarts ${name}`, {
      hint: 'Add --yes.',
    })
  }
  const request = { ...(await requestFor(options)), site: name, machine: options.machine }
  let backup: string | undefined
  const onBackup = (saved: string): void => {
    backup = saved
    noticeTerminal(options).line(`Saved the current data. To bring it back, import this file:\n  ${saved}`)
  }
  await importVolume({ ...request, volume, file, ask, skipBackup: options.skipBackup, onBackup })
  if (options.json) printJson({ name, volume, file, backup })
  else createTerminal().line(`${name} runs again, with ${file} in its volume ${volume}.`)
}
