// The partition store: the records that this peer stores for its part of the P-Grid.
//
// An index in memory is sorted by grid key; the records are on disk. Only validated records are stored
// (`validate-record.ts`), and `quotas.ts` decides which ones are evicted when the store is full. A withdrawal is
// kept until it expires; otherwise a late copy would restore the withdrawn record. Each publisher has one
// record per key, and the newest counts. A name has only one record, and the one with the newest block counts,
// for every sender.

import { boundAfter, type GridKey, type Path } from '../pgrid/path.ts'
import type { Partition } from '../pgrid/view.ts'
import { hasEnded, type SpaceName, spaceOf, spaces } from './key-spaces.ts'
import { type Charged, type Linked, Quotas } from './quotas.ts'
import type { SignedRecord } from './record.ts'
import { createMemoryStore, type Listed, listed, type RecordStore, type Row } from './row-store.ts'
import { type IndexKey, packGridKey, SortedIndex } from './sorted-index.ts'
import type { Attribution } from './validate-record.ts'
import { type DateOf, oneClock } from './wall-clock.ts'

export type PartitionStoreOptions = {
  /** The limit covers the records and the index in memory (`entryBytes`). */
  bytesMax: number
  /** Returns undefined for records that must not be stored. */
  attributionOf: (record: SignedRecord, now: number) => Attribution | undefined
  gridKeyOf: (key: string) => GridKey
  dateOf?: DateOf
  /** The default keeps records in memory. */
  store?: RecordStore
}

export type PartitionUsage = {
  readonly records: number
  readonly bytes: number
  readonly bytesMax: number
  readonly spaceBytes: { readonly [Name in SpaceName]: number }
}

interface Entry extends IndexKey, Charged, Linked<Entry>, Pick<SignedRecord, 'sequence' | 'expiresAt'> {
  readonly row: number
  /** Replicas compare the same records every few seconds, so a record that was read stays until memory is cleaned. */
  read: WeakRef<SignedRecord> | undefined
}

/**
 * Bytes charged per record in addition to its own size: its index entry and the row on disk. The limit in bytes
 * therefore limits count and memory too: 64 MiB hold at most about 98,000 records.
 */
const entryBytes = 500
/** A removal takes about 10 µs. */
const removedAtOnceMax = 500

export class PartitionStore implements Partition {
  readonly #options: PartitionStoreOptions
  readonly #store: RecordStore
  readonly #dateOf: DateOf
  readonly #index = new SortedIndex<Entry>()
  readonly #quotas: Quotas<Entry>
  /** No index entry refers to these rows any more. */
  readonly #unusedRows: number[] = []
  #nextRow = 0

  /** Loads the stored records, except expired ones and those above a lowered limit. */
  constructor(options: PartitionStoreOptions, now: number) {
    this.#options = options
    this.#store = options.store ?? createMemoryStore()
    this.#dateOf = options.dateOf ?? oneClock
    this.#quotas = new Quotas(options.bytesMax)
    const entries = new Set<Entry>()
    const date = this.#dateOf(now)
    for (const row of this.#store.load()) {
      this.#nextRow = Math.max(this.#nextRow, row.row + 1)
      const entry = row.expiresAt > date ? this.#entryOf(row) : undefined
      const victims = entry && this.#quotas.makeRoom(entry)
      if (entry && victims) {
        entries.add(entry)
        this.#quotas.add(entry)
      } else this.#unusedRows.push(row.row)
      for (const victim of victims ?? []) {
        entries.delete(victim)
        this.#unusedRows.push(victim.row)
      }
    }
    this.#index.fill([...entries])
  }

  put(record: SignedRecord, now: number): 'stored' | 'known' | 'stale' | 'refused' {
    const { key } = record
    const date = this.#dateOf(now)
    const attribution = record.expiresAt > date ? this.#options.attributionOf(record, now) : undefined
    const space = spaceOf(key)
    if (attribution === undefined || space === undefined) return 'refused'
    const packedKey = packGridKey(this.#options.gridKeyOf(key))
    const ofKey = this.#index.ofKey(packedKey, key)
    const isSingleRecord = spaces[space].isProved === true
    const known = isSingleRecord ? ofKey[0] : ofKey.find(({ publisher }) => publisher === record.publisher)
    const age = known && known.expiresAt > date ? compareAges(record, attribution, known, isSingleRecord) : 1
    if (age <= 0) return age === 0 ? 'known' : 'stale'
    const displaced = known ?? this.#displaced(ofKey, space, attribution, date)
    if (displaced === undefined && ofKey.length >= spaces[space].perKeyMax) return 'refused'
    const row = { row: known?.row ?? this.#nextRow++, record, attribution }
    return this.#replace(displaced, row, this.#entryOf(listed(row))!) ? 'stored' : 'refused'
  }

  get(key: string, now: number): SignedRecord[] {
    const entries = this.#index.ofKey(packGridKey(this.#options.gridKeyOf(key)), key)
    const date = this.#dateOf(now)
    return this.#read(entries.filter(({ expiresAt }) => expiresAt > date))
  }

  range(from: GridKey, to: GridKey | undefined, countMax: number, now: number): SignedRecord[] {
    const entries: Entry[] = []
    const date = this.#dateOf(now)
    for (const entry of this.#index.between(from, to)) {
      if (entries.length >= countMax) break
      if (entry.expiresAt > date) entries.push(entry)
    }
    return this.#read(entries)
  }

  count(prefix: Path): number {
    return this.#index.count(prefix)
  }

  keepOnly(prefix: Path): void {
    const kept = new Set(this.#index.between(prefix, boundAfter(prefix)))
    this.#drop(entry => !kept.has(entry))
  }

  /**
   * Removes expired records and returns their number. Call every few seconds. Rows are deleted from disk in
   * small batches; deleting half of a partition after a split would block the event loop for a second.
   */
  sweep(now: number): number {
    const date = this.#dateOf(now)
    const count = this.#drop(record => hasEnded(record, date))
    this.#store.remove(this.#unusedRows.splice(0, removedAtOnceMax))
    return count
  }

  usage(): PartitionUsage {
    const names = Object.keys(spaces) as SpaceName[]
    const spaceBytes = Object.fromEntries(names.map(name => [name, this.#quotas.bytesOf(name)]))
    return {
      records: this.#index.size,
      bytes: this.#quotas.bytes,
      bytesMax: this.#options.bytesMax,
      spaceBytes: spaceBytes as { [Name in SpaceName]: number },
    }
  }

  /** Returns the entry to replace if the key is full: an expired one, or an unproved one if the new one is proved. */
  #displaced(
    ofKey: readonly Entry[],
    space: SpaceName,
    attribution: Attribution,
    date: number,
  ): Entry | undefined {
    if (ofKey.length < spaces[space].perKeyMax) return undefined
    const expired = ofKey.find(record => hasEnded(record, date))
    return (
      expired ??
      (attribution.proofHeight > 0 ? ofKey.find(({ proofHeight }) => proofHeight === 0) : undefined)
    )
  }

  /** Either succeeds or changes nothing, if there is no room in the store or on disk. */
  #replace(displaced: Entry | undefined, row: Row, entry: Entry): boolean {
    if (displaced) this.#quotas.remove(displaced)
    const victims = this.#quotas.makeRoom(entry)
    if (victims === undefined || !this.#store.write(row)) {
      for (const kept of [...(victims ?? []), ...(displaced ? [displaced] : [])]) this.#quotas.add(kept)
      return false
    }
    const gone = displaced ? [...victims, displaced] : victims
    for (const victim of gone) this.#index.remove(victim)
    this.#store.remove(gone.map(victim => victim.row).filter(number => number !== entry.row))
    this.#index.add(entry)
    this.#quotas.add(entry)
    return true
  }

  #entryOf({ key, publisher, sequence, expiresAt, row, sizeBytes, attribution }: Listed): Entry | undefined {
    const space = spaceOf(key)
    if (space === undefined) return undefined
    const packedKey = packGridKey(this.#options.gridKeyOf(key))
    const { proofHeight, owner } = attribution
    const bytes = sizeBytes + entryBytes
    const links = { older: undefined, newer: undefined, read: undefined }
    return { packedKey, key, publisher, sequence, expiresAt, space, owner, proofHeight, bytes, row, ...links }
  }

  #read(entries: readonly Entry[]): SignedRecord[] {
    const lost = new Set<Entry>()
    const records: SignedRecord[] = []
    for (const entry of entries) {
      const known = entry.read?.deref()
      const record = known ?? this.#store.read(entry.row)
      if (record && record.key === entry.key) records.push(record)
      else lost.add(entry)
      if (record && known === undefined) entry.read = new WeakRef(record)
    }
    if (lost.size > 0) this.#drop(entry => lost.has(entry))
    return records
  }

  #drop(isGone: (entry: Entry) => boolean): number {
    const gone = this.#index.filter(entry => !isGone(entry))
    for (const entry of gone) this.#quotas.remove(entry)
    for (const { row } of gone) this.#unusedRows.push(row)
    return gone.length
  }
}

/**
 * Returns more than 0 if the record is newer than the known one. A renewed name is newer even if its block is the same.
 */
function compareAges(
  record: SignedRecord,
  attribution: Attribution,
  known: Entry,
  isSingleRecord: boolean,
): number {
  if (!isSingleRecord) return record.sequence - known.sequence
  return attribution.proofHeight - known.proofHeight || record.expiresAt - known.expiresAt
}
