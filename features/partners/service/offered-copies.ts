// Lists the zones and sites of an offer. The edge that gets it deletes every other copy.

import { type Offer, type PartnerItem, partnerLimits } from '../../../services/partners/api.ts'
import type { Link } from './link.ts'
import type { OwnContent, Plan, PlannedZone, Planner } from './mirror-plan.ts'
import type { SentCopies } from './sent-copies.ts'

interface Terms {
  /** The id of the partnership. */
  readonly id: string
  readonly link: Link
  readonly plan: Plan
  readonly own: OwnContent
  readonly planner: Planner
  readonly sent: SentCopies
  readonly digestOf: (zone: PlannedZone) => string
}

type OfferedZone = Offer['zones'][number]
type OfferedSite = Offer['sites'][number]

export function offeredCopies(terms: Terms): Pick<Offer, 'zones' | 'sites'> {
  const newer = [...terms.sent.newer().values()]
  const zones = offeredZones(terms, namesOf(newer, 'zone'))
  const keepsZone = zones.some(({ digest }) => digest === undefined)
  const sites = offeredSites(terms, namesOf(newer, 'site'), keepsZone)
  return {
    zones: zones.slice(0, 2 * partnerLimits.domainsMax),
    sites: sites.slice(0, 2 * partnerLimits.sitesMax),
  }
}

function namesOf(items: readonly PartnerItem[], kind: PartnerItem['kind']): string[] {
  return items.filter(item => item.kind === kind).map(({ name }) => name)
}

function offeredZones({ plan, own, digestOf }: Terms, newer: readonly string[]): OfferedZone[] {
  const planned = plan.zones.flatMap((zone): OfferedZone[] => {
    const { name } = zone
    if (newer.includes(name) || zone.own === 'released' || zone.own === 'file') return []
    return [typeof zone.own === 'string' ? { name } : { name, digest: digestOf(zone) }]
  })
  return [...planned, ...newer.map(name => ({ name, isOrphan: own.zoneOf(name) === 'released' }))]
}

/** The host learns the name of a site only when that is known to be static. */
function offeredSites(terms: Terms, newer: readonly string[], keepsZone: boolean): OfferedSite[] {
  const { id, link, plan, own, planner, sent } = terms
  const held = namesOf(sent.heldAt(link), 'site')
  // A zone that is only kept may show sites that the plan does not know.
  const names = new Set([...plan.sites.map(({ name }) => name), ...newer, ...(keepsZone ? held : [])])
  return [...names].flatMap((name): OfferedSite[] => {
    const planned = plan.sites.find(site => site.name === name)
    const { root, obstacle, rules } = planned ?? planner.siteOf(id, name)
    const kept = { name, isServed: false }
    const served = rules.length === 0 ? { ...kept, isServed: true } : { ...kept, rules }
    if (newer.includes(name)) {
      // A site that the backup lacks has no version, which is no reason to take it offline.
      const isLost = own.rootOf(name) === undefined && !own.obstacleOf(name) && own.rulesOf(name).length === 0
      return [isLost || obstacle === undefined ? served : kept]
    }
    if (obstacle !== undefined) return []
    const note = planned && root && sent.noteFor({ kind: 'site', name }, root)
    if (root !== undefined && note) return [{ ...served, current: { root, note } }]
    return root !== undefined || held.includes(name) ? [served] : []
  })
}
