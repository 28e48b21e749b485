// Lets a running edge check the delegation of its suffix as `inxt doctor` does.

import {
  compareDelegation,
  delegationResult,
  isDelegable,
  isResolvedInternally,
  keepRunningHint,
  onlyLeftText,
  readParent,
  tooFewText,
} from '../../../client/checks/delegation.ts'
import {
  countWorking,
  delegationOf,
  glueOf,
  unregisteredGlue,
} from '../../../client/delegation/plan-delegation.ts'
import { answersFor, filter } from '../../../client/delegation/probe-name-servers.ts'
import type { CheckSuffix } from '../../../services/monitoring/io/watch.ts'

export const checkSuffix: CheckSuffix = async (suffix, edges, roots, own) => {
  if (!isDelegable(suffix, edges)) return []
  const parent = await readParent(suffix, roots)
  const addresses = edges.flatMap(edge => edge.addresses)
  if (await isResolvedInternally(suffix, parent, addresses)) return []
  const check = compareDelegation(suffix, edges, parent)
  if (check.unclear !== undefined) return undefined
  if (!own.isPrivate && check.ownParent === undefined) {
    const present = delegationOf(suffix, parent)
    const glue = glueOf(present).filter(one => addresses.includes(one))
    // Behind a router, an edge may not reach its own public address.
    const works = async (address: string) => address === own.address || (await answersFor(present, address))
    const count = countWorking(present, await filter(glue, works))
    if (count >= 2) return []
    const hint =
      `\`inxt network delegation --check\` prints the records that the holder of ${suffix} must change. ` +
      'If there are none, the network needs more edges.'
    const left = count === 0 ? await filter(unregisteredGlue(present, addresses, roots), works) : []
    return left.length > 0
      ? [
          {
            subject: suffix,
            cause: onlyLeftText(suffix, left),
            hint: `${keepRunningHint} ${hint}`,
            isFailing: false,
          },
        ]
      : [{ subject: suffix, cause: tooFewText(suffix, count), hint, isFailing: count === 0 }]
  }
  const { state, what } = delegationResult(suffix, check)
  const hint = '`inxt network delegation` prints the records that must change.'
  return state === 'ok' ? [] : [{ subject: suffix, cause: what, hint, isFailing: state === 'failed' }]
}
