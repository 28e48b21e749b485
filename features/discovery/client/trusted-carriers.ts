// Limits the tunnel of an origin to the edges that its site trusts. A carrier reads all requests, and can send its own.

import { Fault, withoutFault } from '../../../base/fault.ts'
import { keyOfPeer } from '../../../client/edges/registered-keys.ts'
import { listEdges } from '../../../client/edges/registry-from-edges.ts'
import { addressesOf, type NetworkEdge } from '../../../client/network/network-profile.ts'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import { openChainOf } from '../../../client/publish/publication-session.ts'
import { requireTrust, trustedKeys } from '../../../client/trust/require-trust.ts'
import { isPrivateNetwork } from '../../../registry-contract/deployment/known-chains.ts'
import { siteOf } from '../service/instance.ts'
import { type NearestEdge, nearestEdge } from './edge-requests.ts'

/** Fault net/unreachable. */
export type FindCarrier = (edges: readonly NetworkEdge[], domain: string) => Promise<NearestEdge>

/** Returns undefined in a private network. Faults of `requireTrust`. */
export async function trustedCarriers(
  request: SignedRequest,
  domain: string,
): Promise<FindCarrier | undefined> {
  const { network } = request
  if (isPrivateNetwork(await addressesOf(network))) return undefined
  const site = siteOf(domain)
  const read = async (isFirst: boolean) => {
    await using chain = await openChainOf(request, network.edges)
    if (isFirst) await requireTrust(chain, request, site)
    const keys = (await trustedKeys(chain, network.edges, site))!
    return (await listEdges(chain)).filter(({ peerKey }) => keys.includes(peerKey))
  }
  let trusted = await read(true)
  return async edges => {
    // A tunnel outlasts an outage of the chain's endpoint.
    trusted = (await read(false).catch(withoutFault)) ?? trusted
    const found = await nearestEdge(
      edges.filter(({ address }) => trusted.some(({ addresses }) => addresses[0] === address)),
      domain,
    )
    if (trusted.some(({ peerKey }) => peerKey === keyOfPeer(found.answer.edge))) return found
    throw new Fault('net/unreachable', `the edge at ${found.edge.address} is not one that ${site} trusts`)
  }
}
