// Judges sites by the health of their targets. Browsers load this file too.

import { printableText } from '../../base/text/printable-text.ts'
import type { SiteFailure, TargetHealth } from '../../services/health/api/health.ts'
import { failsAtOneEdge, failsSite, isTroubled, targetText } from '../../services/health/api/target-text.ts'

export interface SiteHealth {
  readonly site: string
  /**
   * `failing`: visitors get errors. `stale`: the origin is down, and the start page comes from the cache.
   * `degraded`: a server is down, but another one answers in its place, visitors do not use it, or one edge
   * cannot reach it.
   * `not-checked`: the edges cannot check any origin of the site. `live`: nothing is known to fail.
   */
  readonly state: 'failing' | 'stale' | 'degraded' | 'not-checked' | 'live'
  /** Empty for `live`. */
  readonly reason: string
}

/** The worst state comes first. */
export const siteStateWords = {
  failing: 'Failing',
  stale: 'Stale copies',
  degraded: 'Degraded',
  'not-checked': 'Not checked',
  live: 'Live',
} as const

export const rankOfState = (state: SiteHealth['state']): number => Object.keys(siteStateWords).indexOf(state)

export function healthOfSite(troubled: readonly SiteHealth[], site: string): SiteHealth {
  return troubled.find(one => one.site === site) ?? { site, state: 'live', reason: '' }
}

interface Findings {
  readonly targets: readonly TargetHealth[]
  /** Sites whose visitors get errors, according to an edge. */
  readonly failingSites: readonly string[]
  readonly siteFailures?: readonly SiteFailure[]
  /** Sites whose start page an edge has in its cache. */
  readonly cachedSites: readonly string[]
  readonly unpaid?: readonly SiteHealth[]
}

/** Returns the sites that are not live, the worst first. */
export function judgeSites({
  targets,
  failingSites,
  siteFailures,
  cachedSites,
  unpaid = [],
}: Findings): SiteHealth[] {
  const failing = Map.groupBy(
    targets.filter(one => isTroubled(one) && one.site !== undefined),
    ({ site }) => site!,
  )
  const unchecked = uncheckedOrigins(targets)
  const judge = (site: string): SiteHealth => {
    const own = failing.get(site) ?? []
    const felt = own.filter(failsSite)
    if (felt.length > 0) {
      const isStale = cachedSites.includes(site) && felt.every(({ kind }) => kind === 'origin')
      return { site, state: isStale ? 'stale' : 'failing', reason: reasonOf(felt) }
    }
    if (failingSites.includes(site)) {
      const cutOff = own.filter(failsAtOneEdge)
      const { reason = 'visitors get server errors' } = siteFailures?.find(one => one.site === site) ?? {}
      return { site, state: 'failing', reason: cutOff.length > 0 ? reasonOf(cutOff) : printableText(reason) }
    }
    if (own.length > 0) return { site, state: 'degraded', reason: reasonOf(own) }
    return { site, state: 'not-checked', reason: reasonOf(unchecked.get(site)!) }
  }
  const judged = [...new Set([...failing.keys(), ...failingSites, ...unchecked.keys()])].map(judge)
  const ranked = [...unpaid, ...judged].sort(
    (a, b) => rankOfState(a.state) - rankOfState(b.state) || a.site.localeCompare(b.site),
  )
  return [...Map.groupBy(ranked, ({ site }) => site).values()].map(([worst]) => worst!)
}

/** An origin that the edges may not check is usually one to which they may not send visitors either. */
function uncheckedOrigins(targets: readonly TargetHealth[]): Map<string, TargetHealth[]> {
  const origins = targets.filter(({ kind, site }) => kind === 'origin' && site !== undefined)
  const bySite = [...Map.groupBy(origins, ({ site }) => site!)]
  return new Map(bySite.filter(([, own]) => own.every(one => one.state === 'not-checked' && !one.isPending)))
}

function reasonOf([first, ...others]: readonly TargetHealth[]): string {
  return targetText(first!) + (others.length === 0 ? '' : ` (and ${others.length} more)`)
}
