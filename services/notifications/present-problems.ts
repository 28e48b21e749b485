// What is wrong now as one edge sees it, with one sighting for each edge, target or site.

import { effectText, isTroubled, targetText, targetTitle } from '../health/api/target-text.ts'
import type { Problems } from '../health/problems.ts'
import type { Targets } from '../health/targets.ts'
import type { Peers } from '../host.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { PastProblem } from '../monitoring/api.ts'
import { explainedSites, keyOf, problemFacts, withoutSymptoms } from './facts.ts'

export type Sighting = Pick<PastProblem, 'key' | 'kind' | 'what' | 'edge' | 'site' | 'domain'>

export function outage(edge: string, how: string): Sighting {
  return { key: `edge ${edge}`, kind: 'edge', edge, what: `the edge ${edge} ${how}` }
}

/** Adds the serving edges to `met`. The others may be new, or unknown to an edge that has just started. */
export function missingEdges(peers: Peers, problems: Problems, met: Set<string>): Sighting[] {
  const longGone = problems.list().find(({ kind }) => kind === 'edge')?.subjects ?? []
  return peers.registered().flatMap(({ peer, address }) => {
    const isAnswering = (edge: LiveEdge): boolean => edge.peer === peer && !edge.isSilent
    if (peers.live().some(isAnswering)) met.add(peer)
    else if (peer !== peers.self && (met.has(peer) || longGone.includes(address))) {
      const how = peers.members().some(isAnswering) ? 'runs, but is not fit to serve' : 'does not answer'
      return outage(address, peers.departed().includes(peer) ? 'was stopped' : how)
    }
    return []
  })
}

export function otherProblems(address: string, problems: Problems, targets: Targets): Sighting[] {
  const troubled = targets.list().filter(isTroubled)
  const explained = new Set(explainedSites(troubled))
  const ofTargets = troubled.map(target => {
    const what = `${targetText(target)}. ${effectText(target).slice(0, -1)}`
    return { key: targetTitle(target), kind: target.kind, what, site: target.site, domain: target.domain }
  })
  const ofSites = problems.siteFailures
    .filter(({ site }) => !explained.has(site))
    .map(({ site, reason }) => ({ key: `errors ${site}`, kind: 'errors', site, what: `${site}: ${reason}` }))
  const others = problems.list().filter(({ kind }) => kind !== 'edge' && kind !== 'errors')
  const own = withoutSymptoms({ address, problems: others }, explained, () => [])
  const ofEdge = problemFacts([{ address, problems: own }]).map(({ kind, edge, what, subjects }) => {
    const site = kind === 'pages' && subjects.length === 1 ? subjects[0] : undefined
    return { key: `${keyOf({ kind, edge })} ${subjects[0] ?? ''}`, kind, edge, what, site }
  })
  return [...ofEdge, ...ofTargets, ...ofSites]
}
