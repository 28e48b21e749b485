// Decides which parts of one space this edge stores. content/replication/pinned-objects.ts stores them.
//
// A part is stored before the index names it, so it goes only after it has been without a name for `graceMs`. That
// time also lets readers finish an object that was replaced.

import type { ClockHistory } from '../../../../base/clock-history.ts'
import { batchRuns } from '../../../../base/concurrency/batched-runs.ts'
import { mapConcurrently } from '../../../../base/concurrency/map-concurrently.ts'
import { Fault, withoutFault } from '../../../../base/fault.ts'
import { inSlice } from '../../../../base/io/yield.ts'
import type { PinnedObjects } from '../../../../content/replication/pinned-objects.ts'
import type { InternalKeys } from '../internal-stores.ts'
import { namingMsMax } from './bucket.ts'
import { entryOf, partPrefix, replaceEntries, type Upload, uploadPrefix } from './object-records.ts'

export interface KeeperOptions {
  readonly pins: PinnedObjects
  readonly keys: InternalKeys
  readonly bytesMax: number
  /** Called when `bytesMax` refuses a part. */
  readonly onFull?: () => void
  readonly now: () => number
  readonly clockHistory: ClockHistory
}

interface Held {
  readonly size: number
  heldAt: number
  /** Time since which the index has not referenced the part. */
  unnamedAt?: number | undefined
}

export const graceMs = 5 * namingMsMax
/** Minimum size charged per part, which bounds the number of parts. */
const partBytesMin = 64 * 1024
const uploadMsMax = 7 * 86_400_000
const fetchesMax = 4
const pageKeys = 500

export class QuotaFault extends Fault {
  constructor(bytesMax: number) {
    super('store/full', `the objects of the site would exceed their limit of ${bytesMax} bytes`, {
      hint: 'Delete objects, or ask the operators to raise functions.objectBytesMax.',
    })
  }
}

export class PartKeeper {
  readonly #options: KeeperOptions
  readonly #held = new Map<string, Held>()
  readonly #recount = batchRuns(async () => void (await this.#readIndex()))
  #arrivingBytes = 0
  /** Sizes of the held parts. Undefined after any change but a new part. */
  #sums: { used: number; stored: number } | undefined

  constructor(options: KeeperOptions) {
    this.#options = options
    const { pins, now } = options
    for (const root of pins.roots()) this.#held.set(root, { size: pins.bytesOf(root) ?? 0, heldAt: now() })
  }

  get usedBytes(): number {
    return this.#bytes().used
  }

  get isEmpty(): boolean {
    return this.#held.size === 0
  }

  /** Stores a new part here, and returns its root. Faults: store/full, and those of the chunks. */
  async add(size: number, chunks: AsyncIterable<Uint8Array>): Promise<string> {
    const release = await this.#reserve(size)
    try {
      const root = await this.#options.pins.add(chunks)
      this.#keep(root, size).heldAt = this.#options.now()
      return root
    } finally {
      release()
    }
  }

  /** Resolves when a part that the index will soon name is on the disk. Faults: store/full, content/*. */
  async hold(root: string, size: number): Promise<void> {
    const { pins, now } = this.#options
    const release = this.#held.has(root) ? undefined : await this.#reserve(size)
    const held = this.#keep(root, size)
    release?.()
    held.heldAt = Number.POSITIVE_INFINITY
    await pins.fetch(root, held.size).finally(() => (held.heldAt = now()))
  }

  /** Fetches what the index names, and frees the rest. Faults: net/unreachable. */
  async review(): Promise<{ readonly isComplete: boolean; readonly hasUnnamed: boolean }> {
    const { pins, now, bytesMax } = this.#options
    const startedAt = now()
    await this.#endOldUploads()
    const named = await this.#readIndex()
    await this.#release(
      ({ heldAt, unnamedAt = Infinity }) => Math.max(heldAt, unnamedAt) + graceMs < startedAt,
    )
    let isComplete = true
    let storedBytes = this.#bytes().stored
    await mapConcurrently(named, fetchesMax, async ([root, size]) => {
      await inSlice()
      if (pins.isComplete(root)) return
      const known = this.#held.get(root)
      if (known === undefined) storedBytes += counted(size)
      if (known !== undefined || storedBytes <= 2 * bytesMax) {
        this.#held.set(root, Object.assign(known ?? { heldAt: now() }, { size }))
        this.#sums = undefined
        await pins.fetch(root, size).catch(withoutFault)
      }
      isComplete &&= pins.isComplete(root)
    })
    return {
      isComplete,
      hasUnnamed: [...this.#held.values()].some(({ unnamedAt }) => unnamedAt !== undefined),
    }
  }

  /** Call it when enough other edges have all that the index named at `completeAt`. */
  releaseCopied(completeAt: number): Promise<void> {
    return this.#release(({ heldAt }) => heldAt + graceMs < completeAt)
  }

  async #release(isDue: (held: Held) => boolean): Promise<void> {
    const releases: Promise<void>[] = []
    for (const [root, held] of this.#held) {
      if (!isDue(held)) continue
      this.#held.delete(root)
      this.#sums = undefined
      releases.push(this.#options.pins.release(root).catch(withoutFault))
      if (releases.length === pageKeys) await Promise.all(releases.splice(0))
    }
    await Promise.all(releases)
  }

  /** Deleted parts do not count against `bytesMax`, but all parts together may use at most twice that. */
  async #reserve(size: number): Promise<() => void> {
    const { bytesMax } = this.#options
    const fits = (): boolean => {
      const { used, stored } = this.#bytes()
      const added = this.#arrivingBytes + counted(size)
      return used + added <= bytesMax && stored + added <= 2 * bytesMax
    }
    if (size <= bytesMax && !fits()) await this.#recount()
    if (!fits()) {
      this.#options.onFull?.()
      throw new QuotaFault(bytesMax)
    }
    this.#arrivingBytes += counted(size)
    return () => void (this.#arrivingBytes -= counted(size))
  }

  #keep(root: string, size: number): Held {
    if (!this.#held.has(root)) {
      const { used, stored } = this.#bytes()
      this.#sums = { used: used + counted(size), stored: stored + counted(size) }
      this.#held.set(root, { size, heldAt: 0 })
    }
    return this.#held.get(root)!
  }

  #bytes(): { used: number; stored: number } {
    if (this.#sums !== undefined) return this.#sums
    const sums = { used: 0, stored: 0 }
    for (const { size, unnamedAt } of this.#held.values()) {
      sums.stored += counted(size)
      if (unnamedAt === undefined) sums.used += counted(size)
    }
    return (this.#sums = sums)
  }

  /** Returns the sizes of the named parts, and marks the others. */
  async #readIndex(): Promise<Map<string, number>> {
    const named = new Map<string, number>()
    for await (const { key, value } of this.#entries(partPrefix))
      named.set(key.slice(partPrefix.length), Number(Buffer.from(value).toString()))
    const now = this.#options.now()
    for (const [root, held] of this.#held)
      held.unnamedAt = named.has(root) ? undefined : (held.unnamedAt ?? now)
    this.#sums = undefined
    return named
  }

  async #endOldUploads(): Promise<void> {
    const { keys, clockHistory } = this.#options
    for await (const { key, value } of this.#entries(uploadPrefix)) {
      const entry = entryOf<Upload>(key, value)
      if (clockHistory.hasAge(entry.value!.startedAt, uploadMsMax))
        await replaceEntries(keys, [[entry, undefined]])
    }
  }

  async *#entries(prefix: string) {
    for (let after: string | undefined = ''; after !== undefined;) {
      const page = await this.#options.keys.entries({ prefix, after, countMax: pageKeys })
      await inSlice()
      yield* page.entries
      after = page.next
    }
  }
}

const counted = (size: number): number => Math.max(size, partBytesMin)
