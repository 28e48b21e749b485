// Divides the memory of the cache among sites, and chooses the response to evict.
//
// A site may use all free memory. At the limit the largest site evicts (max-min fairness), so one that fills the cache
// loses its own responses. Within a site, SIEVE chooses (see base/sieve-cache.ts).

import { noRow, type SharedTable } from '../../../base/io/threads/row-table.ts'
import { entry, site, variable } from './layout.ts'
import { RowList } from './row-list.ts'

/** Every method needs a transaction. */
export class SiteShares {
  readonly #table: SharedTable
  readonly #sites: RowList

  constructor(table: SharedTable) {
    this.#table = table
    this.#sites = new RowList(table, variable.oldestSite, site.older)
  }

  usageOf(siteKey: number): { entries: number; bytes: number } {
    const table = this.#table
    const owner = table.first(-siteKey)
    if (owner === noRow) return { entries: 0, bytes: 0 }
    return { entries: table.get(owner + site.entries), bytes: table.get(owner + site.bytes) }
  }

  /** Returns one stored response of each site. */
  samples(): number[] {
    const rows = []
    for (let one = this.#sites.oldest; one !== noRow; one = this.#sites.after(one))
      rows.push(this.#table.integer(one + site.oldest))
    return rows
  }

  /** Returns false if the table has no row for a new site. */
  add(row: number, bytes: number): boolean {
    const table = this.#table
    let owner = table.first(this.#ownerKey(row))
    if (owner === noRow) {
      owner = table.insert(this.#ownerKey(row))
      if (owner === noRow) return false
      this.#sites.push(owner)
    }
    this.#entriesOf(owner).push(row)
    table.add(owner + site.entries, 1)
    this.resize(row, bytes)
    return true
  }

  resize(row: number, byBytes: number): void {
    this.#table.add(this.#table.first(this.#ownerKey(row)) + site.bytes, byBytes)
    this.#table.add(variable.storedBytes, byBytes)
  }

  remove(row: number, bytes: number): void {
    const table = this.#table
    const owner = table.first(this.#ownerKey(row))
    const entries = this.#entriesOf(owner)
    if (table.get(owner + site.hand) === row) table.set(owner + site.hand, entries.after(row))
    entries.remove(row)
    this.resize(row, -bytes)
    if (table.add(owner + site.entries, -1) > 0) return
    this.#sites.remove(owner)
    table.delete(owner)
  }

  /** At least one response must be stored. Commits the transaction. */
  nextVictim(): number {
    const table = this.#table
    let largest = this.#sites.oldest
    for (let one = largest; one !== noRow; one = this.#sites.after(one))
      if (table.get(one + site.bytes) > table.get(largest + site.bytes)) largest = one
    const entries = this.#entriesOf(largest)
    let row = table.get(largest + site.hand) || entries.oldest
    for (; table.get(row + entry.isSeen) === 1; row = entries.after(row) || entries.oldest) {
      table.set(row + entry.isSeen, 0)
      table.commit()
    }
    table.set(largest + site.hand, row)
    table.commit()
    return row
  }

  /** The keys of sites are negative, so that no URL can find one. */
  #ownerKey(row: number): number {
    return -this.#table.get(row + entry.site)
  }

  #entriesOf(owner: number): RowList {
    return new RowList(this.#table, owner + site.oldest, entry.older)
  }
}
