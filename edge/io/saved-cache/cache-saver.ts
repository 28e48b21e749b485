// Keeps the records on disk in step with the cache in shared memory, and loads those of the previous run.
// It runs on a thread of its own, where its loops take turns.

import { setImmediate as nextTurn } from 'node:timers/promises'
import { delay } from '../../../base/io/clock.ts'
import { noRow } from '../../../base/io/threads/row-table.ts'
import type { StoreParts } from '../../cache/store/flights.ts'
import { withReceivedAt } from '../../cache/store/heads.ts'
import { variable } from '../../cache/store/layout.ts'
import {
  copyEntry,
  type EntryName,
  isStored,
  restoreEntry,
  takeUnsaved,
  type UnsavedEntry,
  type UrlKeys,
  wasInvalidated,
} from '../../cache/store/saved-entries.ts'
import { type Moment, receivedAtFor, type SavedFile } from '../../cache/store/saved-record.ts'
import type { RecordFile, RecordFiles } from './record-files.ts'
import { quickBytesMax, type SavedBodies } from './saved-bodies.ts'

interface Saved extends EntryName {
  readonly record: RecordFile
  readonly file: SavedFile | undefined
}

interface Queued extends UnsavedEntry {
  readonly dueAt: number
}

const roundMs = 1000
/** Delay before a refreshed response is saved. Otherwise a popular short-lived page would be written every second. */
const refreshedMs = 30_000
/** Limits on writing records. A cache of the default size fits into the burst. */
const traffic = { roundBytes: 1024 * 1024, burstBytes: 256 * 1024 * 1024 }
/** Longest work before a waiting flush gets its turn. */
const turnMs = 5

export class CacheSaver {
  readonly #parts: StoreParts
  readonly #records: RecordFiles
  readonly #bodies: SavedBodies
  readonly #moment: () => Moment
  /** Records that are not loaded yet, by URL, the oldest first. */
  readonly #pending: Map<number, RecordFile[]>
  /** Keyed by the id of the entry, like the next two collections. */
  readonly #saved = new Map<number, Saved>()
  readonly #unsaved = { inPages: new Map<number, Queued>(), inFiles: new Map<number, Queued>() }
  /** Very large files that were not read in this run. */
  readonly #unchecked = new Set<number>()
  readonly #stopping = new AbortController()
  readonly #saving: Promise<unknown>
  #allowedBytes = traffic.burstBytes
  #seenChanges = -1
  #turnEndsAt = 0

  /** An error of a loop is an unhandled rejection, which ends the thread. */
  constructor(parts: StoreParts, records: RecordFiles, bodies: SavedBodies, moment: () => Moment) {
    this.#parts = parts
    this.#records = records
    this.#bodies = bodies
    this.#moment = moment
    this.#pending = Map.groupBy(records.list(), ({ url }) => url)
    parts.saved.phase = 'restoring'
    void this.#serveFlushes()
    void this.#restoreAll()
    void this.#repeat(async () => {
      this.#allowedBytes = Math.min(traffic.burstBytes, this.#allowedBytes + traffic.roundBytes)
      this.#followChanges()
    })
    void this.#repeat(() => this.#checkFiles())
    this.#saving = Promise.all([
      this.#repeat(() => this.#saveAll(this.#unsaved.inPages)),
      this.#repeat(() => this.#saveAll(this.#unsaved.inFiles)),
    ])
  }

  /** Saves what it can within `limitMs`. Call it when no visitor is served any more. */
  async stop(limitMs: number): Promise<void> {
    this.#followChanges()
    this.#stopping.abort()
    await Promise.race([this.#saving, delay(limitMs)])
    if (this.#pending.size === 0) this.#removeBodies(() => false)
    this.#records.removeFolderIfEmpty()
    this.#bodies.removeFolderIfEmpty()
  }

  /** Runs `round` a last time after the stop has begun. */
  async #repeat(round: () => Promise<void>): Promise<void> {
    const { signal } = this.#stopping
    for (let isLast = false; !isLast;) {
      await delay(roundMs, signal)
      isLast = signal.aborted
      await round()
    }
  }

  async #takeTurns(): Promise<void> {
    if (performance.now() < this.#turnEndsAt) return
    await nextTurn()
    this.#turnEndsAt = performance.now() + turnMs
  }

  async #serveFlushes(): Promise<never> {
    const { saved } = this.#parts
    for (;;) {
      const requested = saved.nextRequest()
      saved.serveFlushes(() => this.#removeOutdated())
      await requested
    }
  }

  #followChanges(): void {
    const { entries } = this.#parts
    const changes = entries.table.get(variable.changes)
    // Invalidating a URL that is not loaded yet counts as no change.
    if (changes === this.#seenChanges && this.#pending.size === 0) return
    this.#seenChanges = changes
    this.#removeOutdated()
    const { inPages, inFiles } = this.#unsaved
    for (const queue of [inPages, inFiles])
      for (const one of queue.values()) if (!isStored(entries, one)) queue.delete(one.id)
    for (const one of takeUnsaved(entries)) {
      const queue = one.fileNumber === undefined ? inPages : inFiles
      const dueAt = one.isRefreshed ? performance.now() + refreshedMs : 0
      if (!queue.has(one.id)) queue.set(one.id, { ...one, dueAt })
    }
  }

  /** Evicted responses are removed too, because a later purge would not find them. */
  #removeOutdated(): void {
    const { entries, saved } = this.#parts
    for (const one of this.#saved.values()) {
      if (isStored(entries, one)) continue
      this.#records.remove(one.record)
      this.#saved.delete(one.id)
    }
    for (const records of this.#pending.values())
      for (const record of records)
        if (saved.verdict === 'refused' || wasInvalidated(entries, record)) this.#records.remove(record)
    this.#records.flush()
  }

  async #saveAll(queue: Map<number, Queued>): Promise<void> {
    for (const one of queue.values()) {
      const isStopping = this.#stopping.signal.aborted
      if (!isStopping && performance.now() < one.dueAt) continue
      const isAllowed = this.#allowedBytes > 0 || isStopping
      if (!isAllowed || !this.#records.hasSpace(0)) return
      queue.delete(one.id)
      if (one.fileNumber === undefined) this.#write(one, one, undefined)
      else {
        const file = this.#saved.get(one.id)?.file ?? (await this.#bodies.seal(one.fileNumber))
        if (file !== undefined) this.#write(one, one, file)
        if (file !== undefined && file.checksum === undefined) this.#unchecked.add(one.id)
      }
      await this.#takeTurns()
    }
  }

  #write({ row, id }: EntryName, keys: UrlKeys, file: SavedFile | undefined): void {
    const record = this.#records.write(keys, () => {
      const content = copyEntry(this.#parts, { row, id })
      return content && { ...content, file, savedAt: this.#moment() }
    })
    if (record === undefined) return
    const former = this.#saved.get(id)
    if (former !== undefined) this.#records.remove(former.record)
    this.#saved.set(id, { row, id, record, file })
    this.#allowedBytes -= record.bytes
  }

  /** Gives each very large file its checksum, or compares it with the one that it has. */
  async #checkFiles(): Promise<void> {
    const { entries } = this.#parts
    for (const id of this.#unchecked) {
      const saved = this.#saved.get(id)
      const isWanted = (): boolean => this.#saved.has(id) && !this.#stopping.signal.aborted
      const checksum = saved?.file && (await this.#bodies.checksumOf(saved.file.number, isWanted))
      this.#unchecked.delete(id)
      if (saved?.file === undefined || !isWanted()) continue
      if (saved.file.checksum === undefined) this.#write(saved, saved.record, { ...saved.file, checksum })
      else if (saved.file.checksum !== checksum)
        entries.table.transact(() => isStored(entries, saved) && entries.retire(saved.row))
    }
  }

  async #restoreAll(): Promise<void> {
    const { saved, entries } = this.#parts
    for (let changed = saved.nextRequest(); saved.verdict === 'open'; changed = saved.nextRequest())
      await changed
    for (const next of this.#pending.keys())
      while (this.#pending.has(next)) {
        if (this.#stopping.signal.aborted) return
        const url = saved.takeWanted() ?? next
        const restored = new Set<number>()
        for (const record of this.#pending.get(url) ?? []) await this.#restore(record, restored)
        this.#pending.delete(url)
        await this.#takeTurns()
      }
    this.#records.flush()
    saved.phase = 'saving'
    this.#removeBodies(number => entries.isFileOfThisRun(number))
  }

  /** `restored` collects the ids of the URL's entries. */
  async #restore(record: RecordFile, restored: Set<number>): Promise<void> {
    const { saved, entries } = this.#parts
    const found = saved.verdict === 'trusted' && record.indexRow !== noRow && this.#records.read(record)
    if (!found) return this.#records.remove(record)
    const { file, bodyBytes, savedAt } = found
    const isAllowed = bodyBytes <= (entries.options.files?.bytesMax ?? 0) / 2
    // On a full disk, a restart gives back the space of the large bodies.
    const opened =
      file && isAllowed && this.#records.hasSpace(0) ? await this.#bodies.reopen(file, bodyBytes) : undefined
    if (file !== undefined && opened === undefined) return this.#records.remove(record)
    const head = withReceivedAt(found.head, times => receivedAtFor(this.#moment(), savedAt, times))
    const name = restoreEntry(entries, record, { ...found, head }, opened, id => restored.has(id))
    if (name === undefined) return this.#records.remove(record)
    restored.add(name.id)
    this.#saved.set(name.id, { ...name, record, file })
    if (file !== undefined && bodyBytes > quickBytesMax) this.#unchecked.add(name.id)
    saved.settle(record.indexRow, record.url)
  }

  #removeBodies(isInUse: (number: number) => boolean): void {
    const named = new Set(Array.from(this.#saved.values(), ({ file }) => file?.number))
    this.#bodies.removeAllBut(number => named.has(number) || isInUse(number))
  }
}
