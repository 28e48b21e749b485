// Tells an owner the state of its copies at one host, and what needs attention.

import type { Partner, PartnerCopy } from '../../base/api/partners.ts'
import { sizeText } from '../../base/bytes.ts'
import { listed } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { type Feed, itemKey, type Link } from './feed.ts'
import type { PlannedSite, PlannedZone } from './mirror-plan.ts'

export type FeedState = Pick<Partner, 'state' | 'quota' | 'used' | 'heardAt' | 'copies' | 'problems'>

const coveredMs = 14 * 86_400_000

const zoneObstacles = {
  released: 'the team no longer has this domain',
  unsupported: 'its zone is generated or a zone file: import its records with `inxt domain import`',
}

export function describeFeed(feed: Feed, date: number): FeedState {
  const { name } = feed.owned
  const answering = feed.links.filter(
    ({ holdings, failure }) => holdings !== undefined && failure === undefined,
  )
  const links = answering.length > 0 ? answering : feed.links
  const { zones, sites } = feed.plan()
  const newer = feed.newer()
  const copies: PartnerCopy[] = [
    ...[...newer.values()].map(({ kind, name, version }) => ({
      kind,
      name,
      state: 'newer' as const,
      copiedAt: version,
    })),
    ...[
      ...zones.map(zone => zoneCopy(feed, zone, links)),
      ...sites.map(site => siteCopy(site, links)),
    ].filter(copy => !newer.has(itemKey(copy))),
  ]
  const { quota, used } = links.find(({ holdings }) => holdings !== undefined)?.holdings ?? {}
  const problems = feed.links.flatMap(({ failure }) =>
    failure ? `${name} cannot be updated: ${failure}` : [],
  )
  if (newer.size > 0)
    problems.push(
      `${name} has newer copies of ${listed([...newer.keys()])} than this restored network: ` +
        `run \`inxt partner take ${feed.owned.id}\``,
    )
  const isOverTraffic = quota !== undefined && used !== undefined && used.trafficBytes >= quota.trafficBytes
  if (isOverTraffic)
    problems.push(
      `the monthly traffic of ${sizeText(quota.trafficBytes)} at ${name} is used up, so it serves no sites`,
    )
  for (const copy of copies) {
    const isExpected = copy.kind === 'site' && (copy.state === 'excluded' || isOverTraffic)
    if (copy.reason !== undefined && !isExpected)
      problems.push(`${itemKey(copy)} is not current at ${name}: ${copy.reason}`)
    if (copy.state === 'current' && (copy.validUntilAt ?? Number.POSITIVE_INFINITY) < date + coveredMs)
      problems.push(
        `${copy.name} has signatures that expire within 14 days, and only the owner can renew them`,
      )
  }
  const isCurrent =
    problems.length === 0 && copies.every(({ state }) => state === 'current' || state === 'excluded')
  return {
    state: answering.length === 0 ? 'unreachable' : isCurrent ? 'current' : 'behind',
    quota,
    used,
    heardAt: earliest(links.map(({ heardAt }) => heardAt)),
    copies,
    problems,
  }
}

function zoneCopy(feed: Feed, zone: PlannedZone, links: readonly Link[]): PartnerCopy {
  const { name, own } = zone
  if (own === 'released' || own === 'unsupported')
    return { kind: 'zone', name, state: 'excluded', reason: zoneObstacles[own] }
  const all = links.map(link => ({ link, ...link.holdings?.zones.find(there => there.name === name) }))
  const lagging = all.filter(({ link, held }) => held?.digest !== feed.digestOf(zone, link.edge))
  const [refusal] = lagging.flatMap(({ link, refusal }) => refusal ?? link.refusals.get(name)?.reason ?? [])
  return {
    kind: 'zone',
    name,
    state: refusal !== undefined ? 'refused' : lagging.length === 0 ? 'current' : 'behind',
    copiedAt: earliest(all.map(({ held }) => held?.at)),
    validUntilAt: earliest(all.map(({ held }) => held?.validUntilAt)),
    reason: refusal && printableText(refusal),
  }
}

function siteCopy({ name, root, hosts, obstacle }: PlannedSite, links: readonly Link[]): PartnerCopy {
  if (obstacle !== undefined) return { kind: 'site', name, state: 'excluded', reason: obstacle }
  const all = links.map(({ holdings }) => holdings?.sites.find(there => there.name === name))
  const [refusal] = all.flatMap(there => there?.refusal ?? [])
  const isCurrent = root !== undefined && links.every(({ checks }) => checks.hasPassed({ name, root, hosts }))
  const reason = refusal ?? links.flatMap(({ checks }) => checks.failureOf(name) ?? [])[0]
  return {
    kind: 'site',
    name,
    state: refusal !== undefined ? 'refused' : isCurrent ? 'current' : 'behind',
    copiedAt: earliest(all.map(there => there?.held?.at)),
    reason: reason && printableText(reason),
  }
}

function earliest(dates: readonly (number | undefined)[]): number | undefined {
  const known = dates.filter(at => at !== undefined)
  return known.length === 0 ? undefined : Math.min(...known)
}
