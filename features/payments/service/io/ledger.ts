// What the sites of each owner used of this edge, by period, in one database file. Times are seconds since the epoch.
//
// The ledger does not know what is paid: only the chain does, so a reorganisation needs no repair. Uses and the sums of
// the meter that they come from are written in one transaction, so nothing is counted twice after a crash.

import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import type { DamagedFiles } from '../../../../base/io/damaged-files.ts'
import { inOneStep, openDatabase } from '../../../../base/io/database.ts'
import { type PeriodUse, type Use, weekPeriods } from '../../../../registry-contract/payments/bills.ts'
import { pricesFromJson } from '../../../../registry-contract/payments/prices.ts'
import type { Counted, SiteUse } from '../unreported-usage.ts'

export const ledgerFile = 'payments.sqlite'

/** How far the ledger has read the meter. */
export interface Reading {
  readonly at: number
  readonly counted: Counted
}

/** All of one period, as it is copied to other edges. */
export interface Page {
  readonly start: number
  readonly prices: Readonly<Record<string, string>>
  /** Seconds of the period in which the edge served. */
  readonly servedS: number
  readonly uses: readonly (SiteUse & Partial<Pick<Use, 'isAccepted'>>)[]
}

/** Uptime share at which a period counts as available, so that a restart costs nothing. */
const servedShareMin = 0.75

const schema = `
  CREATE TABLE IF NOT EXISTS period2 (start INTEGER PRIMARY KEY, prices TEXT, servedS REAL, isCopied INTEGER) STRICT;
  CREATE TABLE IF NOT EXISTS use2 (
    payer TEXT, start INTEGER, site TEXT, service TEXT, unit TEXT, amount REAL, isAccepted INTEGER,
    PRIMARY KEY (payer, start, site, service, unit)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS state2 (name TEXT PRIMARY KEY, value TEXT) STRICT;
  CREATE TABLE IF NOT EXISTS copy2 (peer TEXT, start INTEGER, box BLOB, PRIMARY KEY (peer, start)) STRICT`

/** Commands read the file while the edge runs. Faults as `openDatabase`. */
export function openLedgerFile(folder: string, damage?: DamagedFiles): Promise<DatabaseSync> {
  return openDatabase({
    path: join(folder, ledgerFile),
    bytesMax: 4 * 1024 ** 3,
    schema,
    isShared: true,
    damage,
  })
}

export class Ledger {
  readonly #database: DatabaseSync
  readonly #sql: ReturnType<DatabaseSync['createTagStore']>
  readonly #periodS: number

  constructor(database: DatabaseSync, periodS: number) {
    this.#database = database
    this.#sql = database.createTagStore()
    this.#periodS = periodS
  }

  get reading(): Reading | undefined {
    return this.#state('reading')
  }

  /** The registry lists no edge that has left, but its entry can still be read with the owner's address. */
  get owner(): string | undefined {
    return this.#state('owner')
  }

  set owner(owner: string) {
    if (owner !== this.owner) this.#setState('owner', owner)
  }

  /** Adds to a period, and records how far the meter has been read. */
  add(page: Page | undefined, reading: Reading | undefined): void {
    inOneStep(this.#database, () => {
      if (page !== undefined) this.#add(page)
      this.#setState('reading', reading)
    })
  }

  /** Takes a period from a copy. A ledger from a backup may have the beginning of that period. */
  restore(page: Page): void {
    const { start, servedS } = page
    inOneStep(this.#database, () => {
      if (this.#sql.get`SELECT 1 FROM period2 WHERE start = ${start} AND servedS >= ${servedS}` !== undefined)
        return
      this.#sql.run`DELETE FROM period2 WHERE start = ${start}`
      for (const payer of this.payers())
        this.#sql.run`DELETE FROM use2 WHERE payer = ${payer} AND start = ${start}`
      this.#add(page)
      this.markCopied(start)
    })
  }

  isCopied(start: number): boolean {
    return this.#sql.get`SELECT 1 FROM period2 WHERE start = ${start} AND isCopied = 1` !== undefined
  }

  /** Yields the payers in their order, beginning after `last`. */
  *payers(last = ''): Generator<string> {
    for (;;) {
      const row = this.#sql.get`SELECT payer FROM use2 WHERE payer > ${last} ORDER BY payer LIMIT 1`
      if (row === undefined) return
      yield (last = `${row['payer']}`)
    }
  }

  /** Returns the sites with use that is not known to be accepted. */
  unaccepted(payer: string): string[] {
    const rows = this.#sql.all`SELECT DISTINCT site FROM use2 WHERE payer = ${payer} AND isAccepted = 0`
    return rows.map(row => `${row['site']}`)
  }

  markAccepted(payer: string, acceptedFrom: ReadonlyMap<string, number>): void {
    if (acceptedFrom.size === 0) return
    const times = JSON.stringify(Object.fromEntries(acceptedFrom))
    this.#sql.run`
      UPDATE use2 SET isAccepted = 1
      WHERE payer = ${payer} AND isAccepted = 0 AND start >= json_extract(${times}, '$."' || site || '"')`
  }

  /** Yields the periods with use of one payer, oldest first. */
  *periodsOf(payer: string, from: number): Generator<PeriodUse> {
    const weekS = weekPeriods * this.#periodS
    const servedSMin = servedShareMin * this.#periodS
    for (let start = from; ; start++) {
      const row = this.#sql.get`
        SELECT start, prices, (
          SELECT count(*) FROM period2 AS earlier
          WHERE earlier.start > period2.start - ${weekS} AND earlier.start <= period2.start AND servedS >= ${servedSMin}
        ) AS available
        FROM period2 WHERE start = (SELECT min(start) FROM use2 WHERE payer = ${payer} AND start >= ${start})`
      if (row === undefined) return
      start = Number(row['start'])
      const prices = pricesFromJson(JSON.parse(`${row['prices']}`))
      yield {
        payer,
        start,
        prices,
        availablePeriods: Number(row['available']),
        uses: this.#usesOf(payer, start),
      }
    }
  }

  /** Returns the periods before `until` that no other edge has yet. */
  uncopied(until: number): number[] {
    const rows = this.#sql
      .all`SELECT start FROM period2 WHERE start < ${until} AND isCopied = 0 ORDER BY start DESC`
    return rows.map(row => Number(row['start']))
  }

  page(start: number): Page {
    const row = this.#sql.get`SELECT * FROM period2 WHERE start = ${start}`!
    const uses = [...this.payers()].flatMap(payer =>
      this.#usesOf(payer, start).map(use => ({ ...use, payer })),
    )
    return { start, prices: JSON.parse(`${row['prices']}`), servedS: Number(row['servedS']), uses }
  }

  markCopied(start: number): void {
    this.#sql.run`UPDATE period2 SET isCopied = 1 WHERE start = ${start}`
  }

  deleteBefore(start: number): void {
    inOneStep(this.#database, () => {
      for (const payer of this.payers())
        this.#sql.run`DELETE FROM use2 WHERE payer = ${payer} AND start < ${start}`
      // The availability of a period depends on the week before it.
      this.#sql.run`DELETE FROM period2 WHERE start < ${start - weekPeriods * this.#periodS}`
      this.#sql.run`DELETE FROM copy2 WHERE start < ${start}`
    })
  }

  #add({ start, prices, servedS, uses }: Page): void {
    this.#sql.run`
      INSERT INTO period2 VALUES (${start}, ${JSON.stringify(prices)}, ${servedS}, 0)
      ON CONFLICT DO UPDATE SET prices = excluded.prices, servedS = servedS + excluded.servedS, isCopied = 0`
    for (const { payer, site, service, unit, amount, isAccepted } of uses)
      this.#sql.run`
        INSERT INTO use2 VALUES (${payer}, ${start}, ${site}, ${service}, ${unit}, ${amount}, ${isAccepted ? 1 : 0})
        ON CONFLICT DO UPDATE SET amount = amount + excluded.amount`
  }

  #usesOf(payer: string, start: number): Use[] {
    return this.#sql.all`SELECT * FROM use2 WHERE payer = ${payer} AND start = ${start}`.map(row => ({
      site: `${row['site']}`,
      service: `${row['service']}`,
      unit: `${row['unit']}`,
      amount: Number(row['amount']),
      isAccepted: row['isAccepted'] === 1,
    }))
  }

  #state<T>(name: string): T | undefined {
    return (
      JSON.parse(`${this.#sql.get`SELECT value FROM state2 WHERE name = ${name}`?.['value'] ?? null}`) ??
      undefined
    )
  }

  #setState(name: string, value: unknown): void {
    this.#sql.run`INSERT OR REPLACE INTO state2 VALUES (${name}, ${JSON.stringify(value ?? null)})`
  }
}
