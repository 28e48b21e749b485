// Lets a running edge check the delegation of its suffix as `inxt doctor` does.

import {
  compareDelegation,
  delegationResult,
  isDelegable,
  isResolvedInternally,
  readParent,
  tooFewText,
} from '../../../client/checks/delegation.ts'
import { countWorking, delegationOf } from '../../../client/delegation/plan-delegation.ts'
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
    const glue = present.servers.flatMap(server => server.addresses).filter(one => addresses.includes(one))
    // Behind a router, an edge may not reach its own public address.
    const works = async (address: string) => address === own.address || (await answersFor(present, address))
    const count = countWorking(present, await filter(glue, works))
    const hint = `Tell the holder of ${suffix}. \`inxt network delegation --check\` prints what must change.`
    return count < 2
      ? [{ subject: suffix, cause: tooFewText(suffix, count), hint, isFailing: count === 0 }]
      : []
  }
  const { state, what } = delegationResult(suffix, check)
  const hint = '`inxt network delegation` prints the records that must change.'
  return state === 'ok' ? [] : [{ subject: suffix, cause: what, hint, isFailing: state === 'failed' }]
}
