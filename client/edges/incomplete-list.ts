// Decides whether a list may lack something because of edges that did not answer, and fails if so.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { isLeftOut } from '../checks/named-edges.ts'
import { addressesOf } from '../network/network-profile.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { edgeReports } from './status.ts'

const retryHint = 'Try again when all edges answer. `inxt status` shows their state.'

/** Fault net/unreachable, unless the caller accepts a part of the list. */
export function reportIncomplete(
  request: Pick<SignedRequest, 'onIncomplete'>,
  why: string,
  hint = retryHint,
) {
  const what = `The result may be incomplete: ${why}.`
  if (request.onIncomplete === undefined) throw new Fault('net/unreachable', what, { hint })
  request.onIncomplete(`${what} ${hint}`)
}

/** Reports the `missing` edges. Nobody can remove a stranger's edge, so those that are gone do not count. */
export async function reportMissingEdges(request: SignedRequest, missing: readonly { address: string }[]) {
  if (missing.length === 0) return
  let addresses = [...new Set(missing.map(({ address }) => address))]
  if (!isPrivateNetwork(await addressesOf(request.network))) {
    const statuses = (await edgeReports(request.network)).flatMap(({ status }) => status ?? [])
    addresses = addresses.filter(address => !isGone(address, statuses))
  }
  if (addresses.length > 0) reportIncomplete(request, `the answer of ${listed(addresses)} is missing`)
}

/** Whether an edge is out of DNS, and did not fail recently. Gossip forgets a dead edge after ten minutes. */
export function isGone(address: string, statuses: readonly EdgeStatus[]): boolean {
  const sawItFail = statuses.filter(({ members }) =>
    members.some(({ host, standing }) => host === address && standing !== 'alive'),
  )
  return isLeftOut(address, statuses) && 2 * sawItFail.length <= statuses.length
}
