// Finds the zone that a domain had before its team released it (docs/design/dns.md).

import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import type { Network } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { isOwnSet } from './hidden-records.ts'
import { zoneOf } from './keep-records.ts'

export interface ReleasedZone {
  readonly claim: ClaimEntry
  /** The site of the claim. */
  readonly label: string | undefined
  /** Undefined if no edge has a log of this claim. */
  readonly sets: readonly RecordSet[] | undefined
}

/**
 * Returns the last release, unless that was of an empty zone and an earlier one was not. The chain may record such a
 * release after a colleague's undo. Faults: access/denied, net/unreachable, edge/failed.
 */
export async function findReleasedZone(
  chain: OpenChain,
  network: Network,
  team: Team | undefined,
  domain: string,
): Promise<ReleasedZone | undefined> {
  let last: ReleasedZone | undefined
  for (const { claim } of team?.releasesOf(domain) ?? []) {
    const sets = (await zoneOf({ claim }, chain, network))?.log.recordSets().filter(isOwnSet)
    const released = { claim, label: team!.labelOf(claim.site), sets }
    if (claim.site !== noSite || sets?.length) return released
    last ??= released
  }
  return last
}
