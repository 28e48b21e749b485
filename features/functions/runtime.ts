// Functions for `inxt dev`, `inxt serve files`, the trial before a publication, and the self-test of an edge.

import { thisPlatform } from '../../base/io/platform.ts'
import type { Trial } from '../../cli/function-trial.ts'
import type { FunctionRuntime } from '../../services/function-runtime.ts'

export const openLocalFunctions: Required<FunctionRuntime>['openLocalFunctions'] = async (...site) =>
  (await import('./service/io/local-functions.ts')).openLocalFunctions(...site)

export const tryFunction: Required<FunctionRuntime>['tryFunction'] = async settings =>
  (await import('./service/io/try-function.ts')).tryFunction(settings)

export const tryFunctions: Required<Trial>['tryFunctions'] = async (...trial) =>
  (await import('./commands/try-functions.ts')).tryFunctions(...trial)

export const findSyntaxError: Required<FunctionRuntime>['findSyntaxError'] = async folder =>
  (await import('./commands/try-functions.ts')).findSyntaxError(folder)

export async function requireSandbox(): Promise<void> {
  const { openSandbox, openSandboxIfPossible } = await import('./service/io/sandbox.ts')
  await (thisPlatform.hasSandbox ? openSandbox() : openSandboxIfPossible())
}
