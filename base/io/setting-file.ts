// Errors in a file that a setting names. Each has the form `SETTING: FILE:LINE: cause`, and quotes no secret.

import { Fault, isFault, withoutFault } from '../fault.ts'

/** An error that names its setting already. */
export class SettingFault extends Fault {}

/** Runs a function whose Faults name the file, and adds the name of the setting to them. */
export async function readForSetting<T>(setting: string, read: () => Promise<T>): Promise<T> {
  try {
    return await read()
  } catch (error) {
    if (!isFault(error) || error instanceof SettingFault) throw error
    const { code, message, meaning, hint, cause } = error
    throw new SettingFault(code, `${setting}: ${message}`, { meaning, hint, cause })
  }
}

/** Returns undefined for an unusable file of settings that have worked before (docs/design/operation.md). */
export function readAtStart<T>(reading: Promise<T>, isProven = false): Promise<T | undefined> {
  return isProven ? reading.catch(withoutFault) : reading
}
