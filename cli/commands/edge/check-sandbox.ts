// Shows whether functions and the engine of stores work, for `inxt doctor` and the setup of a server.

import type { EdgeStatus } from '../../../base/api/edge.ts'
import { findProgram } from '../../../base/io/optional-packages.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { type CheckResult, type Checks, ok, warning } from '../../../client/checks/check-result.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { tryFunctions, tryStores } from '../../../daemon/start/try-sandboxes.ts'
import { printWarning } from '../../terminal.ts'

/** Uses the running edge's result. Without one, tests the sandboxes itself and says so. */
export async function checkSandbox(settings: Settings, status: EdgeStatus | undefined): Promise<Checks> {
  const results = status?.sandbox
    ? { ...status.sandbox }
    : {
        functions: await tryFunctions(settings),
        stores: await tryStores(settings),
      }
  // The edge's result may be months old. Only root retests: other users may not be allowed to start a sandbox.
  if (status?.sandbox?.functions.works && process.getuid?.() === 0 && findProgram('workerd') !== undefined)
    results.functions = await tryFunctions(settings)
  const remark = status?.sandbox ? '' : ' (for this command; the edge has not reported it)'
  const resultOf = (name: 'functions' | 'stores'): CheckResult => {
    const { works, what, hint = '' } = results[name]
    return works
      ? ok(name, printableText(what) + remark)
      : warning(name, printableText(what), printableText(hint))
  }
  return [resultOf('functions'), resultOf('stores')]
}

export function warnOfSandbox({ sandbox }: EdgeStatus): void {
  for (const [name, { works, what, hint }] of Object.entries(sandbox ?? {}))
    if (!works) printWarning(printableText(`${name} ${what}. ${hint}`))
}
