// The rules of rights.ts for the log of a domain, which edges and commands apply alike.

import type { ClaimEntry } from './domain-claims.ts'
import { hasEverActed, may, refusalOf } from './rights.ts'
import { holderOf, holdersOf, type Team } from './team.ts'

export interface ClaimedDomain {
  readonly claim: Pick<ClaimEntry, 'name' | 'owner' | 'holders' | 'isAdded'>
  /** The claim's site. */
  readonly label?: string | undefined
}

const targetOf = ({ claim, label }: ClaimedDomain) => ({ owner: holderOf(claim), domain: claim.name, label })

/** Returns why an account may not change a domain now, or undefined. */
export function domainRefusal(team: Team, account: string | undefined, domain: ClaimedDomain, now: number) {
  return refusalOf(team, account, 'dns', targetOf(domain), now)
}

/**
 * Returns why an account may not show `site` at a further host of a domain, or undefined. Domains that were only
 * claimed may show every site of the team.
 */
export function siteRecordRefusal(
  team: Team,
  account: string | undefined,
  { claim, label }: ClaimedDomain,
  site: string,
  now: number,
): string | undefined {
  if (!claim.isAdded || site === label) return undefined
  const refusal = refusalOf(team, account, 'dns', { owner: holderOf(claim), label: site }, now)
  return refusal && `a SITE record needs a right to its site, and ${refusal}`
}

/** The site plays no part: a domain can move, and outside a team the owner of its site has no right to it. */
export function hasEverHeld(team: Team, account: string, claim: ClaimedDomain['claim']): boolean {
  return holdersOf(claim).includes(account) || hasEverActed(team, account, { owner: holderOf(claim) }, 'dns')
}

/** Whether a key of `inxt key dns add` is valid. Its makers are the accounts that added or adopted it. */
export function hasValidMaker(
  team: Team,
  makers: readonly string[],
  domain: ClaimedDomain,
  now: number,
): boolean {
  const isPersonal = team.rosterOf(holderOf(domain.claim)) === undefined
  // An heir keeps the keys of a former holder who was never removed.
  return makers.some(
    maker => (isPersonal && !team.wasEverRemoved(maker)) || may(team, maker, 'dns', targetOf(domain), now),
  )
}

/** Whether the names of `owner` belong to the team of a claim. */
export function isOfSameTeam(
  team: Team,
  owner: string,
  claim: Pick<ClaimEntry, 'owner' | 'holders'>,
): boolean {
  const roster = team.rosterOf(holderOf(claim))
  return roster !== undefined && roster === team.rosterOf(owner)
}
