// Turns the reports of edges and the health of targets into facts, with one fact for each event.

import { hash } from 'node:crypto'
import type { EdgeProblem } from '../../base/api/edge.ts'
import type { TargetHealth } from '../health/api/health.ts'
import {
  causesErrors,
  effectText,
  failsAtOneEdge,
  isTroubled,
  subjectOfTarget,
  targetHint,
  targetText,
  targetTitle,
} from '../health/api/target-text.ts'
import { brokenRouteText, effectOf, type Problems } from '../health/problems.ts'
import type { Peers } from '../host.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { PastProblem } from '../monitoring/api.ts'

export interface Fact {
  readonly kind: string
  /** Address of the edge; undefined for a network-wide fault. */
  readonly edge?: string | undefined
  /** Set for the failure of an origin, record, service or application. */
  readonly target?: { readonly id: string; readonly title: string } | undefined
  readonly what: string
  readonly hint: string
  /** Affected sites, hosts or domains. */
  readonly subjects: readonly string[]
  /** Set if the incident of a target has ended. */
  readonly outcome?: Ending['outcome']
}

export interface Ending {
  readonly outcome: 'healthy' | 'removed' | 'not-checked'
  readonly what: string
}

export interface ProblemReport {
  readonly address: string
  readonly problems: readonly EdgeProblem[]
}

/** An edge that restarts needs look-ups or visitors to find these again. */
export const slowKinds = ['certificate', 'signature', 'credential', 'delegation', 'errors']
const networkKinds = ['changes', 'split', 'partner', 'route', ...slowKinds]
/** Problems that sum up failing targets, each of which is an incident of its own. */
const summaryKinds = ['origin', 'record', 'service']
/** A failing target causes these problems for its site. */
const symptomKinds = ['errors', 'pages', 'application']

export const keyOf = ({ kind, edge, target }: Pick<Fact, 'kind' | 'edge' | 'target'>): string =>
  `${kind} ${target?.id ?? edge ?? ''}`

const edgeOf = (kind: string, address: string) => (networkKinds.includes(kind) ? undefined : address)

/** The first report is that of this edge. */
export function problemFacts(reports: readonly ProblemReport[]): Fact[] {
  const facts = new Map<string, Fact>()
  const add = (fact: Fact): void => {
    const first = facts.get(keyOf(fact)) ?? fact
    const subjects = [...new Set([...first.subjects, ...fact.subjects])]
    const what = subjects.length > first.subjects.length ? `${first.what}; ${fact.what}` : first.what
    facts.set(keyOf(fact), { ...first, what, subjects })
  }
  for (const [i, { address, problems }] of reports.entries())
    for (const { kind, what, hint, subjects = [] } of problems) {
      if (kind === 'edge')
        for (const edge of i === 0 ? subjects : [])
          add({ kind, edge, what: 'it does not serve visitors', hint, subjects: [] })
      else if (kind !== 'webhook') add({ kind, edge: edgeOf(kind, address), what, hint, subjects })
    }
  return [...facts.values()]
}

/** Returns the sites whose errors follow from a failing target. */
export function explainedSites(targets: readonly TargetHealth[]): string[] {
  const explains = (one: TargetHealth): boolean =>
    causesErrors(one) || failsAtOneEdge(one) || (one.kind === 'application' && one.state === 'failing')
  return targets.flatMap(one => (explains(one) ? (one.site ?? []) : []))
}

/**
 * Leaves out what the incidents of targets report already. A site that was reported earlier stays, because its
 * incident would otherwise seem to have ended.
 */
export function withoutSymptoms(
  { address, problems }: ProblemReport,
  explained: ReadonlySet<string>,
  openSubjects: (key: string) => readonly string[],
): EdgeProblem[] {
  return problems.flatMap(problem => {
    const { kind, subjects = [] } = problem
    if (summaryKinds.includes(kind)) return []
    if (!symptomKinds.includes(kind) || subjects.length === 0) return problem
    const reported = openSubjects(keyOf({ kind, edge: edgeOf(kind, address) }))
    const left = subjects.filter(site => !explained.has(site) || reported.includes(site))
    return left.length === 0 ? [] : { ...problem, subjects: left }
  })
}

/** Has a fixed length, whatever the owner has named the target. */
const shortId = ({ id }: TargetHealth): string => hash('sha256', id).slice(0, 16)

export interface TargetFacts {
  readonly failing: readonly Fact[]
  /** Returns why the target of an incident is not failing, or undefined if that is not known yet. */
  endingOf(target: NonNullable<Fact['target']>): Ending | undefined
}

/** Each edge that carries a tunnel has a target for it, with the edge's address. The worst one stands for all. */
function withOnePerTunnel(targets: readonly TargetHealth[]): TargetHealth[] {
  const rank = ({ state, isPending }: TargetHealth): number =>
    state === 'failing' ? 0 : state === 'healthy' ? 1 : isPending ? 2 : 3
  const tunnels = Map.groupBy(
    targets.filter(({ isTunnel }) => isTunnel),
    ({ site, name }) => `tunnel ${site} ${name}`,
  )
  const merged = [...tunnels].map(([id, carried]) => ({
    ...carried.sort((a, b) => rank(a) - rank(b))[0]!,
    id,
    target: 'the end of its tunnel',
  }))
  return [...targets.filter(({ isTunnel }) => !isTunnel), ...merged]
}

/** `isComplete` is false while the edge may not know all targets yet. */
export function targetFacts(all: readonly TargetHealth[], isComplete: boolean): TargetFacts {
  const targets = withOnePerTunnel(all)
  let byId: Map<string, TargetHealth> | undefined
  const factOf = (one: TargetHealth): Fact => ({
    kind: one.kind,
    target: { id: shortId(one), title: targetTitle(one) },
    what: targetText(one),
    hint: targetHint(one),
    subjects: [subjectOfTarget(one)],
  })
  return {
    failing: targets.filter(isTroubled).map(factOf),
    endingOf({ id, title }) {
      byId ??= new Map(targets.map(one => [shortId(one), one]))
      const found = byId.get(id)
      if (found !== undefined && isTroubled(found)) return undefined
      if (found?.state === 'healthy') return { outcome: 'healthy', what: `${title} is healthy again` }
      if (!isComplete || found?.isPending) return undefined
      if (found !== undefined) return { outcome: 'not-checked', what: targetText(found) }
      return { outcome: 'removed', what: `${title} was removed, or its check was changed` }
    },
  }
}

/** A fact for the history of problems, which also keeps short ones. */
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

/** Each route needs a row of its own, because the edge at its other end may have no other broken one. */
function splitRoutes(problem: EdgeProblem): EdgeProblem[] {
  if (problem.kind !== 'route') return [problem]
  return problem.subjects!.map(route => ({
    ...problem,
    what: `${brokenRouteText(route)}: ${effectOf('route')}`,
    subjects: [route],
  }))
}

export function otherProblems(address: string, problems: Problems, targets: readonly TargetHealth[]) {
  const present = problems.list().flatMap(splitRoutes)
  const ofEdge = present.flatMap(({ kind, what, subjects = [] }): Sighting[] => {
    if (['edge', 'errors', ...summaryKinds].includes(kind)) return []
    const edge = edgeOf(kind, address)
    const site = kind === 'pages' && subjects.length === 1 ? subjects[0] : undefined
    // A row keeps its first text, so a further site or host needs a new one.
    const id = hash('sha256', subjects.toSorted().join()).slice(0, 16)
    return [{ key: `${keyOf({ kind, edge })} ${id}`, kind, edge, what, site }]
  })
  const ofTargets = targets.filter(isTroubled).map(target => {
    const { kind, site, domain } = target
    const effect = failsAtOneEdge(target) ? '' : `. ${effectText(target).slice(0, -1)}`
    return { key: targetTitle(target) + effect, kind, what: targetText(target) + effect, site, domain }
  })
  const explained = explainedSites(targets)
  const ofSites = problems.siteFailures
    .filter(({ site }) => !explained.includes(site))
    .map(({ site, reason }) => ({ key: `errors ${site}`, kind: 'errors', site, what: `${site}: ${reason}` }))
  return [...ofEdge, ...ofTargets, ...ofSites]
}
