// Errors in a file that a setting names. Each has the form `SETTING: FILE:LINE: cause`, and quotes no secret.

import { Fault, isFault } from '../fault.ts'

/** Runs a reader whose Faults name the file, and adds the name of the setting to them. */
export async function readForSetting<T>(setting: string, read: () => Promise<T>): Promise<T> {
  try {
    return await read()
  } catch (error) {
    if (!isFault(error) || error.message.startsWith(`${setting}: `)) throw error
    const { code, message, meaning, hint, cause } = error
    throw new Fault(code, `${setting}: ${message}`, { meaning, hint, cause })
  }
}
