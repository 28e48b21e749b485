// One site's part of the cache: responses by URL, with several variants each. All threads see a change at once, because
// the data is in shared memory (store/).

import { keyColumn, noRow } from '../../base/io/threads/row-table.ts'
import type { Field } from '../semantics/message.ts'
import { variantOf } from './match-vary.ts'
import type { PurgeMatcher } from './purge.ts'
import type { Freshness } from './response-age.ts'
import type { Address } from './store/entries.ts'
import {
  invalidationsAt,
  JoinedFlight,
  type NamedAddress,
  OwnFlight,
  type StoreParts,
} from './store/flights.ts'
import { encodeHead } from './store/heads.ts'
import { entry, state, variable } from './store/layout.ts'
import { type Head, matches, type Stored } from './stored-response.ts'

/** No URL has a line break. */
const sliceMark = '\n#'

/** Returns the key of one slice of a large resource. */
export const sliceKey = (key: string, index: number): string => `${key}${sliceMark}${index}`

export class Store {
  readonly #parts: StoreParts
  readonly #site: number
  readonly #siteName: string
  /** A request asks about the same key several times. */
  #last: (NamedAddress & { readonly key: string }) | undefined

  constructor(parts: StoreParts, site: string) {
    this.#parts = parts
    this.#site = parts.entries.table.keyOf(site)
    this.#siteName = site
  }

  /** Whether large bodies go to the disk. */
  get hasFiles(): boolean {
    return this.#parts.entries.options.files !== undefined
  }

  /** Returns the newest matching variant. */
  find(key: string, request: readonly Field[]): Stored | undefined {
    for (const stored of this.#variants(key)) if (matches(stored, request)) return stored
    return undefined
  }

  /** Returns a promise if a response of the previous run is about to be loaded. */
  whenRestored(key: string, limitMs: number): Promise<void> | undefined {
    const { saved } = this.#parts
    if (!saved.isRestoring || this.has(key)) return undefined
    return saved.whenRestored(this.#addressOf(key).url, limitMs)
  }

  /** Whether any variant is stored. */
  has(key: string): boolean {
    return this.#variants(key).length > 0
  }

  /** Whether a variant or slice is stored, saved or being fetched. */
  knows(key: string): boolean {
    const { table } = this.#parts.entries
    return (
      table.transact(() => table.first(this.#addressOf(key).url)) !== noRow || this.hasUnloadedRecords(key)
    )
  }

  /** Returns the heads of all variants and slices, also of those whose body is still arriving. */
  copiesOf(key: string): Head[] {
    const { entries, heads } = this.#parts
    const { table } = entries
    const { url } = this.#addressOf(key)
    return table.transact(() => {
      const copies = []
      for (let row = table.first(url); row !== noRow; row = table.next(row))
        if (table.get(row + entry.site) === this.#site && table.get(row + entry.headBytes) > 0)
          copies.push(heads.at(row))
      return copies
    })
  }

  /** Whether the previous run may have left a response that is not loaded yet. */
  hasUnloadedRecords(key: string): boolean {
    const { saved } = this.#parts
    return saved.isRestoring && saved.isPending(this.#addressOf(key).url)
  }

  /** Resolves when no response that has left the cache can come back from the disk. */
  flush(): Promise<void> {
    return this.#parts.saved.flush()
  }

  /** How often a page of any site has been withdrawn. */
  get withdrawals(): number {
    return this.#parts.entries.table.get(variable.withdrawals)
  }

  /** Returns the new count. */
  countWithdrawal(): number {
    const { table } = this.#parts.entries
    return table.transact(() => table.add(variable.withdrawals, 1))
  }

  hasSlices(): boolean {
    return this.#parts.entries.table.get(variable.slices) > 0
  }

  hashOf(key: string): number {
    const { url, slice } = this.#addressOf(key)
    return url + slice
  }

  /** Identifies requests that can share a response which varies by `names`. */
  flightKey(key: string, request: readonly Field[], names = this.#variants(key)[0]?.names ?? []): number {
    const { url, slice } = this.#addressOf(key)
    return this.#parts.entries.table.keyOf(`${slice} ${variantOf(names, request)}`, url)
  }

  /** Joins the fetch with this flight key, or else makes the caller the one who fetches. */
  join(key: string, flightKey: number): OwnFlight | JoinedFlight {
    const { entries } = this.#parts
    const { table } = entries
    const address = this.#addressOf(key)
    return table.transact(() => {
      for (let row = table.first(address.url); row !== noRow; row = table.next(row))
        if (table.get(row + entry.flight) === flightKey && table.get(row + entry.site) === this.#site)
          return new JoinedFlight(this.#parts, row)
      return new OwnFlight(this.#parts, key, address, entries.request(address, flightKey))
    })
  }

  beginAlone(key: string): OwnFlight {
    return new OwnFlight(this.#parts, key, this.#addressOf(key))
  }

  /** Removes all variants (RFC 9111 §4.4) and slices. Responses in progress are not stored either. */
  invalidate(key: string): void {
    this.#invalidate(this.#addressOf(key))
  }

  /** Marks all variants and slices until they are renewed. Responses in progress are not stored. */
  amend(key: string, mark: Pick<Freshness, 'isChanged' | 'isDoubted'>): void {
    const { entries, heads } = this.#parts
    const { table } = entries
    const { url } = this.#addressOf(key)
    table.transact(() => {
      table.add(invalidationsAt(url), 1)
      const rows = []
      for (let row = table.first(url); row !== noRow; row = table.next(row)) rows.push(row)
      for (const row of rows) {
        const version = table.get(row + entry.version)
        if (entries.isIn(row, state.stored)) {
          const { key: ownKey, ...head } = heads.at(row)
          const freshness = { ...head.freshness, ...mark }
          entries.setHead(row, encodeHead(this.#siteName, ownKey, { ...head, freshness }))
        }
        // There may be no room for the new head.
        if (table.get(row + entry.version) === version) entries.invalidate(row)
      }
    })
  }

  /** Removes the URLs of which a variant matches. No response in progress is stored. */
  purge(isPurged: PurgeMatcher): void {
    const { entries, heads } = this.#parts
    const { table } = entries
    table.transact(() => table.add(invalidationsAt(this.#site), 1))
    const rows: number[] = []
    table.forEachWith(entry.site, this.#site, row =>
      isPurged !== 'all' && entries.isIn(row, state.stored) ? rows.push(row) : entries.invalidate(row),
    )
    if (isPurged === 'all') return
    // The comparison runs outside the lock, so that readers hardly wait.
    for (const row of rows) {
      const found = table.transact(() => {
        if (!entries.isIn(row, state.stored) || table.get(row + entry.site) !== this.#site) return undefined
        const names = heads.purgeNamesAt(row)
        return { names, url: table.get(row + keyColumn), slice: table.get(row + entry.slice) }
      })
      if (found !== undefined && isPurged(found.names)) this.#invalidate(found)
    }
  }

  usage(): { readonly entries: number; readonly bytes: number } {
    const { table, shares } = this.#parts.entries
    return table.transact(() => shares.usageOf(this.#site))
  }

  #invalidate({ url, slice }: Omit<Address, 'site'>): void {
    const { entries } = this.#parts
    const { table } = entries
    table.transact(() => {
      table.add(invalidationsAt(url), 1)
      for (let next = table.first(url); next !== noRow;) {
        const row = next
        next = table.next(row)
        if (slice === 0 || table.get(row + entry.slice) === slice) entries.invalidate(row)
      }
    })
  }

  #variants(key: string): Stored[] {
    const { entries, heads } = this.#parts
    const { table } = entries
    const { url, slice } = this.#addressOf(key)
    return table.transact(() => {
      const variants = []
      for (const row of entries.storedAt(url, slice)) {
        const stored = heads.at(row)
        // Two URLs can have the same hash.
        if (stored.key !== key || table.get(row + entry.site) !== this.#site) continue
        table.set(row + entry.isSeen, 1)
        variants.push(stored)
      }
      return variants
    })
  }

  #addressOf(key: string): NamedAddress {
    if (this.#last?.key === key) return this.#last
    const mark = key.indexOf(sliceMark)
    const url = this.#parts.entries.table.keyOf(mark < 0 ? key : key.slice(0, mark), this.#site)
    const slice = mark < 0 ? 0 : Number(key.slice(mark + sliceMark.length)) + 1
    this.#last = { key, site: this.#site, siteName: this.#siteName, url, slice }
    return this.#last
  }
}
