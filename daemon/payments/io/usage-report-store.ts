// Usage reports of all edges, and how much of its own usage this edge has reported, in one database file.
//
// An own report and the sums that it covers are written in one transaction: after a crash nothing is reported twice.

import { join } from 'node:path'
import type { paymentApi, UsageReportsResponse } from '../../../base/api/payments.ts'
import type { QueryOf } from '../../../base/api/route.ts'
import { utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { inOneStep, isEnvironmental, openDatabase } from '../../../base/io/database.ts'
import type { Log } from '../../../base/io/log.ts'
import type { UsageReport } from '../../../registry-contract/payments/usage-report.ts'

export interface ReportStore {
  /** Returns the reports of the period that begins at `start`, ordered by edge. */
  of(start: number): UsageReport[]
  /** Returns the encoded response of `paymentApi.reports`. Fault bytes/too-large. */
  page(query: QueryOf<typeof paymentApi.reports>): Uint8Array
  has(start: number, peerKey: string): boolean
  /** Keeps the first report of each edge for a period. False if it cannot be written. */
  add(report: UsageReport): boolean
  /** Returns the usage that was reported already, by day and kind of usage. */
  counted(): Counted
  /** Adds an own report and replaces `counted`. */
  addOwn(report: UsageReport, counted: Counted): boolean
  /** Deletes reports of periods that began before `start`. */
  deleteBefore(start: number): void
  close(): void
}

export type Counted = Readonly<Record<string, Readonly<Record<string, number>>>>

/** A page ends before the report that would exceed this size, unless that is its first one. */
const pageBytes = 1024 * 1024
/** Clients of release 42b76520 cannot continue within a period, and accept responses of 16 MiB. */
const wholePeriodBytesMax = 15 * 1024 * 1024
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
    'SELECT start, peer, report FROM report1 WHERE (start, peer) > (?, ?) AND start < ? ORDER BY start, peer',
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
    page: ({ from, until, after }) =>
      pageOf(listed.iterate(from, after ?? '', until) as Iterable<ReportRow>, after === undefined),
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

type ReportRow = { readonly start: number; readonly peer: string; readonly report: string }

/** The reports are stored as JSON, so a page needs no parsing. */
function pageOf(rows: Iterable<ReportRow>, hasWholePeriods: boolean): Uint8Array {
  const taken: ReportRow[] = []
  const encode = (page: readonly ReportRow[], rest: Omit<UsageReportsResponse, 'reports'>): Uint8Array =>
    utf8(`{"reports":[${page.map(({ report }) => report).join()}],${JSON.stringify(rest).slice(1)}\n`)
  let bytes = 0
  for (const row of rows) {
    bytes += row.report.length
    const last = taken.at(-1)
    if (last !== undefined && bytes > pageBytes) {
      if (!hasWholePeriods) return encode(taken, { next: last.start, after: last.peer })
      if (row.start !== taken[0]!.start)
        return encode(
          taken.filter(({ start }) => start !== row.start),
          { next: row.start },
        )
      if (bytes > wholePeriodBytesMax)
        throw new Fault('bytes/too-large', 'the usage reports of one period do not fit a response', {
          hint: 'Update inxt, or read the period in pages with the parameter "after".',
        })
    }
    taken.push(row)
  }
  return encode(taken, { next: null })
}
