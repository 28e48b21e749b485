// Computes scores and exclusions from the reports of all edges.

import { realClock } from '../../base/io/clock.ts'
import { type Draw, drawOrder } from '../../overlay/daily-draw.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { AuditRounds } from '../../overlay/reputation/audit-rounds.ts'
import { type CombinedReport, combineReports, type Report } from '../../overlay/reputation/combine-reports.ts'
import type { LocalEvidence } from '../../overlay/reputation/own-experience.ts'

/** This share of the edges is vetted by the daily draw, in addition to this edge. */
const vettedShare = 0.01
const vettedMin = 3
/** The score of an edge that nobody knows. */
export const neutralScore = 0.6
const unknown: CombinedReport = { score: neutralScore, wrongReports: 0, unansweredReports: 0 }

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
  let excluded: ReadonlySet<PeerId> = new Set()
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
      excluded = new Set(edges.filter(edge => rounds.isExcluded(edge, edges)))
      updatedAt = now
    },
    reportOf: edge => combined.get(edge) ?? unknown,
    isExcluded,
    excluded: () => new Set([...combined.keys(), ...evidence.peers()].filter(isExcluded)),
    updatedAt: () => updatedAt,
  }
}
