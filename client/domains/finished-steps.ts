// Finds out which steps the owner of a domain has taken before the claim for a site, so that none is asked for again.

import { withoutFault } from '../../base/fault.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { Network } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { readDomainStates } from './domain-states.ts'
import { zoneOf } from './keep-records.ts'

interface FinishedSteps {
  readonly isDelegated: boolean
  /** What the owner must still do to show the site. */
  readonly warning: string | undefined
}

/** `claim` is the one before the change. A step counts as open if the edges do not answer. */
export async function finishedSteps(
  chain: OpenChain,
  network: Network,
  claim: ClaimEntry,
  label: string,
): Promise<FinishedSteps> {
  const states = await readDomainStates(chain.edges, [claim]).catch(withoutFault)
  const isDelegated = states?.get(claim.name)?.delegation === 'edges'
  if (claim.site !== noSite) return { isDelegated, warning: undefined }
  const zone = await zoneOf({ claim }, chain, network).catch(withoutFault)
  return { isDelegated, warning: missingSiteRecord(claim.name, label, zone?.log) }
}

export function missingSiteRecord(
  domain: string,
  label: string,
  zone: Pick<ChangeLog, 'entriesOf'> | undefined,
): string | undefined {
  if (zone?.entriesOf('@', 'SITE').some(({ data }) => data === label)) return undefined
  return (
    `The records of ${domain} stay as they are. ` +
    `To show the site, run \`inxt domain dns set ${domain} @ SITE ${label}\`.`
  )
}
