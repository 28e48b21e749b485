// Publishes what this edge experienced with others, as one record for each of them (`trust/<peer>`).

import type { PeerId } from '../../overlay/peer-id.ts'
import type { Records } from '../../overlay/records/records.ts'
import { encodeReport, type PeerReport } from '../../overlay/records/value-formats.ts'

/** Lifetime of a report, which is renewed halfway. */
const reportTtlMs = 600_000
const reportsMax = 256

export interface Reports {
  /** Publishes the report if it changed. An empty one is withdrawn. */
  update(peer: PeerId, changes: Partial<PeerReport>): Promise<void>
}

export function createReports(records: Pick<Records, 'publish' | 'withdraw'>): Reports {
  const published = new Map<PeerId, PeerReport>()
  return {
    async update(peer, changes) {
      const before = published.get(peer) ?? { verified: 0, unanswered: 0, wrong: 0 }
      const report = { ...before, ...changes }
      const isNew = !published.has(peer)
      const value = encodeReport(report)
      const isEmpty = value.length === 3 && value[1] === 0 && value[2] === 0
      if (isNew && (isEmpty || published.size >= reportsMax)) return
      published.set(peer, report)
      if (!isNew && Buffer.compare(value, encodeReport(before)) === 0) return
      if (isEmpty) {
        published.delete(peer)
        await records.withdraw(`trust/${peer}`)
      } else {
        await records.publish(`trust/${peer}`, value, reportTtlMs)
      }
    },
  }
}
