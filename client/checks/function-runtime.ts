// Finds out whether any edge runs functions. A static start page works without them, so a visit does not show it.

import { printableText } from '../../base/text/printable-text.ts'
import type { EdgeReport } from '../edges/status.ts'
import { type CheckResult, warning } from './check-result.ts'

/** Returns a warning if no edge that answers runs functions. One is enough, because the others pass requests on. */
export function checkFunctionRuntime(reports: readonly EdgeReport[]): CheckResult | undefined {
  const live = reports.flatMap(({ edge, status }) =>
    status === undefined ? [] : { address: edge.address, selfTest: status.sandbox?.functions },
  )
  if (live.length === 0 || !live.every(({ selfTest }) => selfTest?.isUnavailable)) return undefined
  const { address, selfTest } = live[0]!
  const what = `no edge could run functions at its last check, so expect status 503 (${address}: ${selfTest!.what})`
  return warning(
    'functions',
    printableText(what),
    `The operator of ${address} must repair its sandbox. Edges repeat this check every minute.`,
  )
}
