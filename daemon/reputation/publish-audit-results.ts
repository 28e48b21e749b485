// What this edge publishes about others: its evidence, and the results of its audits when nobody can copy them.

import type { PeerId } from '../../overlay/peer-id.ts'
import type { Report } from '../../overlay/reputation/combine-reports.ts'
import type { OwnResults } from '../../overlay/reputation/own-audit-results.ts'
import type { LocalEvidence } from '../../overlay/reputation/own-experience.ts'
import type { Reports } from './publish-reports.ts'

export interface Publication {
  /** Returns the reports that this edge should publish now. */
  current(edges: readonly PeerId[], now: number): Report[]
  publish(about: PeerId, edges: readonly PeerId[], now: number): Promise<void>
  publishAll(edges: readonly PeerId[], now: number): Promise<void>
}

export function createPublication(
  self: PeerId,
  evidence: LocalEvidence,
  results: OwnResults,
  reports: Reports,
): Publication {
  const peers = (): PeerId[] => [...new Set([...evidence.peers(), ...results.peers()])]
  const reportOf = (about: PeerId, edges: readonly PeerId[], now: number) => {
    const report = evidence.reportOf(about, now)
    return { ...report, ...results.published(about, report.wrong, edges, now) }
  }
  const publish: Publication['publish'] = (about, edges, now) =>
    reports.update(about, reportOf(about, edges, now))
  return {
    current: (edges, now) =>
      peers().map(about => ({ ...reportOf(about, edges, now), closedPorts: 0, publisher: self, about })),
    publish,
    async publishAll(edges, now) {
      for (const peer of peers()) await publish(peer, edges, now)
    },
  }
}
