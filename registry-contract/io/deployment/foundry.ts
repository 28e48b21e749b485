// Finds the programs of Foundry that npm installed: there is a package with the binary for each platform.
//
// The main packages contain Node wrappers that start the binary: one more process to stop, and 62 MB instead of 19.

import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { findProgram } from '../../../base/io/optional-packages.ts'

/** Path of the program; Fault `tool/missing`. */
export function foundryBinary(program: 'anvil' | 'forge'): string {
  const installed = program === 'anvil' ? findProgram(program) : undefined
  if (installed !== undefined) return installed
  const arch = process.arch === 'x64' ? 'amd64' : process.arch
  const name = `@foundry-rs/${program}-${process.platform}-${arch}`
  try {
    const folder = dirname(createRequire(import.meta.url).resolve(`${name}/package.json`))
    return join(folder, 'bin', process.platform === 'win32' ? `${program}.exe` : program)
  } catch (cause) {
    const hint = 'Run `npm install` without --omit=optional and --omit=dev.'
    throw new Fault('tool/missing', `The package ${name} is not installed.`, { cause, hint })
  }
}
