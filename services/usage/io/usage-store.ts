// Sums of usage by day, site and unit (services/usage/api/usage.ts), and the sketch of each site's visitors, in one
// database file.
//
// Reports are summed in memory and written every five seconds, so a process that is killed loses up to five seconds of
// them, and a report within five seconds of midnight may count for the next day. The file is bounded: the oldest days
// are deleted when there are too many, or when it is full.

import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { assert } from '../../../base/fault.ts'
import { DamagedFiles } from '../../../base/io/damaged-files.ts'
import { inOneStep, isEnvironmental, isFull, openDatabase } from '../../../base/io/database.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Log } from '../../../base/io/log.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import type { Meter } from '../../../base/meter.ts'
import { runToEnd, type Work } from '../../../base/work-in-steps.ts'
import { labelOfTenure, type Tenures } from '../../tenures.ts'
import { dayOf, detailDaysMax, type Usage, type UsageLog, type UsageService } from '../api/usage.ts'
import { VisitorSketch } from '../api/visitor-sketch.ts'

export interface UsageStoreOptions {
  readonly folder: string
  readonly damage?: DamagedFiles
  readonly log: Pick<Log, 'warn'>
  readonly meter: Meter
  /** Returns the system time in ms. */
  readonly now?: () => number
  readonly file?: string
  readonly bytesMax?: number
  readonly daysMax?: number
}

export interface DayUsage extends Omit<Usage, 'service'> {
  readonly day: string
}

export interface UsageStore extends UsageLog {
  /** Passes `take` the traffic of these sites and days whose unit begins with `prefix`, site by site. */
  readInSteps(
    days: readonly string[],
    sites: readonly string[],
    prefix: string,
    take: (usage: DayUsage) => void,
  ): Work<void>
  /** `formerTenure` is for a report that arrives after its name was sold. */
  add(usage: Usage, formerTenure?: string): void
  addVisitor(site: string, hash: number): void
  /** Returns the sketch of the present owner's visitors, as of the last write. */
  readVisitors(day: string, site: string): Uint8Array | undefined
  /** Keeps the sums of each owner of a name apart from now on. */
  separateBy(tenures: Pick<Tenures, 'keyOf' | 'adopt'>): void
  /** Writes what was counted for former owners, so that nothing more is added to it. */
  namesChanged(labels: Iterable<string>): void
  close(): void
}

export const trafficDetailsFile = {
  file: 'traffic.sqlite',
  daysMax: detailDaysMax,
  bytesMax: 128 * 1024 * 1024,
}

export const queriesFile = { ...trafficDetailsFile, file: 'queries.sqlite', bytesMax: 256 * 1024 * 1024 }

const writeIntervalMs = 5000
const daysMaxDefault = 400
const bytesMaxDefault = 256 * 1024 * 1024
/** Sites with reports that are not written yet. More exist only while the disk fails. */
const unwrittenMax = 100_000
/** A transaction takes no further site once it has this many rows, so it blocks only for a few milliseconds. */
const batchRows = 500
/** Merging a full sketch takes about as long as writing this many rows. */
const rowsPerSketch = 50

interface SiteSums {
  /** The first report fixes this key. It is stored in the column `site`. */
  readonly tenure: string
  readonly services: Map<UsageService, Map<string, number>>
  /** Number of writes begun at the last announcement. An amount of 0 announces a report. */
  announcedAt?: number
  visitors?: VisitorSketch
}

/** Throws `state/locked` if another process uses the folder, `config/unreadable` if it cannot be used. */
export async function openUsageStore(options: UsageStoreOptions): Promise<UsageStore> {
  const { folder, log, meter, now = Date.now } = options
  const database = await openDatabase({
    path: join(folder, options.file ?? 'usage.sqlite'),
    bytesMax: options.bytesMax ?? bytesMaxDefault,
    schema: `
      CREATE TABLE IF NOT EXISTS usage1 (
        day TEXT, site TEXT, service TEXT, unit TEXT, amount REAL, PRIMARY KEY (day, site, service, unit)
      ) STRICT, WITHOUT ROWID;
      CREATE TABLE IF NOT EXISTS visitors1 (day TEXT, site TEXT, sketch BLOB, PRIMARY KEY (day, site)) STRICT`,
    mayLoseLatest: true,
    damage: options.damage ?? DamagedFiles.ofCaches(log),
  })
  const table = createTable(database, options.daysMax ?? daysMaxDefault)
  const unwritten = new Map<string, SiteSums>()
  const reports: (() => void)[] = []
  const longReports: (() => Work<void>)[] = []
  let tenureOf = (site: string): string => site
  let writeCount = 0
  function* write(): Work<void> {
    const thisWrite = ++writeCount
    for (const report of reports) report()
    for (const report of longReports) yield* report()
    const day = dayOf(now())
    // Sites that report meanwhile wait for the next time.
    for (let left = unwritten.size; left > 0 && unwritten.size > 0;) {
      const sites = firstBatch(unwritten)
      left -= sites.length
      try {
        table.add(day, sites)
      } catch (error) {
        if (!isEnvironmental(error)) throw error
        meter.count('usage.writesFailed')
        return
      }
      for (const [site, { tenure, announcedAt = 0 }] of sites) {
        unwritten.delete(site)
        // What was counted between two steps belongs to this owner, also if the name is sold before the next write.
        if (announcedAt >= thisWrite && tenure === tenureOf(site))
          unwritten.set(site, { tenure, services: new Map(), announcedAt })
      }
      yield
    }
  }
  const writeAll = (): void => runToEnd(write())
  const stop = startInterval(
    writeIntervalMs,
    () => runInSlices(write()),
    error => log.warn({ err: error }, 'usage cannot be written'),
  )
  const sumsOf = (site: string, formerTenure?: string): SiteSums | undefined => {
    const key = formerTenure === undefined ? site : `former ${formerTenure}`
    if (unwritten.has(key)) return unwritten.get(key)
    if (unwritten.size >= unwrittenMax) return void meter.count('usage.dropped')
    return unwritten.set(key, { tenure: formerTenure ?? tenureOf(site), services: new Map() }).get(key)
  }
  return {
    add(usage, formerTenure) {
      const sums = sumsOf(usage.site, formerTenure)
      if (sums === undefined) return
      addTo(sums, usage)
      if (usage.amount === 0) sums.announcedAt = writeCount
    },
    addVisitor(site, hash) {
      const sums = sumsOf(site)
      if (sums !== undefined) (sums.visitors ??= new VisitorSketch()).add(hash)
    },
    readVisitors: (day, site) => table.readVisitors(day, tenureOf(site)),
    separateBy(tenures) {
      tenures.adopt(table.sites)
      tenureOf = site => tenures.keyOf(site)
    },
    namesChanged(labels) {
      const isSold = (label: string) =>
        unwritten.has(label) && unwritten.get(label)!.tenure !== tenureOf(label)
      if ([...labels].some(isSold)) writeAll()
    },
    onCollect: report => void reports.push(report),
    onCollectInSteps: report => void longReports.push(report),
    read(day, site) {
      writeAll()
      return table.read(day, site === undefined ? undefined : tenureOf(site))
    },
    *readInSteps(days, sites, prefix, take) {
      yield* write()
      const storedDays = table.days().filter(stored => days.includes(stored))
      for (const site of sites)
        for (const day of storedDays) {
          for (const row of table.readTraffic(day, tenureOf(site), prefix)) take({ day, site, ...row })
          yield
        }
    },
    days() {
      writeAll()
      return table.days()
    },
    close() {
      stop()
      writeAll()
      database.close()
    },
  }
}

function firstBatch(unwritten: ReadonlyMap<string, SiteSums>): [string, SiteSums][] {
  const sites: [string, SiteSums][] = []
  let rows = 0
  for (const site of unwritten) {
    sites.push(site)
    for (const units of site[1].services.values()) rows += units.size
    if (site[1].visitors !== undefined) rows += rowsPerSketch
    if (rows >= batchRows) break
  }
  return sites
}

function addTo({ services }: SiteSums, { service, unit, amount }: Usage): void {
  assert(amount >= 0 && amount < Number.POSITIVE_INFINITY, 'an amount of usage is a number from 0')
  let units = services.get(service)
  if (units === undefined) services.set(service, (units = new Map()))
  units.set(unit, (units.get(unit) ?? 0) + amount)
}

function createTable(database: DatabaseSync, daysMax: number) {
  const put = database.prepare(`
    INSERT INTO usage1 VALUES (?, ?, ?, ?, ?)
    ON CONFLICT DO UPDATE SET amount = amount + excluded.amount`)
  const ofDay = database.prepare(`
    SELECT substr(site, 1, instr(site || '_', '_') - 1) AS site, service, unit, total(amount) AS amount
    FROM usage1 WHERE day = ? GROUP BY 1, 2, 3`)
  const ofSite = database.prepare('SELECT * FROM usage1 WHERE day = ? AND site = ?')
  const ofUnits = database.prepare(`
    SELECT unit, amount FROM usage1 WHERE day = ? AND site = ? AND service = 'traffic' AND unit >= ? AND unit < ?`)
  // DISTINCT would read every row.
  const nextDay = database.prepare('SELECT day FROM usage1 WHERE day > ? ORDER BY day LIMIT 1')
  const putVisitors = database.prepare('INSERT OR REPLACE INTO visitors1 VALUES (?, ?, ?)')
  const ofVisitors = database.prepare('SELECT sketch FROM visitors1 WHERE day = ? AND site = ?')
  const readVisitors = (day: string, site: string) =>
    ofVisitors.get(day, site)?.['sketch'] as Uint8Array | undefined
  const drops = ['usage1', 'visitors1'].map(name => database.prepare(`DELETE FROM ${name} WHERE day <= ?`))
  const drop = (oldestDay: string): void => {
    for (const statement of drops) statement.run(oldestDay)
  }
  const days = (): string[] => {
    const found: string[] = []
    for (let row = nextDay.get(''); row !== undefined; row = nextDay.get(found.at(-1)!))
      found.push(String(row['day']))
    return found
  }
  let newestDay: string | undefined
  /** Days are removed by count and not by age, so that a clock that was wrong for a moment deletes none. */
  const removeOldDays = (day: string): void => {
    if (newestDay === day) return
    for (const old of days().slice(0, -daysMax)) drop(old)
    newestDay = day
  }
  const add = (day: string, sites: readonly [string, SiteSums][]): void => {
    inOneStep(database, () => {
      for (const [, { tenure, services, visitors }] of sites) {
        for (const [service, units] of services)
          for (const [unit, amount] of units) put.run(day, tenure, service, unit, amount)
        if (visitors === undefined) continue
        const stored = readVisitors(day, tenure) ?? new Uint8Array()
        putVisitors.run(day, tenure, new VisitorSketch().merge(stored).merge(visitors.toBytes()).toBytes())
      }
      removeOldDays(day)
    })
  }
  return {
    days,
    readVisitors,
    sites: () =>
      database
        .prepare('SELECT DISTINCT site FROM usage1')
        .all()
        .map(row => `${row['site']}`),
    add(day: string, sites: readonly [string, SiteSums][]): void {
      for (;;) {
        try {
          add(day, sites)
          return
        } catch (error) {
          const [oldest] = days()
          if (!isFull(error) || oldest === undefined || oldest === day) throw error
          drop(oldest)
        }
      }
    },
    readTraffic: (day: string, site: string, prefix: string) =>
      ofUnits
        .all(day, site, prefix, `${prefix}\uffff`)
        .map(row => ({ unit: String(row['unit']), amount: Number(row['amount']) })),
    read(day: string, site: string | undefined): Usage[] {
      const rows = site === undefined ? ofDay.all(day) : ofSite.all(day, site)
      return rows.map(row => ({
        service: row['service'] as UsageService,
        site: labelOfTenure(String(row['site'])),
        unit: String(row['unit']),
        amount: Number(row['amount']),
      }))
    },
  }
}
