// The archive of `inxt edge backup` and `restore`: a tar file with gzip, which any tar can list.
//
//   backup.json       format, and where the data folder was
//   edge.json         the settings
//   data/             the data folder
//   files/<setting>   what a setting names outside the data folder

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { type SettingName, type Settings, settingDefinitions } from '../../../config/all-settings.ts'

export const manifestName = 'backup.json'

export const manifestSchema = v.object({
  version: v.literal(1, 'must be 1, the only format that this inxt reads'),
  createdAt: v.string(),
  data: v.string(),
  /** Relative paths in the settings start here. */
  workingFolder: v.string(),
})

/** Returns the settings that name a file or a folder, with their values. */
export function pathSettings(settings: Settings): (readonly [name: SettingName, path: string])[] {
  return (Object.keys(settingDefinitions) as SettingName[])
    .filter(name => settingDefinitions[name].unit === 'path' && settings[name] !== '')
    .map(name => [name, `${settings[name]}`])
}

export const isSystemError = (error: unknown): error is NodeJS.ErrnoException =>
  error instanceof Error && 'syscall' in error

/** `failure` says what it means if tar fails. Faults: tool/missing, state/broken. */
export async function tar(words: readonly string[], failure: string, hint: string): Promise<void> {
  try {
    await promisify(execFile)('tar', words)
  } catch (cause) {
    const { code, stderr } = cause as NodeJS.ErrnoException & { stderr?: string }
    if (code === 'ENOENT')
      throw new Fault('tool/missing', 'tar is not installed', { hint: 'Install tar and gzip.' })
    throw new Fault('state/broken', `${failure}: ${stderr?.trim().split('\n')[0]}`, { hint, cause })
  }
}
