// How the edges serve a published site, from their reports.

import type { EdgeFigures, EdgeOverview } from '../../overviews/edge-summaries.ts'

export interface Serving {
  /** `Published` means that an edge refuses sites which it has not named. */
  readonly state: 'Refused' | 'Broken' | 'Partly refused' | 'Published' | 'Live'
  /** The addresses of the edges at which the site keeps answering with server errors. */
  readonly brokenAt: readonly string[]
  /** The addresses of the edges that have the site on their deny list. */
  readonly deniedAt: readonly string[]
}

export function servingOf(name: string, edges: readonly EdgeOverview[]): Serving {
  const where = (applies: (report: EdgeFigures) => boolean): string[] =>
    edges.flatMap(({ address, report }) => (report && applies(report) ? address : []))
  const brokenAt = where(({ brokenSites }) => brokenSites.includes(name))
  const deniedAt = where(({ deniedLabels }) => deniedLabels.includes(name))
  const stateOf = (): Serving['state'] => {
    if (deniedAt.length > 0 && deniedAt.length === where(() => true).length) return 'Refused'
    if (brokenAt.length > 0) return 'Broken'
    if (deniedAt.length > 0) return 'Partly refused'
    const unlisted = where(({ deniedSites, deniedLabels }) => deniedSites > deniedLabels.length)
    return unlisted.length > 0 ? 'Published' : 'Live'
  }
  return { state: stateOf(), brokenAt, deniedAt }
}
