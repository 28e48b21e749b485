// Finds a host that no longer answers at its addresses. DNS only suggests new ones: an edge must prove a known key.

import { withoutFault } from '../../../base/fault.ts'
import { pairHosts } from '../../../base/name-server-pair.ts'
import { type PartnerEdge, partnerApi, partnerLimits } from '../../../services/partners/api.ts'
import { PartnerKey } from '../../../services/partners/partner-key.ts'
import { callPartner } from '../../../services/partners/partner-wire.ts'
import type { Owned } from '../../../services/partners/partnerships.ts'
import type { FeedOptions } from './feed.ts'

/** Returns the present edges of the host. `heard` are edges from offers, which a mutual partner sends too. */
export async function findMovedHost(
  { own, wire }: FeedOptions,
  { name, seed, edges }: Owned,
  heard: readonly PartnerEdge[],
): Promise<readonly PartnerEdge[] | undefined> {
  const named = (await Promise.all(pairHosts(name).map(host => own.addressesOf(host)))).flat()
  const call = { key: new PartnerKey(seed), body: {} }
  const calls = edges.flatMap(edge => {
    const offered = heard.filter(({ peerKey }) => peerKey === edge.peerKey).map(({ address }) => address)
    return [...new Set([...offered, ...named])]
      .filter(address => address !== edge.address && address !== edge.ipv6)
      .slice(0, partnerLimits.edgesMax)
      .map(address =>
        callPartner(wire, { ...edge, address, ipv6: '' }, partnerApi.sync, call).catch(withoutFault),
      )
  })
  return (await Promise.all(calls)).find(holdings => holdings?.edges.length)?.edges
}
