// Lets a running edge check the delegation of its suffix as `inxt doctor` does.

import { checkDelegation, delegationResult, isDelegable } from '../../../client/checks/delegation.ts'
import type { CheckSuffix } from '../../../daemon/health/watch.ts'

export const checkSuffix: CheckSuffix = async (suffix, edges, roots) => {
  if (!isDelegable(suffix, edges)) return []
  const check = await checkDelegation(suffix, edges, roots)
  if (check.unclear !== undefined) return undefined
  const { state, what } = delegationResult(suffix, check)
  const hint = '`inxt network delegation` prints the records that must change.'
  return state === 'ok' ? [] : [{ subject: suffix, cause: what, hint, isFailing: state === 'failed' }]
}
