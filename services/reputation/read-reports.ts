// Reads what all edges report about each other.
//
// One range query returns all reports. If unregistered peers publish so many that the range is cut off, the reports
// about each registered edge are read one by one, because records of registered edges precede others under a key.

import type { PeerId } from '../../overlay/peer-id.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'
import type { Records } from '../../overlay/records/records.ts'
import { decodeReport } from '../../overlay/records/value-formats.ts'
import type { Report } from '../../overlay/reputation/combine-reports.ts'

const prefix = 'trust/'
export const reportsMax = 20_000
/** Limits the traffic of large networks, to about 90 kB per second. */
const recordsPerS = 500
const keysPerTurn = 50
/** A peer that does not answer leaves out its part of a range, so missing reports are kept for a while. */
const keptMs = 60_000

export type ReadReports = (edges: readonly PeerId[], now: number) => Promise<readonly Report[]>

export function createReportReader(records: Pick<Records, 'range' | 'get'>): ReadReports {
  const reports = new Map<string, { readonly report: Report; readonly at: number }>()
  let nextAt = Number.NEGATIVE_INFINITY
  let turn = 0
  const add = ({ key, value, publisher }: SignedRecord, now: number): void => {
    const about = key.slice(prefix.length)
    const name = `${publisher} ${about}`
    if (value.length === 0) reports.delete(name)
    else reports.set(name, { report: { ...decodeReport(value), publisher, about }, at: now })
  }
  return async (edges, now) => {
    if (now >= nextAt) {
      const registered = new Set(edges)
      const found = await records.range(prefix, reportsMax)
      nextAt = now + (1000 * found.length) / recordsPerS
      for (const record of found) if (registered.has(record.publisher)) add(record, now)
      if (found.length >= reportsMax) {
        const count = Math.min(keysPerTurn, edges.length)
        const some = Array.from({ length: count }, () => edges[turn++ % edges.length]!)
        const single = await Promise.all(some.map(edge => records.get(prefix + edge)))
        for (const record of single.flat()) if (registered.has(record.publisher)) add(record, now)
      }
      for (const [name, { at }] of reports) if (now - at > keptMs) reports.delete(name)
    }
    return Array.from(reports.values(), ({ report }) => report)
  }
}
