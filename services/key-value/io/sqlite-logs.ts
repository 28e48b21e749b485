// The logs of all stores of an edge, in one SQLite file.
//
// Deleting a large log takes seconds. So its entries are first marked as dropped, and then deleted in small steps.

import { existsSync } from 'node:fs'
import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { Fault } from '../../../base/fault.ts'
import { type DatabaseOptions, inOneStep, isEnvironmental, openDatabase } from '../../../base/io/database.ts'
import { parseJson } from '../../../base/schema.ts'
import type { Position } from '../../lease.ts'
import { isWritten } from '../leader/replica.ts'
import {
  type CopyState,
  compareIds,
  type Entry,
  entryBytesMax,
  type Pointer,
  peerList,
  type StoreLog,
  type StoreLogs,
  snapshotEntry,
} from '../leader/store-log.ts'
import { GroupFlush } from './group-flush.ts'

/** A new layout uses new table names. */
const schema = `
  CREATE TABLE IF NOT EXISTS store1 (space TEXT PRIMARY KEY, pointer TEXT, state TEXT) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS entry1 (
    space TEXT NOT NULL, place INTEGER NOT NULL, epoch INTEGER NOT NULL, kind TEXT NOT NULL, bytes BLOB NOT NULL
  );
  CREATE TABLE IF NOT EXISTS dropped1 (space TEXT PRIMARY KEY, up_to INTEGER NOT NULL) WITHOUT ROWID;
  CREATE UNIQUE INDEX IF NOT EXISTS entry1_place ON entry1 (space, place);
  CREATE INDEX IF NOT EXISTS entry1_marks ON entry1 (space, kind, place) WHERE kind IN ('members', 'snapshot');
`
/** A row and its index take about this much in addition to the bytes of an entry. */
const rowBytes = 128
const entriesMax = 1000
const sweptBytesMax = 1024 * 1024

const statements = {
  stores: 'SELECT * FROM store1',
  save: 'INSERT OR REPLACE INTO store1 VALUES (?, ?, ?)',
  insert: 'INSERT INTO entry1 VALUES (?, ?, ?, ?, ?)',
  remove: 'DELETE FROM entry1 WHERE space = ? AND place BETWEEN ? AND ?',
  read: `SELECT epoch, kind, bytes FROM entry1 WHERE space = ? AND place BETWEEN ? AND ?
         ORDER BY place LIMIT ${entriesMax}`,
  sizes: `SELECT place, length(bytes) AS bytes FROM entry1 WHERE space = ? AND place <= ?
          ORDER BY place LIMIT ${entriesMax}`,
  dropped: 'SELECT up_to FROM dropped1 WHERE space = ?',
  drop: 'INSERT OR REPLACE INTO dropped1 VALUES (?, ?)',
  swept: 'DELETE FROM dropped1 WHERE space = ?',
  kind: 'SELECT kind FROM entry1 WHERE space = ? AND place = ?',
  epoch: 'SELECT epoch FROM entry1 WHERE space = ? AND place = ?',
  bounds: `SELECT min(place) AS first, max(place) AS last, total(length(bytes) + ${rowBytes}) AS bytes
           FROM entry1 WHERE space = ? AND place > ?`,
  mark: `SELECT place, bytes FROM entry1 WHERE space = ? AND kind IN ('members', 'snapshot') AND kind = ?
         AND place > ? ORDER BY place DESC LIMIT 1`,
}

interface File {
  readonly sql: Readonly<Record<keyof typeof statements, StatementSync>>
  /** Fault store/full. */
  write(action: () => void, how?: 'synced' | 'one statement'): void
}

export interface SqliteLogs extends StoreLogs {
  close(): Promise<void>
}

/** `hasSpace` lets a simulation fill the disk. Faults: config/unreadable, state/locked. */
export async function openSqliteLogs(
  options: Omit<DatabaseOptions, 'schema'>,
  hasSpace = (): boolean => true,
): Promise<SqliteLogs> {
  const isNew = !existsSync(options.path)
  const database = await openDatabase({ ...options, schema, mayLoseLatest: true })
  const file = fileOf(database, hasSpace)
  const disk = new GroupFlush(database, options.path)
  const logs = new Map<string, SqliteLog>()
  for (const { space, pointer, state } of file.sql.stores.all()) {
    const [savedPointer, savedState] = [pointer, state].map(json => JSON.parse(`${json}`) ?? undefined)
    const dropped = Number(file.sql.dropped.get(`${space}`)?.['up_to'] ?? 0)
    logs.set(`${space}`, new SqliteLog(file, `${space}`, savedPointer, savedState, dropped))
  }
  return {
    spaces: () => [...logs].flatMap(([space, { pointer, state }]) => (pointer || state ? [space] : [])),
    of(space) {
      const log = logs.get(space) ?? new SqliteLog(file, space)
      logs.set(space, log)
      return log
    },
    isNew,
    flush: () => disk.flush(),
    close: () => disk.close(),
  }
}

/** Returns the stores that this file points to, and of which it has no whole copy. */
export function storesElsewhere(database: DatabaseSync): string[] {
  const rows = database.prepare(statements.stores).all()
  return rows.flatMap(({ space, pointer, state }) => {
    const [known, copy]: [Pointer | null, CopyState | null] = [
      JSON.parse(`${pointer}`),
      JSON.parse(`${state}`),
    ]
    const isReplaced = known !== null && copy !== null && compareIds(known.id, copy.id) > 0
    return known !== null && known.index > 0 && (!copy?.isVoter || isReplaced) ? `${space}` : []
  })
}

function fileOf(database: DatabaseSync, hasSpace: () => boolean): File {
  const sql = Object.fromEntries(
    Object.entries(statements).map(([name, text]) => [name, database.prepare(text)]),
  )
  return {
    sql: sql as File['sql'],
    write(action, how) {
      const isSynced = how === 'synced'
      if (!database.isOpen || !hasSpace())
        throw new Fault('store/full', 'the logs of stores cannot be written')
      try {
        if (isSynced) database.exec('PRAGMA synchronous = FULL')
        if (how === 'one statement') action()
        else inOneStep(database, action)
      } catch (cause) {
        if (!isEnvironmental(cause)) throw cause
        throw new Fault('store/full', `the logs of stores cannot be written: ${(cause as Error).message}`, {
          cause,
        })
      } finally {
        if (isSynced) database.exec('PRAGMA synchronous = NORMAL')
      }
    },
  }
}

type Summary = { -readonly [Name in 'first' | 'last' | 'bytes' | 'members' | 'snapshot']: StoreLog[Name] }

class SqliteLog implements StoreLog {
  pointer: Pointer | undefined
  state: CopyState | undefined
  isFull = false
  readonly #file: File
  readonly #space: string
  /** It is read when it is first needed, and again after entries were removed. */
  #known: Summary | undefined
  /** For each follower, the leader reads what it has just written and the position before. */
  #recent: { readonly from: number; readonly entry: Entry; readonly before: Position | undefined } | undefined
  /** Last dropped entry whose row may still exist; 0 if all are deleted. */
  #dropped = 0
  #isSweeping = false

  constructor(file: File, space: string, pointer?: Pointer, state?: CopyState, dropped = 0) {
    this.#file = file
    this.#space = space
    this.pointer = pointer
    this.state = state
    if (dropped > 0) this.#sweepLater(dropped)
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
    return index === last.index ? last.epoch : Number(this.#file.sql.epoch.get(this.#space, index)!['epoch'])
  }

  kindAt(index: number): Entry['kind'] | undefined {
    if (index <= this.#dropped) return undefined
    return this.#file.sql.kind.get(this.#space, index)?.['kind'] as Entry['kind'] | undefined
  }

  read(from: number, to = Number.MAX_SAFE_INTEGER): Entry[] {
    if (from === this.#recent?.from) return [this.#recent.entry]
    const entries: Entry[] = []
    let bytes = 0
    for (const row of this.#file.sql.read.iterate(this.#space, Math.max(from, this.#dropped + 1), to)) {
      const entry = row as unknown as Entry
      entries.push(entry)
      if ((bytes += entry.bytes.length) >= entryBytesMax) break
    }
    return entries
  }

  write(from: number, entries: readonly Entry[], isStart = false): void {
    const { sql } = this.#file
    const summary = this.#summary
    const begins = isStart || from <= this.#dropped
    const isAppended = !begins && from === summary.last.index + 1
    // A malformed entry must not reach the file.
    const marks = Object.assign({}, ...entries.map(({ kind, bytes }, i) => markOf(kind, from + i, bytes)))
    let dropped = this.#dropped
    const insert = (): void => {
      if (!isAppended) sql.remove.run(this.#space, from, Number.MAX_SAFE_INTEGER)
      if (begins) dropped = this.#drop(from - 1)
      for (const [i, { epoch, kind, bytes }] of entries.entries())
        sql.insert.run(this.#space, from + i, epoch, kind, bytes)
    }
    this.#write(insert, isAppended && entries.length === 1 ? 'one statement' : undefined)
    this.#sweepLater(dropped)
    const [index, entry] = [from + entries.length - 1, entries.at(-1)!]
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
    let [upTo, bytes, count] = [index, 0, 0]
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
    this.#file.sql.save.run(this.#space, JSON.stringify(pointer ?? null), JSON.stringify(state ?? null))
  }

  get #summary(): Summary {
    if (this.#known !== undefined) return this.#known
    const { sql } = this.#file
    const { first, last, bytes } = sql.bounds.get(this.#space, this.#dropped)!
    const [members, snapshot] = (['members', 'snapshot'] as const).map(kind => {
      const row = sql.mark.get(this.#space, kind, this.#dropped)
      return row && markOf(kind, Number(row['place']), row['bytes'] as Uint8Array)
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

/** Fault bytes/malformed. */
function markOf(kind: Entry['kind'], index: number, bytes: Uint8Array): Partial<Summary> | undefined {
  if (kind !== 'members' && kind !== 'snapshot') return undefined
  const where = [Buffer.from(bytes).toString(), 'bytes/malformed', 'an entry of a store'] as const
  if (kind === 'members') return { members: { index, list: parseJson(peerList, ...where) } }
  return { snapshot: { index, ...parseJson(snapshotEntry, ...where) } }
}
