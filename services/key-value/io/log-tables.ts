// The tables of stores.sqlite, and the checks of their rows. SQLite itself notices no changed byte within a value.

import type { DatabaseSync, SQLOutputValue } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import { DatabaseDamage, type DatabaseOptions, isDamage, openDatabase } from '../../../base/io/database.ts'
import { inSlice } from '../../../base/io/yield.ts'
import { parseJson } from '../../../base/schema.ts'
import {
  type CopyState,
  type Entry,
  type Pointer,
  peerList,
  type StoreLog,
  snapshotEntry,
} from '../store-log.ts'

export type Row = Readonly<Record<string, SQLOutputValue>>
export type LogFileOptions = Omit<DatabaseOptions, 'schema'>

export interface SavedStore {
  readonly space: string
  readonly pointer: Pointer | undefined
  readonly state: CopyState | undefined
  /** Last dropped entry whose row may still exist; 0 if all are deleted. */
  readonly dropped: number
}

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

/** Faults: those of `openDatabase`. */
export function openLogTables(options: LogFileOptions): Promise<DatabaseSync> {
  return openDatabase({
    ...options,
    schema,
    mayLoseLatest: true,
    isVerifiedLater: true,
    prepare: addChecksums,
  })
}

/** Rows of release 0.4.0 have no checksum. Backups have them too, and are read without a conversion. */
function addChecksums(database: DatabaseSync): void {
  const columns = { store1: 'space, pointer, state', entry1: 'space, place, epoch, kind, bytes' }
  for (const [table, names] of Object.entries(columns)) {
    if (database.prepare(`PRAGMA table_info(${table})`).all().length === names.split(',').length)
      database.exec(`ALTER TABLE ${table} ADD COLUMN crc32 INTEGER`)
    database.prepare(`SELECT ${names}, crc32 FROM ${table}`)
  }
  database.prepare('SELECT space, up_to FROM dropped1')
}

export const insertEntry = 'INSERT INTO entry1 VALUES (?, ?, ?, ?, ?, ?)'
export const saveStore = 'INSERT OR REPLACE INTO store1 VALUES (?, ?, ?, ?)'

export function entryRow(space: string, place: number, { epoch, kind, bytes }: Entry) {
  const head = crc32(`${space} ${place} ${epoch} ${kind}`)
  return [space, place, epoch, kind, bytes, bytes.length === 0 ? head : crc32(bytes, head)] as const
}

export function storeRow({ space, pointer, state }: Omit<SavedStore, 'dropped'>) {
  const texts = [space, JSON.stringify(pointer ?? null), JSON.stringify(state ?? null)]
  return [...texts, crc32(texts.join())]
}

/** Throws `DatabaseDamage`. */
export function entryOf({ space, place, epoch, kind, bytes, crc32: sum }: Row): Entry {
  const entry = { epoch, kind, bytes } as Entry
  if (
    !(bytes instanceof Uint8Array) ||
    (sum !== null && sum !== entryRow(`${space}`, Number(place), entry)[5])
  )
    throw new DatabaseDamage('the checksum of an entry is wrong')
  try {
    if (sum === null) markOf(entry, 0)
  } catch (cause) {
    throw new DatabaseDamage('an entry is malformed', { cause })
  }
  return entry
}

/** Fault bytes/malformed. */
export function markOf(
  { kind, bytes }: Entry,
  index: number,
): Partial<Pick<StoreLog, 'members' | 'snapshot'>> | undefined {
  if (kind !== 'members' && kind !== 'snapshot') return undefined
  const where = [Buffer.from(bytes).toString(), 'bytes/malformed', 'an entry of a store'] as const
  if (kind === 'members') return { members: { index, list: parseJson(peerList, ...where) } }
  return { snapshot: { index, ...parseJson(snapshotEntry, ...where) } }
}

/** Returns the stores whose rows are intact, and whether these are all. */
export function readStores(database: DatabaseSync): { stores: SavedStore[]; isWhole: boolean } {
  const found = { stores: [] as SavedStore[], isWhole: true }
  const drops = unlessDamaged(() => database.prepare('SELECT * FROM dropped1').all())
  const read = ({ space, pointer, state, crc32: sum }: Row): void => {
    if (sum !== null && sum !== crc32([space, pointer, state].join())) throw new DatabaseDamage()
    found.stores.push({
      space: `${space}`,
      pointer: JSON.parse(`${pointer}`) ?? undefined,
      state: JSON.parse(`${state}`) ?? undefined,
      dropped: Number(drops?.find(row => row['space'] === space)?.['up_to'] ?? 0),
    })
  }
  const lose = (): void => void (found.isWhole = false)
  unlessDamaged(() => {
    for (const row of database.prepare('SELECT * FROM store1').iterate()) unlessDamaged(() => read(row), lose)
  }, lose)
  return found
}

function unlessDamaged<T>(action: () => T, onDamage = (): void => {}): T | undefined {
  try {
    return action()
  } catch (error) {
    if (!isDamage(error) && !(error instanceof SyntaxError)) throw error
    return void onDamage()
  }
}

const stepBytes = 256 * 1024

/** Reads all rows in short steps, between which the file may change. Throws an error for which `isDamage` holds. */
export async function verifyLogTables(database: DatabaseSync, pause: () => unknown = inSlice): Promise<void> {
  if (!readStores(database).isWhole) throw new DatabaseDamage('the list of stores is unreadable')
  const rows = database.prepare('SELECT rowid, * FROM entry1 WHERE rowid > ? AND rowid <= ? LIMIT 100')
  const indexed = database.prepare('SELECT rowid FROM entry1 WHERE space = ? AND place = ?')
  const end = Number(database.prepare('SELECT max(rowid) AS id FROM entry1').get()!['id'])
  let after = 0
  for (let before = -1; after > before && database.isOpen; await pause()) {
    before = after
    let bytes = 0
    for (const row of rows.iterate(after, end)) {
      bytes += entryOf(row).bytes.length
      after = Number(row['rowid'])
      if (indexed.get(row['space']!, row['place']!)?.['rowid'] !== after)
        throw new DatabaseDamage('the index lacks an entry')
      if (bytes >= stepBytes) break
    }
  }
}
