// Combines the reports of all edges about each other: how trustworthy each edge is.
//
// Reports are signed, so every edge reads the same ones and computes the result itself; no edge has to trust another
// one's result. Three rules protect honest edges, beside those for audits (`audit-rounds.ts`):
//
//   - Requests without an answer count only if several edges report them.
//   - Reports weigh as much as the reputation of their publisher (`global-scores.ts`).
//   - Only a majority takes a score below that of an unknown edge, where it begins to cost visitors.

import type { PeerId } from '../peer-id.ts'
import type { PeerReport } from '../records/value-formats.ts'
import { oppositionShares } from './credibility.ts'
import { globalScores } from './global-scores.ts'
import { wrongDataWeight } from './own-experience.ts'
import { createRatings } from './ratings.ts'

export interface Report extends PeerReport {
  readonly publisher: PeerId
  readonly about: PeerId
}

export interface CombinedReport {
  /** From 0 to 1; 0.6 for an unknown edge. */
  readonly score: number
  /** Numbers of edges that report wrong data, and unanswered requests. */
  readonly wrongReports: number
  readonly unansweredReports: number
}

/** Number of edges that must miss more than half of their answers. */
const observersMin = 3
/** Smallest electorate for a majority. In a large network, few edges have experience with each one. */
const votersMin = 15
/** The score of an edge that nobody knows. */
export const neutralScore = 0.6

/** Reports of or about others than `edges` are ignored. `vetted` are the edges that are trusted in advance. */
export function combineReports(
  edges: readonly PeerId[],
  vetted: readonly PeerId[],
  reports: readonly Report[],
): ReadonlyMap<PeerId, CombinedReport> {
  const indexes = new Map(edges.map((peer, i) => [peer, i]))
  const known: { readonly from: number; readonly to: number; readonly report: Report }[] = []
  const wrong = new Int32Array(edges.length)
  const unanswered = new Int32Array(edges.length)
  const raters = new Int32Array(edges.length)
  const critics = new Int32Array(edges.length)
  for (const report of reports) {
    const from = indexes.get(report.publisher)
    const to = indexes.get(report.about)
    if (from === undefined || to === undefined) continue
    known.push({ from, to, report })
    if (report.unanswered > report.verified) unanswered[to]!++
    if (report.wrong > 0) wrong[to]!++
    if (from === to) continue
    raters[to]!++
    if (report.wrong > 0 || report.unanswered > report.verified) critics[to]!++
  }
  const ratings = createRatings(edges.length, add => {
    for (const { from, to, report } of known) {
      const slow = unanswered[to]! >= observersMin ? report.unanswered : 0
      add(from, to, report.verified, slow + wrongDataWeight * report.wrong)
    }
  })
  const seeds = vetted.flatMap(peer => indexes.get(peer) ?? [])
  const opposition = oppositionShares(ratings, globalScores(ratings, seeds).scores)
  const reportOf = (index: number): CombinedReport => {
    const voters = Math.max(raters[index]!, Math.min(votersMin, edges.length - 1))
    return {
      score: Math.max(1 - opposition[index]!, 2 * critics[index]! > voters ? 0 : neutralScore),
      wrongReports: wrong[index]!,
      unansweredReports: unanswered[index]!,
    }
  }
  return new Map(edges.map((peer, index) => [peer, reportOf(index)]))
}
