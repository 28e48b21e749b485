// The logs of all stores of an edge, in one SQLite file.
//
// Deleting a large log takes seconds. So its entries are first marked as dropped, and then deleted in small steps.

import { existsSync } from 'node:fs'
import type { DatabaseSync } from 'node:sqlite'
import { DatabaseDamage } from '../../../base/io/database.ts'
import type { Position } from '../../lease.ts'
import {
  type CopyState,
  compareIds,
  type Entry,
  entryBytesMax,
  entryKinds,
  isWritten,
  type Pointer,
  type StoreLog,
  type StoreLogs,
} from '../store-log.ts'
import { LogFile } from './log-file.ts'
import {
  entryOf,
  entryRow,
  insertEntry,
  type LogFileOptions,
  markOf,
  type SavedStore,
  saveStore,
  storeRow,
} from './log-tables.ts'

/** A row and its index take about this much in addition to the bytes of an entry. */
const rowBytes = 128
const entriesMax = 1000
const sweptBytesMax = 1024 * 1024

const statements = {
  stores: 'SELECT * FROM store1',
  save: saveStore,
  insert: insertEntry,
  remove: 'DELETE FROM entry1 WHERE space = ? AND place BETWEEN ? AND ?',
  read: `SELECT * FROM entry1 WHERE space = ? AND place BETWEEN ? AND ?
         ORDER BY place LIMIT ${entriesMax}`,
  sizes: `SELECT place, length(bytes) AS bytes FROM entry1 WHERE space = ? AND place <= ?
          ORDER BY place LIMIT ${entriesMax}`,
  drop: 'INSERT OR REPLACE INTO dropped1 VALUES (?, ?)',
  swept: 'DELETE FROM dropped1 WHERE space = ?',
  kind: 'SELECT kind FROM entry1 WHERE space = ? AND place = ?',
  epoch: 'SELECT epoch FROM entry1 WHERE space = ? AND place = ?',
  bounds: `SELECT min(place) AS first, max(place) AS last, total(length(bytes) + ${rowBytes}) AS bytes
           FROM entry1 WHERE space = ? AND place > ?`,
  mark: `SELECT * FROM entry1 WHERE space = ? AND kind IN ('members', 'snapshot') AND kind = ?
         AND place > ? ORDER BY place DESC LIMIT 1`,
}

type File = LogFile<keyof typeof statements>

export interface SqliteLogs extends StoreLogs {
  close(): Promise<void>
}

/** `hasSpace` lets a simulation fill the disk. Faults: config/unreadable, state/locked. */
export async function openSqliteLogs(
  options: LogFileOptions,
  hasSpace = (): boolean => true,
): Promise<SqliteLogs> {
  const isNew = !existsSync(options.path)
  const { path, damage } = options
  const logs = new Map<string, SqliteLog>()
  const listeners: (() => void)[] = []
  const of = (space: string): SqliteLog => logs.getOrInsertComputed(space, () => new SqliteLog(file, space))
  const spaces = (): string[] =>
    [...logs].flatMap(([space, { pointer, state }]) => (pointer || state ? [space] : []))
  const file: File = new LogFile(options, {
    statements,
    hasSpace,
    suspend() {
      for (const listener of listeners) listener()
      return spaces().map(space => of(space).saved)
    },
    load(stores) {
      for (const store of stores) of(store.space).load(store)
    },
  })
  await file.open()
  return {
    spaces,
    of,
    isNew,
    isSalvaging: () => file.isSalvaging,
    onSalvage: listener => void listeners.push(listener),
    // Without the list of tenures, the store may be there under another key.
    hasLost: space =>
      damage !== undefined &&
      (damage.has('tenures.json') || damage.list(path).some(({ part }) => part === '' || part === space)),
    flush: () => file.flush(),
    close: () => file.close(),
  }
}

/** Returns the stores that this file points to, and of which it has no whole copy. */
export function storesElsewhere(database: DatabaseSync): string[] {
  const rows = database.prepare(statements.stores).all()
  return rows.flatMap(({ space, pointer, state }) => {
    const known: Pointer | null = JSON.parse(`${pointer}`)
    const copy: CopyState | null = JSON.parse(`${state}`)
    const isReplaced = known !== null && copy !== null && compareIds(known.id, copy.id) > 0
    return known !== null && known.index > 0 && (!copy?.isVoter || isReplaced) ? `${space}` : []
  })
}

type Summary = { -readonly [Name in 'first' | 'last' | 'bytes' | 'members' | 'snapshot']: StoreLog[Name] }

const noEntries: Summary = {
  first: 1,
  last: { epoch: 0, index: 0 },
  bytes: 0,
  members: undefined,
  snapshot: undefined,
}

class SqliteLog implements StoreLog {
  pointer: Pointer | undefined
  state: CopyState | undefined
  isFull = false
  readonly #file: File
  readonly #space: string
  /** Loaded on demand, and again after entries are removed. */
  #known: Summary | undefined
  /** Stands in for the summary between the discovery of damage and the end of the replica. */
  #lastKnown = noEntries
  /** For each follower, the leader reads what it has just written and the position before. */
  #recent: { readonly from: number; readonly entry: Entry; readonly before: Position | undefined } | undefined
  /** Last dropped entry whose row may still exist; 0 if all are deleted. */
  #dropped = 0
  #isSweeping = false

  constructor(file: File, space: string) {
    this.#file = file
    this.#space = space
  }

  get saved(): SavedStore {
    return { space: this.#space, pointer: this.pointer, state: this.state, dropped: this.#dropped }
  }

  load({ pointer, state, dropped }: SavedStore): void {
    this.pointer = pointer
    this.state = state
    this.isFull = false
    this.#known = this.#recent = undefined
    this.#sweepLater(dropped)
  }

  get first(): number {
    return this.#summary.first
  }

  get last(): Position {
    return this.#summary.last
  }

  get bytes(): number {
    return this.#summary.bytes
  }

  get members(): StoreLog['members'] {
    return this.#summary.members
  }

  get snapshot(): StoreLog['snapshot'] {
    return this.#summary.snapshot
  }

  setPointer(pointer: Pointer | undefined): void {
    this.#write(() => this.#save(pointer, this.state), 'synced')
    this.pointer = pointer
  }

  setState(state: CopyState): void {
    this.#write(() => this.#save(this.pointer, state), 'synced')
    this.state = state
  }

  epochAt(index: number): number | undefined {
    const { first, last } = this.#summary
    if (index < first || index > last.index) return undefined
    if (index === this.#recent?.before?.index) return this.#recent.before.epoch
    if (index === last.index) return last.epoch
    const read = (): number =>
      Number((this.#file.sql.epoch.get(this.#space, index) ?? missingEntry())['epoch'])
    return this.#file.read<number | undefined>(read, () => undefined)
  }

  kindAt(index: number): Entry['kind'] | undefined {
    const { first, last } = this.#summary
    return this.#file.read(() => {
      if (index < first || index > last.index) return undefined
      const kind = this.#file.sql.kind.get(this.#space, index)?.['kind']
      return entryKinds.find(one => one === kind) ?? missingEntry()
    })
  }

  read(from: number, to = Number.MAX_SAFE_INTEGER): Entry[] {
    if (from === this.#recent?.from) return [this.#recent.entry]
    const start = Math.max(from, this.first)
    return this.#file.read(() => {
      const entries: Entry[] = []
      let bytes = 0
      for (const row of this.#file.sql.read.iterate(this.#space, start, to)) {
        if (row['place'] !== start + entries.length) missingEntry()
        const entry = entryOf(row)
        entries.push(entry)
        if ((bytes += entry.bytes.length) >= entryBytesMax) break
      }
      return entries.length === 0 && start <= Math.min(to, this.last.index) ? missingEntry() : entries
    })
  }

  write(from: number, entries: readonly Entry[], isStart = false): void {
    const { sql } = this.#file
    const summary = this.#summary
    const begins = isStart || from <= this.#dropped
    const isAppended = !begins && from === summary.last.index + 1
    // A malformed entry must not reach the file.
    const marks = Object.assign({}, ...entries.map((entry, i) => markOf(entry, from + i)))
    let dropped = this.#dropped
    const insert = (): void => {
      if (!isAppended) sql.remove.run(this.#space, from, Number.MAX_SAFE_INTEGER)
      if (begins) dropped = this.#drop(from - 1)
      for (const [i, entry] of entries.entries()) sql.insert.run(...entryRow(this.#space, from + i, entry))
    }
    this.#write(insert, isAppended && entries.length === 1 ? 'one statement' : undefined)
    this.#sweepLater(dropped)
    const index = from + entries.length - 1
    const entry = entries.at(-1)!
    const bytes = entries.reduce((sum, { bytes }) => sum + bytes.length + rowBytes, summary.bytes)
    this.#known = isAppended
      ? { ...summary, ...marks, bytes, last: { epoch: entry.epoch, index } }
      : undefined
    this.#recent = { from: index, entry, before: isAppended ? summary.last : undefined }
  }

  dropUpTo(index: number): void {
    let dropped = Math.max(index, this.#dropped)
    this.#write(() => (dropped = this.#drop(dropped)))
    this.#sweepLater(dropped)
    this.#known = undefined
  }

  erase(): void {
    let dropped = Number.MAX_SAFE_INTEGER
    this.#write(() => {
      dropped = this.#drop(dropped)
      this.#save(this.pointer, undefined)
    })
    this.#sweepLater(dropped)
    this.#known = this.#recent = this.state = undefined
  }

  /** Deletes the first entries up to `index`, within a transaction. Returns `index` if more remain, and else 0. */
  #drop(index: number): number {
    const { sql } = this.#file
    let upTo = index
    let bytes = 0
    let count = 0
    for (const row of sql.sizes.iterate(this.#space, index))
      if ((bytes += Number(row['bytes'])) >= sweptBytesMax || ++count === entriesMax) {
        upTo = Number(row['place'])
        break
      }
    sql.remove.run(this.#space, 0, upTo)
    if (upTo < index) sql.drop.run(this.#space, index)
    else sql.swept.run(this.#space)
    return upTo < index ? index : 0
  }

  #sweepLater(dropped: number): void {
    this.#dropped = dropped
    if (dropped === 0 || this.#isSweeping) return
    this.#isSweeping = true
    setImmediate(() => {
      this.#isSweeping = false
      let left = this.#dropped
      // If the disk refuses, the next write continues.
      if (isWritten(() => this.#file.write(() => (left = this.#drop(left))))) this.#sweepLater(left)
    })
  }

  #write(...args: Parameters<File['write']>): void {
    this.isFull = true
    this.#file.write(...args)
    this.isFull = false
  }

  #save(pointer: Pointer | undefined, state: CopyState | undefined): void {
    this.#file.sql.save.run(...storeRow({ space: this.#space, pointer, state }))
  }

  get #summary(): Summary {
    this.#lastKnown =
      this.#known ??
      this.#file.read(
        () => this.#summarize(),
        () => this.#lastKnown,
      )
    return this.#lastKnown
  }

  #summarize(): Summary {
    const { sql } = this.#file
    const { first, last, bytes } = sql.bounds.get(this.#space, this.#dropped)!
    const [members, snapshot] = (['members', 'snapshot'] as const).map(kind => {
      const row = sql.mark.get(this.#space, kind, this.#dropped)
      return row && markOf(entryOf(row), Number(row['place']))
    })
    const epoch = Number(sql.epoch.get(this.#space, last ?? 0)?.['epoch'] ?? 0)
    this.#known = {
      first: Number(first ?? 1),
      last: { epoch, index: Number(last ?? 0) },
      bytes: Number(bytes),
      members: members?.members,
      snapshot: snapshot?.snapshot,
    }
    return this.#known
  }
}

function missingEntry(): never {
  throw new DatabaseDamage('an entry is missing')
}
