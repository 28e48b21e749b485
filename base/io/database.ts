// SQLite files, in Node's built-in SQLite. docs/design/pgrid.md explains the choice.
//
// A committed transaction is on the disk, unless the file `mayLoseLatest`. A power cut never damages the file.
// A damaged file is set aside (damaged-files.ts), and replaced by a new one.

import { statSync } from 'node:fs'
import { open, rename, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Fault, isFault } from '../fault.ts'
import { type DamagedFiles, keepAside, repairHint } from './damaged-files.ts'
import { makeFolder, syncFolder, unlessMissing } from './file.ts'
import { startInterval } from './interval.ts'

export interface DatabaseOptions {
  readonly path: string
  /** Maximum file size. The write-ahead log takes up to 2 MB more. */
  readonly bytesMax: number
  /** SQL that creates missing tables. A new layout uses new table names. */
  readonly schema: string
  /** Other processes may open the file at the same time. */
  readonly isShared?: boolean
  /**
   * Commit without waiting for the disk. Commits survive SIGKILL, but a power cut can undo the last seconds. Only for
   * data that needs no durability or can be rebuilt.
   */
  readonly mayLoseLatest?: boolean
  /** Policy of the data folder. Without it and `onBroken`, damage is Fault state/broken, and the file stays. */
  readonly damage?: DamagedFiles | undefined
  /** Declares the file rebuildable, and is called when it has been set aside. */
  readonly onBroken?: ((event: { what: string; movedTo: string }) => void) | undefined
  /** The caller verifies the rows and salvages them, so opening reads only the schema. */
  readonly isVerifiedLater?: boolean
  /** Migrates the tables and names all columns. An SQL error then means that the stored schema is damaged. */
  readonly prepare?: (database: DatabaseSync) => void
}

const pageBytes = 4096
/** How long to wait for another process's transaction. */
const sharedWaitMs = 2000
/** 1 MB. A checkpoint blocks the event loop for about 1 ms and runs every few hundred writes. */
const checkpointPages = 256
export const pauseCheckMs = 1000
/** Checks without a renewal after which a pause expires, because its copier must have been killed. */
const pauseChecksMax = 15

/** Returns the file that pauses checkpoints while another process keeps touching it (base/io/copy-database.ts). */
export const pauseFileOf = (path: string): string => `${path}-pause`

/** Returns the marker file that a backup creates if its copy fails the check. The edge then salvages the database. */
export const suspicionFileOf = (path: string): string => `${path}-suspect`

/**
 * SQLite result codes (sqlite.org/rescode.html, without extensions) that are caused by the environment and not
 * by a bug.
 */
const codes = {
  busy: 5,
  readonly: 8,
  ioError: 10,
  corrupt: 11,
  full: 13,
  cantOpen: 14,
  notDatabase: 26,
} as const
const sqlError = 1
/** SQLITE_IOERR_READ and SQLITE_IOERR_CORRUPTFS, which a bad sector causes. */
const unreadableCodes = [266, 8458]
const environmental: ReadonlySet<number> = new Set(Object.values(codes))

/** Throws `state/locked` if another process uses the file, `config/unreadable` if the file cannot be used. */
export async function openDatabase(options: DatabaseOptions): Promise<DatabaseSync> {
  const { path, damage, onBroken } = options
  const attempt = async (): Promise<DatabaseSync> => {
    if (damage !== undefined && damage.classOf(path) !== 'rebuildable') {
      if (!(await requireHeaders(path))) await create(options)
    }
    return openWhole(options)
  }
  try {
    await makeFolder(dirname(path))
    try {
      return await attempt()
    } catch (error) {
      if (!isDamage(error)) throw error
      if (damage !== undefined) await damage.setAside(path, error.message)
      else if (onBroken !== undefined) onBroken({ what: error.message, movedTo: keepAside(path, false) })
      else throw new Fault('state/broken', `${path} is damaged: ${error.message}`, { hint: repairHint })
      return await attempt()
    }
  } catch (cause) {
    if (isFault(cause)) throw cause
    if (codeOf(cause) === codes.busy) throw new Fault('state/locked', `${path} is in use`, { cause })
    throw new Fault('config/unreadable', `${path}: ${reason(cause)}`, { cause })
  }
}

/**
 * SQLite takes an empty file for a new database, and ignores a log with a wrong header. Neither results from a power
 * cut: `create` renames a whole file, and SQLite flushes that header before the first frame. Returns false for a
 * missing file. Throws `DatabaseDamage`.
 */
export async function requireHeaders(path: string): Promise<boolean> {
  const size = (await stat(path).catch(unlessMissing))?.size
  if (size === undefined) return false
  if (size < pageBytes) throw new DatabaseDamage(size === 0 ? 'it is empty' : 'it is truncated')
  await using log = await open(`${path}-wal`).catch(unlessMissing)
  const start = await log?.read(Buffer.alloc(pageBytes), 0, pageBytes, 0)
  if (start?.bytesRead === pageBytes && !isLogHeader(start.buffer))
    throw new DatabaseDamage('its write-ahead log has no valid header')
  return true
}

/** See sqlite.org/fileformat.html#checksum_algorithm. */
function isLogHeader(header: Buffer): boolean {
  const magic = header.readUInt32BE(0)
  const word = (at: number): number => (magic & 1 ? header.readUInt32BE(at) : header.readUInt32LE(at))
  let [a, b] = [0, 0]
  for (let at = 0; at < 24; at += 8) {
    a = (a + word(at) + b) >>> 0
    b = (b + word(at + 4) + a) >>> 0
  }
  return (magic | 1) === 0x377f0683 && a === header.readUInt32BE(24) && b === header.readUInt32BE(28)
}

async function create(options: DatabaseOptions): Promise<void> {
  const draft = await clearDraft(options.path)
  openWhole({ ...options, path: draft }).close()
  await placeDraft(options.path)
}

/** Returns the path at which a replacement of a database is built. */
export async function clearDraft(path: string): Promise<string> {
  for (const end of ['', '-wal']) await rm(`${path}.half${end}`, { force: true })
  return `${path}.half`
}

/** The draft must be closed. */
export async function placeDraft(path: string): Promise<void> {
  await rm(`${path}-wal`, { force: true })
  await rename(`${path}.half`, path)
  await syncFolder(dirname(path))
}

/** Reads the whole file. Throws an error for which `isDamage` holds. */
export function checkStructure(database: DatabaseSync): void {
  const result = database.prepare('PRAGMA quick_check(1)').get()?.['quick_check']
  if (result !== 'ok') throw new DatabaseDamage(`${result}`.split('\n').at(-1))
}

function openWhole(options: DatabaseOptions): DatabaseSync {
  const { path, bytesMax, schema, isShared, mayLoseLatest, isVerifiedLater } = options
  const database = new DatabaseSync(path, { timeout: isShared ? sharedWaitMs : 0 })
  try {
    // An exclusive lock needs no shared-memory file, and a second process fails immediately.
    database.exec(`
      PRAGMA page_size = ${pageBytes};
      PRAGMA locking_mode = ${isShared ? 'NORMAL' : 'EXCLUSIVE'};
      PRAGMA journal_mode = WAL;
      PRAGMA synchronous = ${mayLoseLatest ? 'NORMAL' : 'FULL'};
      PRAGMA wal_autocheckpoint = ${checkpointPages};
      PRAGMA max_page_count = ${Math.ceil(bytesMax / pageBytes)};
      PRAGMA journal_size_limit = ${2 * checkpointPages * pageBytes};
      ${schema}`)
    options.prepare?.(database)
    if (!isVerifiedLater) checkStructure(database)
    if (path !== ':memory:') followPauses(database, path)
    return database
  } catch (error) {
    database.close()
    throw codeOf(error) === sqlError ? new DatabaseDamage(reason(error)) : error
  }
}

function followPauses(database: DatabaseSync, path: string): void {
  let renewedAt = 0
  let checksLeft = 0
  let wasPaused = false
  const check = async (): Promise<void> => {
    if (!database.isOpen) return stop()
    // The thread pool would cost two more wake-ups.
    const at = statSync(pauseFileOf(path), { throwIfNoEntry: false })?.mtimeMs ?? 0
    checksLeft = at === renewedAt ? checksLeft - 1 : pauseChecksMax
    renewedAt = at
    const isPaused = at !== 0 && checksLeft > 0
    if (isPaused !== wasPaused) database.exec(`PRAGMA wal_autocheckpoint = ${isPaused ? 0 : checkpointPages}`)
    wasPaused = isPaused
  }
  // The next check repeats a statement that has failed.
  const stop = startInterval(pauseCheckMs, check, () => {})
}

/** Runs `action` as one transaction. */
export function inOneStep(database: DatabaseSync, action: () => void): void {
  database.exec('BEGIN')
  try {
    action()
    database.exec('COMMIT')
  } catch (error) {
    if (database.isTransaction) database.exec('ROLLBACK')
    throw error
  }
}

/** Whether the disk, its limit or another process caused the error, and not a bug. */
export function isEnvironmental(error: unknown): boolean {
  return environmental.has(codeOf(error))
}

/** Whether the file has reached its size limit, or the disk is full. */
export function isFull(error: unknown): boolean {
  return codeOf(error) === codes.full
}

export function isDamage(error: unknown): error is Error {
  const { code, errcode = 0 } = Object(error) as { code?: string; errcode?: number }
  // Node refuses an integer above 2^53, which no table of ours is given.
  if (code === 'ERR_OUT_OF_RANGE' || unreadableCodes.includes(errcode)) return true
  return codeOf(error) === codes.corrupt || codeOf(error) === codes.notDatabase
}

/** Damage found by a check. */
export class DatabaseDamage extends Error {
  readonly errcode = codes.corrupt
}

/** The result code without its extension; 0 if the error is not from SQLite. */
function codeOf(error: unknown): number {
  return ((error as { errcode?: number } | undefined)?.errcode ?? 0) & 0xff
}

function reason(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}
