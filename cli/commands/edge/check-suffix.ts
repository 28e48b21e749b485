// Lets a running edge check the delegation of its suffix as `inxt doctor` does.

import {
  compareDelegation,
  delegationResult,
  isDelegable,
  isResolvedInternally,
  readParent,
} from '../../../client/checks/delegation.ts'
import type { CheckSuffix } from '../../../services/monitoring/io/watch.ts'

export const checkSuffix: CheckSuffix = async (suffix, edges, roots) => {
  if (!isDelegable(suffix, edges)) return []
  const parent = await readParent(suffix, roots)
  const addresses = edges.flatMap(edge => edge.addresses)
  if (await isResolvedInternally(suffix, parent, addresses)) return []
  const check = compareDelegation(suffix, edges, parent)
  if (check.unclear !== undefined) return undefined
  const { state, what } = delegationResult(suffix, check)
  const hint = '`inxt network delegation` prints the records that must change.'
  return state === 'ok' ? [] : [{ subject: suffix, cause: what, hint, isFailing: state === 'failed' }]
}
