// Finds out which name servers the owner of a domain enters at its registrar.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { isPublicName } from '../../base/name-server-pair.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import {
  type NameServer,
  nameServersOf,
  needsNoToken,
  trustedServers,
} from '../../registry-contract/names/name-servers.ts'
import { claimsTo } from '../../resolver/delegation/sorted-claims.ts'
import { labelOf } from '../edges/account-lists.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

type Chain = Pick<OpenChain, 'rpc' | 'addresses' | 'edges' | 'team'>

/** `admitted` is the list of the domain's log. Faults of the chain. */
export async function nameServersToEnter(
  chain: OpenChain,
  claim: ClaimEntry,
  edges: readonly RegisteredEdge[],
  admitted?: readonly string[],
): Promise<NameServer[]> {
  const { suffix } = chain.addresses
  const { isTrusted } = await standingOf(chain, claim)
  // Below a public suffix, the edges decide who is behind the names. Otherwise the owner enters addresses.
  if (!isPublicName(suffix) && !isPrivateNetwork(chain.addresses))
    admitted ??= trustedServers(await trustedBy(chain, claim), edges)
  return nameServersOf(claim, edges, { suffix, isTrusted, admitted })
}

/** Empty if no edge reports a list. */
async function trustedBy(chain: OpenChain, { site }: ClaimEntry): Promise<readonly string[]> {
  const [label, { readTrust }] = await Promise.all([labelOf(chain, site), import('../trust/read-trust.ts')])
  return label === undefined
    ? []
    : ((await readTrust(chain, chain.edges, label).catch(withoutFault))?.keys ?? [])
}

/** Returns the closest domain above `domain` that the team of a private network has added. */
export async function addedParentOf({ rpc, addresses }: Chain, domain: string): Promise<string | undefined> {
  const team = addresses.builtIn && (await readTeam(rpc, addresses))
  const above = team?.claims().filter(({ name, isAdded }) => isAdded && domain.endsWith(`.${name}`)) ?? []
  return above.map(({ name }) => name).sort((a, b) => b.length - a.length)[0]
}

/** Says whether the team of a private network has added a domain, and whether it needs no token. */
export async function standingOf(
  { rpc, addresses, team: known }: Chain,
  { name, owner }: Pick<ClaimEntry, 'name' | 'owner'>,
): Promise<{ isAdded: boolean; isTrusted: boolean }> {
  const team = known ?? (addresses.builtIn && (await readTeam(rpc, addresses, [], name)))
  const claim = team && claimsTo(team.claims(), name).find(one => one.owner === owner)
  if (!team || !claim) return { isAdded: false, isTrusted: false }
  return { isAdded: claim.isAdded === true, isTrusted: needsNoToken(team, claim) }
}
