// Finds the domains below a domain that belong to the same team or owner. Edges delegate them without stored records.

import { readTeam } from '../../registry-contract/io/read-team.ts'
import { claimsBy } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { DomainSession } from './domain-session.ts'

/** Returns those directly below the domain, sorted. Faults: chain/*. */
export async function subdomainsOf({ chain, domain, zone }: DomainSession): Promise<string[]> {
  const { rpc, addresses } = await chain()
  const claims =
    (await readTeam(rpc, addresses))?.claims() ?? (await claimsBy(rpc, addresses, zone.log.id.owner))
  const below = [...new Set(claims.map(({ name }) => name).filter(name => name.endsWith(`.${domain}`)))]
  return below.filter(name => !below.some(other => name.endsWith(`.${other}`))).sort()
}
