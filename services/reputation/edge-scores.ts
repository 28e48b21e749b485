// Computes scores and exclusions from the reports of all edges, and what a score means for DNS answers.

import { realClock } from '../../base/io/clock.ts'
import { type Draw, drawOrder } from '../../overlay/daily-draw.ts'
import { type Faults, failsVisitors } from '../../overlay/health/verdicts.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { AuditRounds } from '../../overlay/reputation/audit-rounds.ts'
import {
  type CombinedReport,
  combineReports,
  neutralScore,
  type Report,
} from '../../overlay/reputation/combine-reports.ts'
import { excludedMs, type LocalEvidence } from '../../overlay/reputation/own-experience.ts'
import type { Standings } from '../selection/named-edges.ts'

/** Share of edges that the daily draw vets, in addition to this edge. */
const vettedShare = 0.01
const vettedMin = 3
const unknown: CombinedReport = { score: neutralScore, wrongReports: 0, unansweredReports: 0 }

const slowFactor = 0.15

/** Returns the score with the verdict of the probes, which ends as soon as the edge recovers. */
export function scoreWith(score: number, faults: Faults): number {
  if (failsVisitors(faults)) return 0
  return faults.isSlow ? slowFactor * score : score
}

/** Returns the part of its usual DNS answers that an edge gets. Reports alone never make it 0. */
export function shareOf(score: number): number {
  return Math.min(10, Math.max(1, Math.round((10 * score) / neutralScore))) / 10
}

export function standingsOf(
  edges: readonly PeerId[],
  verdicts: ReadonlyMap<PeerId, Faults>,
  scoreOf: (edge: PeerId) => number,
  withoutIpv6: ReadonlySet<PeerId> = new Set(),
  excluded: ReadonlySet<PeerId> = new Set(),
): Standings {
  const failingFor = new Map<string, Set<PeerId>>()
  for (const [peer, { sites }] of verdicts)
    for (const label of sites) failingFor.set(label, (failingFor.get(label) ?? new Set<PeerId>()).add(peer))
  const shares = edges.map(edge => [edge, shareOf(scoreOf(edge))] as const)
  const withErrors = new Set([...verdicts].flatMap(([peer, { failing }]) => (failing.length > 0 ? peer : [])))
  return {
    failingFor,
    withErrors,
    excluded,
    withoutIpv6,
    shares: new Map(shares.filter(([, share]) => share < 1)),
  }
}

export interface Assessment {
  update(edges: readonly PeerId[], reports: readonly Report[], now: number): void
  reportOf(edge: PeerId): CombinedReport
  /** Whether the evidence of this edge or the audits of others exclude `edge`. */
  isExcluded(edge: PeerId): boolean
  excluded(): ReadonlySet<PeerId>
  updatedAt(): number
}

export function createAssessment(
  self: PeerId,
  evidence: LocalEvidence,
  rounds: AuditRounds,
  draw: () => Draw,
): Assessment {
  let combined: ReadonlyMap<PeerId, CombinedReport> = new Map()
  /** When the audits last excluded an edge. One that leaves gossip is not audited, and stays excluded. */
  const excluded = new Map<PeerId, number>()
  let updatedAt = 0
  const isExcluded = (edge: PeerId): boolean =>
    excluded.has(edge) || evidence.hasSentWrongData(edge, realClock.now())
  return {
    update(edges, reports, now) {
      rounds.update(reports, now)
      const honest = edges.filter(edge => !evidence.hasSentWrongData(edge, now))
      const count = Math.max(vettedMin, Math.round(vettedShare * edges.length))
      const vetted = drawOrder(draw(), 'vetted', honest, count).slice(0, count)
      combined = combineReports(edges, [self, ...vetted], reports)
      for (const [edge, at] of excluded)
        if (edges.includes(edge) || now - at > excludedMs) excluded.delete(edge)
      for (const edge of edges) if (rounds.isExcluded(edge, edges)) excluded.set(edge, now)
      updatedAt = now
    },
    reportOf: edge => combined.get(edge) ?? unknown,
    isExcluded,
    excluded: () => new Set([...combined.keys(), ...evidence.peers()].filter(isExcluded)),
    updatedAt: () => updatedAt,
  }
}
