// Finds the claim to a domain that an account may change.

import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import { askParent } from './ask-parent.ts'

/** An heir may hold several claims to one domain. The one that the edges serve counts then, or else its own. */
export async function heldClaim<Claimed extends { readonly claim: ClaimEntry }>(
  claims: readonly Claimed[],
  account: string,
  edges: readonly EdgeEndpoint[],
): Promise<Claimed | undefined> {
  const held = claims.filter(({ claim }) => holderOf(claim) === account)
  for (const one of held.length > 1 ? held : []) {
    const { isServed } = await askParent(edges, { domain: one.claim.name, owner: one.claim.owner })
    if (isServed) return one
  }
  return held.find(({ claim }) => claim.owner === account) ?? held[0]
}
