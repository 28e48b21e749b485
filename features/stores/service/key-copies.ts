// The copies from which an edge answers reads with `cacheTtl`.
//
// A copy lasts for `cacheTtl`. A member of the store finds every write in its log, so its copies end a second after
// their key changes. It then reads the key again before anybody asks, and meanwhile answers with the former value.

import { boundedCache } from '../../../base/cache-bound.ts'
import { withoutFault } from '../../../base/fault.ts'
import { createSieve } from '../../../base/sieve-cache.ts'
import { compareIds, type StoreId, type StoreLog } from '../../../services/key-value/store-log.ts'
import { valueId } from '../../../services/key-value/value-store.ts'
import type { Position } from '../../../services/lease.ts'
import { changedKeys } from './changed-keys.ts'
import { type KeyResult, neverExpires } from './leader/store-messages.ts'

type Found = KeyResult['found']

/** How far the log of a store has been searched for changes. A new object means that any key may have changed. */
interface Cursor {
  readonly id: StoreId
  position: Position
}

interface Copy {
  readonly askedAt: number
  readonly found: Promise<Found>
  /** Whether this edge was a member of the store, and so learns of the key's changes. */
  readonly isWatched: boolean
  /** Undefined at other edges, and after a change. */
  cursor: Cursor | undefined
  /** Until then, a change causes another read. */
  wantedUntil: number
  /** Set when the read has succeeded. */
  result?: { readonly bytes: number; readonly expiresAt: number }
  /** The value to use while the read is running. */
  former?: { readonly found: Promise<Found>; readonly untilAt: number } | undefined
  /** When the key changed during the read. */
  changedAt?: number
}

export interface KeyCopiesOptions {
  readonly read: (space: string, key: string) => Promise<KeyResult>
  /** A monotonic clock in ms. */
  readonly now: () => number
  readonly date: () => number
  /** Returns the log of a store if it receives every write. */
  readonly logOf: (space: string) => StoreLog | undefined
}

const copyMs = 1000
const bytesMax = 16 * 1024 * 1024
const storesMax = 10_000
/** Limits on what one message of the leader causes to be read again. Other changed keys wait for their next use. */
const refreshed = { keysMax: 20, valueBytesMax: 64 * 1024 }

export class KeyCopies {
  readonly #options: KeyCopiesOptions
  readonly #copies = createSieve<Copy>({ bytesMax, bytesOf: ({ result }) => result?.bytes ?? 0 })
  readonly #cursors = boundedCache<string, Cursor>(storesMax)

  constructor(options: KeyCopiesOptions) {
    this.#options = options
  }

  get(space: string, key: string, cacheMs: number): Promise<Found> {
    const now = this.#options.now()
    // These changes may be old, because the leader gets no messages about its own writes.
    for (const [, copy] of this.#changedCopies(space)) copy.cursor = undefined
    const copy = this.#copies.get(valueId(space, key))
    if (copy === undefined || !this.#isUsable(space, copy, cacheMs))
      return this.#read(space, key, now + cacheMs).found
    copy.wantedUntil = Math.max(copy.wantedUntil, now + cacheMs)
    return copy.former !== undefined && now < copy.former.untilAt ? copy.former.found : copy.found
  }

  /** Call it after a write at this edge, whose next read must see it. */
  replace(space: string, key: string): void {
    const copy = this.#copies.get(valueId(space, key))
    if (copy !== undefined && this.#isWorthReading(space, copy)) this.#read(space, key, copy.wantedUntil)
    else this.#copies.delete(valueId(space, key))
  }

  /** Call it after each message that may have added to the log. */
  refresh(space: string): void {
    let keysLeft = refreshed.keysMax
    for (const [key, copy] of this.#changedCopies(space)) {
      if (copy.result === undefined) copy.changedAt ??= this.#options.now()
      else if (keysLeft-- > 0) this.#readAgain(space, key, copy, this.#options.now())
      else copy.cursor = undefined
    }
  }

  #isUsable(space: string, { askedAt, isWatched, cursor, result }: Copy, cacheMs: number): boolean {
    const ageMs = this.#options.now() - askedAt
    if (ageMs < copyMs) return true
    if (ageMs >= cacheMs || cursor !== this.#cursorOf(space) || (isWatched && !cursor)) return false
    return result !== undefined && this.#options.date() < result.expiresAt
  }

  #isWorthReading(space: string, { cursor, wantedUntil, result }: Copy): boolean {
    if (cursor === undefined || cursor !== this.#cursors.get(space)) return false
    return this.#options.now() < wantedUntil && (result?.bytes ?? 0) <= refreshed.valueBytesMax
  }

  #readAgain(space: string, key: string, copy: Copy, changedAt: number): void {
    if (!this.#isWorthReading(space, copy)) copy.cursor = undefined
    else {
      const isUnexpired = this.#options.date() < copy.result!.expiresAt
      const former = isUnexpired ? { found: copy.found, untilAt: changedAt + copyMs } : undefined
      this.#read(space, key, copy.wantedUntil).former = former
    }
  }

  #read(space: string, key: string, wantedUntil: number): Copy {
    const id = valueId(space, key)
    // The cursor comes first, so that a write during the read is noticed.
    const cursor = this.#cursorOf(space)
    const found = this.#options.read(space, key).then(result => result.found)
    const copy: Copy = { askedAt: this.#options.now(), found, isWatched: !!cursor, cursor, wantedUntil }
    this.#copies.set(id, copy)
    const keep = (value: Found): void => {
      if (this.#copies.get(id) !== copy) return
      copy.result = { bytes: id.length + (value?.value.length ?? 0), expiresAt: expiryOf(value) }
      copy.former = undefined
      this.#copies.set(id, copy)
      if (copy.changedAt !== undefined) this.#readAgain(space, key, copy, copy.changedAt)
    }
    // A failure reaches those who wait for `found`.
    found.then(keep, () => {})
    return copy
  }

  #cursorOf(space: string): Cursor | undefined {
    const log = this.#cursors.has(space) ? undefined : this.#options.logOf(space)
    if (log?.state !== undefined) this.#cursors.set(space, { id: log.state.id, position: log.last })
    return this.#cursors.get(space)
  }

  /** Moves the cursor to the end of the log. */
  #changedCopies(space: string): (readonly [string, Copy])[] {
    const cursor = this.#cursors.get(space)
    if (cursor === undefined) return []
    const keys = this.#keysSince(space, cursor)
    if (keys === undefined) this.#cursors.delete(space)
    return [...(keys ?? [])].flatMap(key => {
      const copy = this.#copies.get(valueId(space, key))
      return copy === undefined ? [] : [[key, copy] as const]
    })
  }

  #keysSince(space: string, cursor: Cursor): Set<string> | undefined {
    try {
      const log = this.#options.logOf(space)
      if (log?.state === undefined || compareIds(log.state.id, cursor.id) !== 0) return undefined
      const keys = changedKeys(log, cursor.position)
      cursor.position = log.last
      return keys
    } catch (error) {
      return withoutFault(error)
    }
  }
}

/** An expiry is no write. An operator's own server may not state it, so its values may expire at any time. */
function expiryOf(found: Found): number {
  return found === undefined || found.expiresAt === neverExpires ? Infinity : (found.expiresAt ?? 0)
}
