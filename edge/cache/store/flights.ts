// A fetch from an origin, as its own request sees it and as the requests that wait for it do, in any thread.

import { noRow } from '../../../base/io/threads/row-table.ts'
import type { Body } from '../../semantics/message.ts'
import type { Head, Stored } from '../stored-response.ts'
import { BodyWriter } from './body-writer.ts'
import type { Address, Entries } from './entries.ts'
import { encodeHead, type Heads } from './heads.ts'
import { entry, invalidationCounts, state, variable } from './layout.ts'
import type { SavedIndex } from './saved-index.ts'

export interface StoreParts {
  readonly entries: Entries
  readonly heads: Heads
  readonly saved: SavedIndex
}

export interface NamedAddress extends Address {
  readonly siteName: string
}

export interface Arriving<Response = Stored> {
  readonly stored: Response
  /** Resolves to whether the whole body has reached the cache. */
  readonly kept: Promise<boolean>
}

/** Returns the variable that counts the invalidations of a URL or the purges of a site. Several keys share each. */
export const invalidationsAt = (key: number): number =>
  variable.invalidations + (key & (invalidationCounts - 1))

/** A fetch that nobody can join has no entry until its response turns out to be storable. */
export class OwnFlight {
  readonly key: string
  readonly #parts: StoreParts
  readonly #address: NamedAddress
  readonly #invalidationsBefore: number
  /** The entry while it is in the state `requested`. */
  #row: number
  #isStoring = false

  constructor(parts: StoreParts, key: string, address: NamedAddress, row = noRow) {
    this.key = key
    this.#parts = parts
    this.#address = address
    this.#invalidationsBefore = this.#invalidations()
    this.#row = row
  }

  /** Number of its entry, which a stored body keeps. Undefined while it has none, and after `receive` or `end`. */
  get id(): number | undefined {
    return this.#row === noRow ? undefined : this.#parts.entries.table.get(this.#row + entry.id)
  }

  /** Returns undefined if there is no room. The source is then untouched. */
  receive(
    head: Head,
    source: Body | undefined,
    sizeBytes: number,
    place: 'memory' | 'disk',
  ): Arriving | undefined {
    const { entries, heads } = this.#parts
    const { table, options } = entries
    const file =
      place === 'disk'
        ? options.files?.open(
            sizeBytes,
            table.transact(() => entries.nextFileNumber()),
          )
        : undefined
    if (place === 'disk' && file === undefined) return undefined
    const encoded = encodeHead(this.#address.siteName, this.key, head)
    const variant = table.keyOf(head.variant)
    const stored = table.transact(() => {
      const row = this.#enter()
      return row !== noRow && entries.arrive(row, encoded, variant, sizeBytes, file)
        ? heads.at(row)
        : undefined
    })
    if (stored === undefined) {
      if (file !== undefined) options.files!.remove(file)
      return undefined
    }
    this.#row = noRow
    this.#isStoring = true
    entries.signals.notify(stored.body.id)
    return { stored, kept: new BodyWriter(entries, stored.body).receive(source) }
  }

  /** Updates the head of a response, unless it was invalidated, evicted or updated meanwhile. */
  renew(updated: Stored): void {
    const { entries } = this.#parts
    const { row } = updated.body
    const encoded = encodeHead(this.#address.siteName, this.key, updated)
    entries.table.transact(() => {
      const isSame =
        entries.isIn(row, state.stored) && entries.table.get(row + entry.version) === updated.version
      if (isSame && !this.#isOutdated()) entries.setHead(row, encoded)
    })
  }

  /** Ends a fetch that brought no new body. With a status, those who wait may use the stored response. */
  end(confirmedWith?: number): void {
    const row = this.#row
    const id = this.id
    const { entries } = this.#parts
    if (id === undefined) return
    this.#row = noRow
    const isAwaited = entries.table.transact(() => {
      const hasWaiters = entries.options.counts.get(id) > 0
      if (hasWaiters && confirmedWith !== undefined) {
        entries.table.set(row + entry.confirmedWith, confirmedWith)
        entries.retire(row)
      } else entries.cancel(row)
      return hasWaiters
    })
    if (isAwaited) entries.signals.notify(id)
  }

  /** Calls `action` once no other request waits, unless the response is being stored by then. */
  async whenUnwanted(action: () => void): Promise<void> {
    const { signals, options } = this.#parts.entries
    for (let id = this.id; id !== undefined; id = this.id) {
      const changed = signals.next(id)
      if (options.counts.get(id) === 0) break
      await changed
    }
    if (!this.#isStoring) action()
  }

  /** Shows the head of a response of unknown length, so that requests that cannot use it stop waiting. */
  announce(head: Head): void {
    const { entries } = this.#parts
    const encoded = encodeHead(this.#address.siteName, this.key, head)
    this.#isStoring = true
    entries.table.transact(() => this.#enter() !== noRow && entries.setHead(this.#row, encoded))
    if (this.id !== undefined) entries.signals.notify(this.id)
  }

  #enter(): number {
    if (this.#row !== noRow) return this.#row
    const isOutdated = this.#isOutdated()
    this.#row = this.#parts.entries.request(this.#address)
    if (this.#row !== noRow && isOutdated) this.#parts.entries.invalidate(this.#row)
    return this.#row
  }

  #isOutdated(): boolean {
    if (this.#row === noRow) return this.#invalidations() !== this.#invalidationsBefore
    return this.#parts.entries.table.get(this.#row + entry.isOutdated) === 1
  }

  #invalidations(): number {
    const { table } = this.#parts.entries
    return table.get(invalidationsAt(this.#address.url)) + table.get(invalidationsAt(this.#address.site))
  }
}

/** A number is the status with which the origin confirmed, or failed to replace, the stored response. */
export type FlightResult = Stored | number | { readonly announced: Head } | 'pending' | 'failed'

export class JoinedFlight {
  readonly id: number
  readonly #parts: StoreParts
  readonly #row: number

  /** Needs a transaction. `leave` must follow. */
  constructor(parts: StoreParts, row: number) {
    this.id = parts.entries.table.get(row + entry.id)
    this.#parts = parts
    this.#row = row
    parts.entries.options.counts.add(this.id, 1)
  }

  /** Call it before `result`. */
  nextChange(): Promise<void> {
    return this.#parts.entries.signals.next(this.id)
  }

  result(): FlightResult {
    const { entries, heads } = this.#parts
    const row = this.#row
    const get = (column: number): number => entries.table.get(row + column)
    return entries.table.transact(() => {
      if (get(entry.id) !== this.id) return 'failed'
      if (entries.isIn(row, state.requested))
        return get(entry.headBytes) === 0 ? 'pending' : { announced: heads.at(row) }
      if (get(entry.headBytes) === 0) return get(entry.confirmedWith) || 'failed'
      const isBroken = entries.isIn(row, state.retired) && get(entry.writtenBytes) < get(entry.bodyBytes)
      return isBroken ? 'failed' : heads.at(row)
    })
  }

  leave(): void {
    const { signals, options } = this.#parts.entries
    options.counts.add(this.id, -1)
    if (options.counts.get(this.id) === 0) signals.notify(this.id)
  }
}
