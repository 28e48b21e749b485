// Names the owners of claims for people. The members of a private network do not know each other's addresses.

import { Members } from '../../registry-contract/built-in/io/members.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { teamOf } from './open-zone.ts'

/** The returned function takes the `owner` of a claim. On an open network it returns that address. Faults: chain/*. */
export async function claimantNames(
  chain: OpenChain,
  claims: readonly ClaimEntry[],
): Promise<(owner: string) => string> {
  if (chain.addresses.builtIn === undefined) return owner => owner
  const members = await new Members(chain.reader, chain.addresses).list()
  const names = new Map<string, string>()
  for (const claim of claims) {
    const isOfTeam = (await teamOf(chain, claim.owner)).rosterOf(claim.owner) !== undefined
    const holder = holderOf(claim)
    names.set(
      claim.owner,
      isOfTeam ? 'the team' : members.find(({ account }) => account === holder)?.name || holder,
    )
  }
  return owner => names.get(owner) ?? owner
}
