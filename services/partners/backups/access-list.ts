// Each offer has a sealed list of all sites. It tells a restore what has become private since its backup.

import { isMirrorable, partnerLimits } from '../../../base/api/partners.ts'
import { keepsOut } from '../../../base/api/rules.ts'
import type { OwnContent } from '../mirror-plan.ts'
import type { PartnerKey } from '../partner-key.ts'

/** By site, its state, and the ids of the rules that make it private, and of its `allow` rules. */
export type AccessList = ReadonlyMap<string, { state: string; closing: string[]; allowing: string[] }>

const subject = 'access list'

/** Returns undefined if the list is too long for an offer. */
export function sealAccessList(key: PartnerKey, own: OwnContent): string | undefined {
  const entries = own.sites().map(({ label: site, state }) => {
    const rules = own.rulesOf(site)
    const closing = rules.filter(({ rule }) => keepsOut(rule) && !isMirrorable(rule)).map(({ id }) => id)
    const allowing = rules.filter(({ rule }) => rule.action === 'allow').map(({ id }) => id)
    // No backup has this id, so a restore blocks the site.
    if (own.hasUnknownRules(site)) closing.push('unknown')
    return [site, { state, closing, allowing }]
  })
  const sealed = key.seal(subject, JSON.stringify(entries))
  return sealed.length <= partnerLimits.accessListBytesMax ? sealed : undefined
}

/** Returns undefined for a missing or altered list. */
export function openAccessList(key: PartnerKey, sealed = ''): AccessList | undefined {
  const text = key.open(subject, sealed)
  return text === undefined ? undefined : new Map(JSON.parse(text))
}
