// Edges take the zone file of a domain only from the site of its claim.

import { Fault } from '../../base/fault.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import { holderOf } from '../../registry-contract/names/team.ts'

/**
 * None of `claims` is for `site`. A file may prepare the move to that site, so it only gets a warning. Fault
 * input/invalid if the domain has no site at all.
 */
export function otherClaimWarnings(
  claims: readonly Pick<ClaimEntry, 'name' | 'owner' | 'holders' | 'site' | 'isAdded'>[],
  site: { readonly name: string; readonly owner: string },
): string[] {
  const own = claims.find(claim => claim.isAdded || holderOf(claim) === site.owner)
  if (own === undefined) return []
  const command = `\`inxt domain claim ${own.name} ${site.name}\``
  if (own.site !== noSite)
    return [`${own.name} is claimed for another site, so the edges serve this file only after ${command}.`]
  throw new Fault('input/invalid', `${own.name} has no site, so the edges would not serve this file`, {
    meaning: 'Nothing was published.',
    hint:
      `Load its records with \`inxt domain import ${own.name} FILE\`. ` +
      `To sign the zone yourself, run ${command}, and then publish with --replace-records.`,
  })
}
