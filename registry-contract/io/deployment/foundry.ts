// Finds Foundry's Anvil. The main package contains a Node wrapper that starts the binary: one more process to stop, and
// 62 MB instead of 19.

import { Fault } from '../../../base/fault.ts'
import { findProgram } from '../../../base/io/optional-packages.ts'
import { thisPlatform } from '../../../base/io/platform.ts'

/** Path of the program; Fault `tool/missing`. */
export function anvilBinary(): string {
  const installed = findProgram('anvil')
  if (installed !== undefined) return installed
  const hint = 'Run `npm install` without --omit=optional and --omit=dev.'
  throw new Fault('tool/missing', `The package ${thisPlatform.anvilPackage} is not installed.`, { hint })
}
