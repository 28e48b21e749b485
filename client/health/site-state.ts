// Judges sites by the health of their targets. Browsers load this file too.

import type { TargetHealth } from '../../base/api/health.ts'
import { targetText } from '../../base/text/target-text.ts'

export interface SiteHealth {
  readonly site: string
  /**
   * `failing`: visitors get errors. `stale`: the origin is down, and the start page comes from the cache.
   * `degraded`: a server is down, and another one answers in its place. `live`: nothing is known to fail.
   */
  readonly state: 'failing' | 'stale' | 'degraded' | 'live'
  /** Empty for `live`. */
  readonly reason: string
}

/** The worst state comes first. */
export const siteStateWords = {
  failing: 'Failing',
  stale: 'Stale copies',
  degraded: 'Degraded',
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
  /** Sites whose start page an edge has in its cache. */
  readonly cachedSites: readonly string[]
}

/** Returns the sites that are not live, the worst first. */
export function judgeSites({ targets, failingSites, cachedSites }: Findings): SiteHealth[] {
  const failing = Map.groupBy(
    targets.filter(({ state, site }) => state === 'failing' && site !== undefined),
    ({ site }) => site!,
  )
  const judge = (site: string): SiteHealth => {
    const own = failing.get(site) ?? []
    const felt = own.filter(({ affectsVisitors }) => affectsVisitors)
    if (felt.length > 0) {
      const isStale = cachedSites.includes(site) && felt.every(({ kind }) => kind === 'origin')
      return { site, state: isStale ? 'stale' : 'failing', reason: reasonOf(felt) }
    }
    if (failingSites.includes(site)) return { site, state: 'failing', reason: 'visitors get server errors' }
    return { site, state: 'degraded', reason: reasonOf(own) }
  }
  return [...new Set([...failing.keys(), ...failingSites])]
    .map(judge)
    .sort((a, b) => rankOfState(a.state) - rankOfState(b.state) || a.site.localeCompare(b.site))
}

function reasonOf([first, ...others]: readonly TargetHealth[]): string {
  return targetText(first!) + (others.length === 0 ? '' : ` (and ${others.length} more)`)
}
