// The events of a team that a command for one domain needs, so that its cost does not grow with the other sites.

import { isWithinDomain } from '../../base/text/within-domain.ts'
import { domainHash } from './domain-claims.ts'
import type { TeamEvent } from './team.ts'

/** Keeps the members and keys, the claims to the domain and to those above and below it, and their sites. */
export function eventsAboutDomain(events: readonly TeamEvent[], domain: string): TeamEvent[] {
  const isRelated = (name: string): boolean => isWithinDomain(name, domain) || isWithinDomain(domain, name)
  const names = events.flatMap(event => (event.kind === 'claimed' ? event.name : (listIn(event) ?? [])))
  const hashes = new Set(names.filter(isRelated).map(domainHash))
  const ofClaims = new Set(events.filter(event => 'claim' in event && hashes.has(event.claim.domain)))
  const sites = new Set([...ofClaims].map(event => 'site' in event && event.site))
  return events.flatMap(event => {
    if ('claim' in event) return ofClaims.has(event) ? event : []
    if (event.kind === 'acquired' || event.kind === 'inherited') return sites.has(event.site) ? event : []
    const domains = listIn(event)?.filter(isRelated)
    if (domains === undefined || event.kind !== 'changed') return event
    return domains.length > 0 ? { ...event, change: { ...event.change, domains } } : []
  })
}

function listIn(event: TeamEvent): readonly string[] | undefined {
  const change = event.kind === 'changed' ? event.change : undefined
  return change?.kind === 'domainsAdded' || change?.kind === 'domainsRemoved' ? change.domains : undefined
}
