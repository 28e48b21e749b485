// Decides whether a list may lack something because of edges that did not answer, and fails if so.

import type { EdgeStatus, RegisteredEdge } from '../../base/api/edge.ts'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { isLeftOut } from '../checks/named-edges.ts'
import { addressesOf } from '../network/network-profile.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { Trust } from '../trust/read-trust.ts'
import { listEdges } from './registry-from-edges.ts'
import { edgeReports } from './status.ts'

const sitesAtOnce = 8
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

/**
 * Reports the `missing` edges. Nobody can remove a stranger's edge, so those that are gone do not count, nor those that
 * serve none of the `sites`.
 */
export async function reportMissingEdges(
  request: SignedRequest,
  missing: readonly { address: string }[],
  sites?: readonly string[],
) {
  if (missing.length === 0) return
  let addresses = [...new Set(missing.map(({ address }) => address))]
  if (!isPrivateNetwork(await addressesOf(request.network))) {
    const statuses = (await edgeReports(request.network)).flatMap(({ status }) => status ?? [])
    addresses = addresses.filter(address => !isGone(address, statuses))
    if (sites !== undefined && addresses.length > 0)
      addresses = (await keepServing(request, addresses, sites).catch(withoutFault)) ?? addresses
  }
  if (addresses.length > 0) reportIncomplete(request, `the answer of ${listed(addresses)} is missing`)
}

async function keepServing(request: SignedRequest, addresses: string[], sites: readonly string[]) {
  const { edges } = request.network
  const { readTrust } = await import('../trust/read-trust.ts')
  await using chain = await openChainOf(request, edges)
  const answering = edges.filter(({ address }) => !addresses.includes(address))
  const lists = await mapConcurrently(sites, sitesAtOnce, site => readTrust(chain, answering, site))
  const registered = await listEdges(chain)
  return addresses.filter(address => lists.some(trust => mayServe(address, trust, registered)))
}

/** Only a signed list keeps a site from the other edges. With inherited edges, a static site is served by all. */
export function mayServe(
  address: string,
  trust: Trust | undefined,
  registered: readonly Pick<RegisteredEdge, 'addresses' | 'peerKey'>[],
): boolean {
  const known = registered.filter(({ addresses }) => addresses.includes(address))
  return (
    trust?.at === undefined || known.length === 0 || known.some(({ peerKey }) => trust.keys.includes(peerKey))
  )
}

/** Whether an edge is out of DNS, and did not fail recently. Gossip forgets a dead edge after ten minutes. */
export function isGone(address: string, statuses: readonly EdgeStatus[]): boolean {
  const sawItFail = statuses.filter(({ members }) =>
    members.some(({ host, standing }) => host === address && standing !== 'alive'),
  )
  return isLeftOut(address, statuses) && 2 * sawItFail.length <= statuses.length
}
