// Finds the domains below a domain that belong to the same team or owner. Edges delegate them without stored records.

import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import { claimsBy } from '../edges/account-lists.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { DomainSession } from './domain-session.ts'

/** Returns those directly below the domain, sorted. Faults: chain/*. */
export async function subdomainsOf(session: DomainSession): Promise<string[]> {
  return directlyBelow(session.domain, await claimsBeside(session, session.domain))
}

/** Returns all claims of the domain's team or owner, or at least those above and below `domain`. Faults: chain/*. */
export async function claimsBeside(
  { chain, owner }: Pick<DomainSession, 'chain' | 'owner'>,
  domain?: string,
): Promise<readonly ClaimEntry[]> {
  const { rpc, addresses, team: known } = await chain()
  const team = known ?? (await readTeam(rpc, addresses, [], domain))
  return team?.claims() ?? (await claimsBy(await chain(), owner))
}

/** Returns only those that the team of a private network has added, which edges always answer for. Faults: chain/*. */
export async function addedSubdomainsOf({ rpc, addresses }: OpenChain, domain: string): Promise<string[]> {
  const claims = (await readTeam(rpc, addresses, [], domain))?.claims() ?? []
  return directlyBelow(
    domain,
    claims.filter(({ isAdded }) => isAdded),
  )
}

/** Returns empty NS sets, which mark the names that the zones of `subdomains` answer for. */
export function cutsOf(domain: string, subdomains: readonly string[]): RecordSet[] {
  return subdomains.map(name => ({ name: name.slice(0, -domain.length - 1), type: 'NS', entries: [] }))
}

function directlyBelow(domain: string, claims: readonly { readonly name: string }[]): string[] {
  const below = [...new Set(claims.map(({ name }) => name).filter(name => name.endsWith(`.${domain}`)))]
  return below.filter(name => !below.some(other => name.endsWith(`.${other}`))).sort()
}
