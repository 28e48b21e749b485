// The reputation of each edge: what this edge experienced with it, and what others report.
//
// Edges publish their experience as signed records, and each edge computes the result from all of them
// (docs/design/reputation.md). Excluded edges are left out of DNS answers and are not asked for content.

import { isDeepStrictEqual } from 'node:util'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { type Faults, failsVisitors, noFaults } from '../../overlay/health/verdicts.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { AuditRounds, auditorsOf } from '../../overlay/reputation/audit-rounds.ts'
import type { CombinedReport } from '../../overlay/reputation/combine-reports.ts'
import { createOwnResults } from '../../overlay/reputation/own-audit-results.ts'
import { type Evidence, type EvidenceKind, LocalEvidence } from '../../overlay/reputation/own-experience.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'
import type { Standings } from '../selection/named-edges.ts'
import { type Assessment, createAssessment, scoreWith, standingsOf } from './edge-scores.ts'
import { createReports } from './publish-reports.ts'
import type { Draws } from './read-draw.ts'
import { createReportReader } from './read-reports.ts'

export interface EdgeReputation {
  /** From 0 to 1; 0.6 for an unknown edge. */
  readonly score: number
  /** Whether the edge is left out of DNS answers and not asked for content. */
  readonly excluded: boolean
  /**
   * What this edge experienced, and how many other edges report wrong data or missing answers. `at` is a time in
   * milliseconds since 1970.
   */
  readonly evidence: readonly Evidence<
    EvidenceKind | 'reported-wrong-data' | 'reported-no-answer' | 'failed-probes' | 'slow-probes'
  >[]
}

export interface Reputation {
  /** Returns the last computed result, so it is cheap. */
  of(edge: PeerId): EdgeReputation
  /** Adds the result of a request to another edge. */
  observe(edge: PeerId, kind: EvidenceKind): void
  /** A stream of this edge did not match the request, which proves nothing: the edge is audited. */
  suspect(edge: PeerId): void
  /** Replaces the verdicts of the probes (overlay/health/verdicts.ts). */
  setVerdicts(verdicts: ReadonlyMap<PeerId, Faults>, withoutIpv6: ReadonlySet<PeerId>): void
  faultsOf(edge: PeerId): Faults
  /** Returns what verdicts and scores mean for DNS answers, as the same object until that changes. */
  standings(): Standings
  readonly draws: Draws
  /**
   * Edges that this one must audit now and has no proof against: suspects, and edges that others accuse of wrong data,
   * if this edge is one of their auditors.
   */
  accused(): readonly PeerId[]
  /** Records that the audit of an edge found nothing wrong. */
  acquit(edge: PeerId): void
}

/** Maps the result of a request for a block to evidence. */
export const evidenceOf = {
  delivered: 'verified-data',
  missing: 'refused',
  failed: 'no-answer',
  mismatched: 'wrong-data',
} as const

const updateMs = 4000
/** Reports are read more often while results of audits are awaited. */
const auditUpdateMs = 1000

export function openReputation(
  { log, meter, stack }: EdgeContext,
  network: Network,
  draws: Draws,
): Reputation {
  const { peer: self, records } = network.overlay
  const evidence = new LocalEvidence()
  const reports = createReports(records)
  const suspects = new Set<PeerId>()
  const readReports = createReportReader(records)
  const draw = () => draws()[0]
  const rounds = new AuditRounds(draw)
  const results = createOwnResults(self, rounds, realRandom)
  const assessment = createAssessment(self, evidence, rounds, draw)
  const knownPeers = (): PeerId[] => [...new Set([...evidence.peers(), ...results.peers()])]
  /** Combines this edge's evidence with its audit result, once nobody can copy that result. */
  const reportOf = (about: PeerId, edges: readonly PeerId[], now: number) => {
    const report = evidence.reportOf(about, now)
    return { ...report, ...results.published(about, report.wrong, edges, now) }
  }
  const peersNow = (): PeerId[] => network.members().map(({ peer }) => peer)
  const { refresh, ...verdicts } = followVerdicts(network, assessment)
  const applyExclusions = (): void => {
    network.exclude('reputation', assessment.excluded())
    refresh()
  }

  const update = async (): Promise<void> => {
    const now = realClock.now()
    const edges = peersNow()
    const received = (await readReports(edges, now)).filter(({ publisher }) => publisher !== self)
    const wasExcluded = assessment.isExcluded(self)
    const own = knownPeers().map(about => ({
      ...reportOf(about, edges, now),
      publisher: self,
      about,
    }))
    assessment.update(edges, [...received, ...own], now)
    if (assessment.isExcluded(self) && !wasExcluded)
      log.error(
        'other edges received wrong data from this edge, so DNS does not list it: check disk and memory',
      )
    applyExclusions()
    for (const peer of knownPeers()) await reports.update(peer, reportOf(peer, edges, now))
  }
  const pauseMs = (): number => (results.isPending() ? auditUpdateMs : updateMs)
  stack.defer(
    startInterval(pauseMs, update, error => log.error({ err: error }, 'updating reputation failed')),
  )
  const addResult = (edge: PeerId, isWrong: boolean, now: number): void => {
    if (!results.has(edge)) results.add(edge, isWrong, now)
    void reports.update(edge, reportOf(edge, peersNow(), now))
  }
  return {
    ...verdicts,
    of: edge => reputationOf(edge, evidence, assessment, verdicts.faultsOf(edge)),
    observe(edge, kind) {
      const now = realClock.now()
      const wasWrong = evidence.hasSentWrongData(edge, now)
      evidence.add(edge, kind, now)
      if (wasWrong || !evidence.hasSentWrongData(edge, now)) return
      meter.count('reputation.proofs')
      log.warn({ peer: edge }, 'an edge sent wrong data: it is left out of DNS answers')
      applyExclusions()
      addResult(edge, true, now)
    },
    suspect: edge => void suspects.add(edge),
    draws,
    accused() {
      const now = realClock.now()
      const edges = peersNow()
      const isDue = (edge: PeerId): boolean =>
        rounds.isOpen(edge, now) && !results.has(edge) && auditorsOf(edge, edges, draw()).includes(self)
      return edges.filter(
        edge => edge !== self && !evidence.hasSentWrongData(edge, now) && (suspects.has(edge) || isDue(edge)),
      )
    },
    acquit(edge) {
      suspects.delete(edge)
      const now = realClock.now()
      if (rounds.isOpen(edge, now)) addResult(edge, false, now)
    },
  }
}

function followVerdicts(network: Network, assessment: Assessment) {
  let verdicts: ReadonlyMap<PeerId, Faults> = new Map()
  let withoutIpv6: ReadonlySet<PeerId> = new Set()
  const faultsOf = (edge: PeerId): Faults => verdicts.get(edge) ?? noFaults
  const scoreOf = (edge: PeerId): number => scoreWith(assessment.reportOf(edge).score, faultsOf(edge))
  let standings = standingsOf([], verdicts, scoreOf)
  const refresh = (): void => {
    const next = standingsOf(
      network.liveEdges().map(({ peer }) => peer),
      verdicts,
      scoreOf,
      withoutIpv6,
      assessment.excluded(),
    )
    if (!isDeepStrictEqual(next, standings)) standings = next
  }
  const setVerdicts: Reputation['setVerdicts'] = (next, nextWithoutIpv6) => {
    if (isDeepStrictEqual([next, nextWithoutIpv6], [verdicts, withoutIpv6])) return
    withoutIpv6 = nextWithoutIpv6
    verdicts = next
    network.exclude('probes', new Set([...next.keys()].filter(edge => failsVisitors(faultsOf(edge)))))
    refresh()
  }
  return { faultsOf, refresh, setVerdicts, standings: () => standings }
}

function reputationOf(
  edge: PeerId,
  evidence: LocalEvidence,
  assessment: Assessment,
  faults: Faults,
): EdgeReputation {
  const combined = assessment.reportOf(edge)
  const all = [
    ...evidence.of(edge, realClock.now()),
    ...reportedEvidence(combined, faults, assessment.updatedAt()),
  ]
  return {
    score: scoreWith(combined.score, faults),
    excluded: assessment.isExcluded(edge),
    evidence: all.map(({ at, ...rest }) => ({ ...rest, at: dateOf(at) })),
  }
}

function reportedEvidence({ wrongReports, unansweredReports }: CombinedReport, faults: Faults, at: number) {
  const all = [
    { kind: 'reported-wrong-data', count: wrongReports, at },
    { kind: 'reported-no-answer', count: unansweredReports, at },
    { kind: 'failed-probes', count: faults.closed.length + faults.failing.length + faults.sites.length, at },
    { kind: 'slow-probes', count: Number(faults.isSlow), at },
  ] as const
  return all.filter(({ count }) => count > 0)
}
