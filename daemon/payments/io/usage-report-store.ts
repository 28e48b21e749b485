// Usage reports of all edges, and how much of its own usage this edge has reported, in one database file.
//
// An own report and the sums that it covers are written in one transaction: after a crash nothing is reported twice.

import { join } from 'node:path'
import type { UsageReportsResponse } from '../../../base/api/payments.ts'
import { inOneStep, isEnvironmental, openDatabase } from '../../../base/io/database.ts'
import type { Log } from '../../../base/io/log.ts'
import type { UsageReport } from '../../../registry-contract/payments/usage-report.ts'

export interface ReportStore {
  /** Reports of the period that begins at `start`, in the order of their edges. */
  of(start: number): UsageReport[]
  /** Reports of whole periods that begin from `from` on and before `until`, oldest first; at least of one period. */
  between(from: number, until: number): UsageReportsResponse
  has(start: number, peerKey: string): boolean
  /** Keeps the first report of each edge for a period. False if it cannot be written. */
  add(report: UsageReport): boolean
  /** The usage that was reported already, by day and kind of usage. */
  counted(): Counted
  /** Adds an own report and replaces `counted`. */
  addOwn(report: UsageReport, counted: Counted): boolean
  /** Deletes reports of periods that began before `start`. */
  deleteBefore(start: number): void
  close(): void
}

export type Counted = Readonly<Record<string, Readonly<Record<string, number>>>>

/** Reports in one response, unless one period has more. */
const listedMax = 2000
const bytesMax = 1024 * 1024 * 1024

/** Faults as `openDatabase`. */
export async function openReportStore(folder: string, log: Pick<Log, 'warn'>): Promise<ReportStore> {
  const database = await openDatabase({
    path: join(folder, 'payments.sqlite'),
    bytesMax,
    schema: `
      CREATE TABLE IF NOT EXISTS report1 (
        start INTEGER, peer TEXT, report TEXT, PRIMARY KEY (start, peer)
      ) STRICT, WITHOUT ROWID;
      CREATE TABLE IF NOT EXISTS counted1 (id INTEGER PRIMARY KEY, counted TEXT) STRICT`,
    onBroken: event =>
      log.warn(event, 'the file of usage reports was damaged and has been replaced by an empty one'),
  })
  const ofPeriod = database.prepare('SELECT report FROM report1 WHERE start = ? ORDER BY peer')
  const listed = database.prepare(
    'SELECT start, report FROM report1 WHERE start >= ? AND start < ? ORDER BY start, peer LIMIT ?',
  )
  const one = database.prepare('SELECT 1 FROM report1 WHERE start = ? AND peer = ?')
  const put = database.prepare('INSERT OR IGNORE INTO report1 VALUES (?, ?, ?)')
  const remove = database.prepare('DELETE FROM report1 WHERE start < ?')
  const readCounted = database.prepare('SELECT counted FROM counted1')
  const putCounted = database.prepare('INSERT OR REPLACE INTO counted1 VALUES (0, ?)')
  const parse = (row: Record<string, unknown>): UsageReport => JSON.parse(String(row['report']))
  const of = (start: number): UsageReport[] => ofPeriod.all(start).map(parse)
  const add = (report: UsageReport): unknown => put.run(report.start, report.peerKey, JSON.stringify(report))
  /** A full or failing disk costs earnings, not the service. */
  const attempt = (write: () => void): boolean => {
    try {
      write()
      return true
    } catch (error) {
      if (!isEnvironmental(error)) throw error
      log.warn({ err: error }, 'a usage report cannot be written')
      return false
    }
  }
  return {
    of,
    between(from, until) {
      const rows = listed.all(from, until, listedMax)
      if (rows.length < listedMax) return { reports: rows.map(parse), next: null }
      // The last period may continue after the limit.
      const [first, last] = [Number(rows[0]!['start']), Number(rows.at(-1)!['start'])]
      if (first === last) return { reports: of(first), next: first + 1 }
      return { reports: rows.filter(row => row['start'] !== last).map(parse), next: last }
    },
    has: (start, peerKey) => one.get(start, peerKey) !== undefined,
    add: report => attempt(() => void add(report)),
    counted: () => JSON.parse(String(readCounted.get()?.['counted'] ?? '{}')) as Counted,
    addOwn: (report, counted) =>
      attempt(() =>
        inOneStep(database, () => {
          add(report)
          putCounted.run(JSON.stringify(counted))
        }),
      ),
    deleteBefore: start => void attempt(() => void remove.run(start)),
    close: () => database.close(),
  }
}
