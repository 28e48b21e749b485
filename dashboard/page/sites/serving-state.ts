// How the edges serve a published site, from their reports and its health.

import { type SiteHealth, siteStateWords } from '../../../client/health/site-state.ts'
import type { EdgeFigures, EdgeOverview } from '../../overviews/edge-summaries.ts'

export interface Serving {
  /** `Published` means that the health is unknown, or that an edge refuses sites which it has not named. */
  readonly state: (typeof siteStateWords)[SiteHealth['state']] | 'Refused' | 'Partly refused' | 'Published'
  /** What fails; empty if nothing does. */
  readonly reason: string
  /** The addresses of the edges that have the site on their deny list. */
  readonly deniedAt: readonly string[]
}

export function servingOf(
  name: string,
  edges: readonly EdgeOverview[],
  health: SiteHealth | undefined,
): Serving {
  const where = (applies: (report: EdgeFigures) => boolean): string[] =>
    edges.flatMap(({ address, report }) => (report && applies(report) ? address : []))
  const deniedAt = where(({ deniedLabels }) => deniedLabels.includes(name))
  const found = (state: Serving['state'], reason = health?.reason ?? ''): Serving => ({
    state,
    reason,
    deniedAt,
  })
  if (deniedAt.length > 0 && deniedAt.length === where(() => true).length) return found('Refused')
  if (health?.state === 'failing' || health?.state === 'stale') return found(siteStateWords[health.state])
  if (deniedAt.length > 0) return found('Partly refused')
  if (health !== undefined && health.state !== 'live') return found(siteStateWords[health.state])
  const unlisted = where(({ deniedSites, deniedLabels }) => deniedSites > deniedLabels.length)
  return found(health === undefined || unlisted.length > 0 ? 'Published' : 'Live')
}
