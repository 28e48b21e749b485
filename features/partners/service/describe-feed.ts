// Tells an owner the state of its copies at one host, and what needs attention.

import { sizeText } from '../../../base/bytes.ts'
import { listed } from '../../../base/text/counted.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { Partner, PartnerCopy } from '../../../services/partners/api.ts'
import { itemKey } from '../../../services/partners/copy-notes.ts'
import type { Feed } from './feed.ts'
import { isAnswering, type Link } from './link.ts'
import type { PlannedSite, PlannedZone } from './mirror-plan.ts'

export type FeedState = Pick<
  Partner,
  'state' | 'quota' | 'used' | 'heardAt' | 'copies' | 'problems' | 'warnings'
>

export const zoneFileReason = 'it has a zone file: import its records with `inxt domain import`'

const coveredMs = 14 * 86_400_000
/** A copy that takes longer is a problem, even if the host names none. */
const lagMs = 60_000

export function describeFeed(feed: Feed, date: number, isReady: boolean): FeedState {
  const answering = feed.links.filter(isAnswering)
  const links = answering.length > 0 ? answering : feed.links
  const { quota, used } = links.find(({ holdings }) => holdings !== undefined)?.holdings ?? {}
  const copies = copiesAt(feed, links, date, isReady).map(copy => {
    const isOffered = copy.kind === 'site' && (copy.state === 'current' || copy.state === 'behind')
    return isOffered && exceedsTraffic({ quota, used }) ? { ...copy, state: 'refused' as const } : copy
  })
  const problems = problemsOf(feed, { copies, quota, used }, date)
  const isCurrent =
    problems.length === 0 && copies.every(({ state }) => state === 'current' || state === 'excluded')
  return {
    state: answering.length === 0 ? 'unreachable' : isCurrent ? 'current' : 'behind',
    quota,
    used,
    heardAt: earliest(links.map(({ heardAt }) => heardAt)),
    copies,
    problems,
    warnings: feed.plan().warnings,
  }
}

function exceedsTraffic({ quota, used }: Pick<FeedState, 'quota' | 'used'>): boolean {
  return quota !== undefined && used !== undefined && used.trafficBytes >= quota.trafficBytes
}

function problemsOf(
  { owned: { id, name }, links }: Feed,
  { copies, quota, used }: Pick<FeedState, 'copies' | 'quota' | 'used'>,
  date: number,
): string[] {
  const problems = links.flatMap(({ failure }) => (failure ? `${name} cannot be updated: ${failure}` : []))
  const newer = copies.filter(({ state }) => state === 'newer').map(itemKey)
  if (newer.length > 0)
    problems.push(
      `${name} has newer copies of ${listed(newer)} than this restored network: run \`inxt partner take ${id}\``,
    )
  const isOverTraffic = exceedsTraffic({ quota, used })
  if (isOverTraffic)
    problems.push(
      `the monthly traffic of ${sizeText(quota!.trafficBytes)} at ${name} is used up, so it serves no sites until ` +
        'the next month (UTC), or until its team raises the quota',
    )
  for (const copy of copies) {
    const isExpected = copy.kind === 'site' && (copy.state === 'excluded' || isOverTraffic)
    if (copy.reason !== undefined && !isExpected)
      problems.push(`${itemKey(copy)} is not current at ${name}: ${copy.reason}`)
    if (copy.state === 'current' && (copy.validUntilAt ?? Number.POSITIVE_INFINITY) < date + coveredMs)
      problems.push(`${copy.name} has signatures that expire within 14 days, and ${name} cannot renew them`)
  }
  return problems
}

function copiesAt(feed: Feed, links: readonly Link[], date: number, isReady: boolean): PartnerCopy[] {
  const { zones, sites, wildcards } = feed.plan()
  const newer = feed.sent.newer()
  const planned = [
    ...zones.map(zone => zoneCopy(feed, zone, links)),
    ...sites.map(site => siteCopy(site, links)),
    ...wildcards.map(wildcardCopy),
  ]
  const unexplained = planned.filter(
    ({ state, reason }) => state === 'behind' && !reason && links.every(isAnswering),
  )
  feed.lagging = new Map(unexplained.map(itemKey).map(key => [key, feed.lagging.get(key) ?? date]))
  const reason = isReady
    ? 'the partner has not confirmed the present version'
    : 'your edge sends nothing while it is a test restore, lacks changes or has a wrong clock'
  const withLag = (copy: PartnerCopy): PartnerCopy => {
    const isLate = date - (feed.lagging.get(itemKey(copy)) ?? date) > lagMs
    return isLate ? { ...copy, reason } : copy
  }
  return [
    ...[...newer.values()].map(({ kind, name, version }) => ({
      kind,
      name,
      state: 'newer' as const,
      copiedAt: version,
    })),
    ...planned.filter(copy => !newer.has(itemKey(copy))).map(withLag),
  ]
}

function zoneCopy(feed: Feed, zone: PlannedZone, links: readonly Link[]): PartnerCopy {
  const { name, own } = zone
  const { id } = feed.owned
  if (own === 'released' || own === 'file') {
    const reason =
      own === 'released'
        ? `the team no longer has this domain: name the others with \`inxt partner add ${id} --domain\``
        : zoneFileReason
    return { kind: 'zone', name, state: 'excluded', reason }
  }
  const all = links.map(link => ({ link, ...link.holdings?.zones.find(there => there.name === name) }))
  const lagging = all.filter(({ link, held }) => held?.digest !== feed.zones.digestOf(zone, link))
  const failures = lagging.flatMap(({ link, refusal }) => {
    const { failure, isUnanswered } = link.deliveries.get(name) ?? {}
    const text = refusal ?? failure
    return text === undefined ? [] : { text, isRefusal: refusal !== undefined || !isUnanswered }
  })
  const failure = failures.find(({ isRefusal }) => isRefusal) ?? failures[0]
  const obstacles = {
    waiting: 'the edge that talks to the partners does not serve this zone',
    generated: `the edges keep no records of it yet: run \`inxt partner add ${id}\``,
  }
  const obstacle = typeof own === 'string' ? obstacles[own] : undefined
  return {
    kind: 'zone',
    name,
    state: failure?.isRefusal ? 'refused' : lagging.length === 0 ? 'current' : 'behind',
    copiedAt: earliest(all.map(({ held }) => held?.at)),
    validUntilAt: earliest(all.map(({ held }) => held?.validUntilAt)),
    reason: failure === undefined ? obstacle : printableText(failure.text),
  }
}

function siteCopy(site: PlannedSite, links: readonly Link[]): PartnerCopy {
  const { name, obstacle } = site
  if (obstacle !== undefined) return { kind: 'site', name, state: 'excluded', reason: obstacle }
  const all = links.map(({ holdings }) => holdings?.sites.find(there => there.name === name))
  const [refusal] = all.flatMap(there => there?.refusal ?? [])
  const results = links.map(({ checks }) => checks.resultOf(site))
  const reason = refusal ?? results.find(result => result?.failure)?.failure
  const isCurrent = reason === undefined && !results.includes(undefined)
  return {
    kind: 'site',
    name,
    state: refusal !== undefined ? 'refused' : isCurrent ? 'current' : 'behind',
    copiedAt: earliest(all.map(there => there?.held?.at)),
    reason: reason && printableText(reason),
  }
}

function wildcardCopy(name: string): PartnerCopy {
  return { kind: 'site', name, state: 'excluded', reason: 'a partner cannot get a wildcard certificate' }
}

function earliest(dates: readonly (number | undefined)[]): number | undefined {
  const known = dates.filter(at => at !== undefined)
  return known.length === 0 ? undefined : Math.min(...known)
}
