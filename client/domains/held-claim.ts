// Finds the claim to a domain that belongs to an account or to its team.

import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { askParent } from './ask-parent.ts'
import { teamOf } from './open-zone.ts'

type Chain = Pick<OpenChain, 'rpc' | 'addresses'>

/** Returns the account's claims, which it may still lack the right to change. Faults of the chain. */
export async function ownClaims<Claimed extends { readonly claim: ClaimEntry }>(
  chain: Chain,
  claims: readonly Claimed[],
  account: string,
): Promise<Claimed[]> {
  const own: Claimed[] = []
  for (const one of claims) {
    const holder = holderOf(one.claim)
    const roster = holder === account ? undefined : (await teamOf(chain, holder)).rosterOf(holder)
    // All claims of a private network are the team's, so no key is told that a domain is not claimed.
    const isOfTeam = roster && (chain.addresses.builtIn ?? roster.member(account) ?? roster.key(account))
    if (holder === account || isOfTeam) own.push(one)
  }
  return own
}

/** An heir or a team may have several claims to one domain. The served one counts then, or else its own. */
export async function heldClaim<Claimed extends { readonly claim: ClaimEntry }>(
  chain: Chain,
  claims: readonly Claimed[],
  account: string,
  edges: readonly EdgeEndpoint[],
): Promise<Claimed | undefined> {
  const held = await ownClaims(chain, claims, account)
  for (const one of held.length > 1 ? held : []) {
    const { isServed } = await askParent(edges, { domain: one.claim.name, owner: one.claim.owner })
    if (isServed) return one
  }
  return held.find(({ claim }) => claim.owner === account) ?? held[0]
}
