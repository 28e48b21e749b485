// Decides which edges get the secrets and TLS keys of a domain. On an open network, these are the edges that its site
// trusts, and a list in the zone only narrows them.

import { isPeerKey } from '../../base/edge-list.ts'
import { isOfSameTeam } from '../../registry-contract/names/domain-rights.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import { admittedList } from '../../resolver/changes/change.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { claimsTo } from '../../resolver/delegation/sorted-claims.ts'
import type { BaseHost } from '../host.ts'
import type { EdgeKeys, SiteTrust } from '../trust/site-trust.ts'

/** Returns a list of base/edge-list.ts. */
export type AdmittedBy = (log: Pick<ChangeLog, 'id' | 'settings'>) => readonly string[]

export function admittedOnOpenNetwork(
  { registry, sites, team }: Pick<BaseHost, 'registry' | 'sites' | 'team'>,
  trust: Pick<SiteTrust, 'signedKeysOf' | 'inheritedKeys'>,
): AdmittedBy {
  /** Only the claimant's own list counts, or the next owner of the site could take the keys of the domain. */
  const signedKeysOf = ({ domain, owner }: ChangeLog['id']): EdgeKeys | undefined => {
    const claim = claimsTo(registry.claims(), domain).find(one => one.owner === owner)
    const label = claim && registry.labelOf(claim.site)
    if (claim === undefined || label === undefined) return undefined
    const siteOwner = sites.ownerOf(label)
    const isOfTeam = siteOwner !== undefined && isOfSameTeam(team(), siteOwner, claim)
    return trust.signedKeysOf(label, isOfTeam ? siteOwner : holderOf(claim))
  }
  return ({ id, settings }) => {
    const listed = admittedList(settings)
    const signed = signedKeysOf(id)
    if (listed === undefined) return [...(signed ?? trust.inheritedKeys())]
    if (signed === undefined) return listed
    const addresses = registry.edges().flatMap(edge => (signed.has(edge.peerKey) ? edge.address : []))
    return listed.filter(item => (isPeerKey(item) ? signed.has(item) : addresses.includes(item)))
  }
}
