// Each offer has a sealed list of all sites. It tells a restore what has become private since its backup.

import type { DenySources } from '../../../content/deny/deny-list.ts'
import { keepsOut } from '../../rules/api.ts'
import { isMirrorable, partnerLimits } from '../api.ts'
import type { OwnContent } from '../mirror-plan.ts'
import type { PartnerKey } from '../partner-key.ts'

export interface AccessList {
  /** By site, its state, its live version, and the ids of the rules that make it private, and of its `allow` rules. */
  readonly sites: ReadonlyMap<string, { state: string; root?: string; closing: string[]; allowing: string[] }>
  readonly deny: DenySources
}

const subject = 'access list'

/** Returns undefined if the list is too long for an offer. */
export function sealAccessList(key: PartnerKey, own: OwnContent): string | undefined {
  const deny = own.denySources()
  if (deny.own.length > partnerLimits.accessListBytesMax) return undefined
  const sites = own.sites().map(({ label: site, state }) => {
    const rules = own.rulesOf(site)
    const closing = rules.filter(({ rule }) => keepsOut(rule) && !isMirrorable(rule)).map(({ id }) => id)
    const allowing = rules.filter(({ rule }) => rule.action === 'allow').map(({ id }) => id)
    // No backup has this id, so a restore blocks the site.
    if (own.hasUnknownRules(site)) closing.push('unknown')
    return [site, { state, root: own.rootOf(site), closing, allowing }]
  })
  const sealed = key.seal(subject, JSON.stringify({ sites, deny }))
  return sealed.length <= partnerLimits.accessListBytesMax ? sealed : undefined
}

/** Returns undefined for a missing or altered list. */
export function openAccessList(key: PartnerKey, sealed = ''): AccessList | undefined {
  const { sites, deny } = JSON.parse(key.open(subject, sealed) ?? '{}')
  return sites && { sites: new Map(sites), deny }
}
