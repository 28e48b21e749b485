// SQLite files, in Node's built-in SQLite. Decision 0011 explains the choice.
//
// A committed transaction is on the disk, unless the file `mayLoseLatest`. A power cut never damages the file. A
// file that is not a valid database is moved aside and replaced by a new one.

import { rename, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Fault } from '../fault.ts'
import { makeFolder } from './file.ts'

export interface DatabaseOptions {
  readonly path: string
  /** This limits the file. The write-ahead log takes up to 2 MB more. */
  readonly bytesMax: number
  /** The statements create the missing tables. A new layout uses new table names. */
  readonly schema: string
  /** Other processes may open the file at the same time. */
  readonly isShared?: boolean
  /**
   * A commit does not wait for the disk: it survives a SIGKILL, but a power cut can undo the last seconds. This is for
   * data that nobody was promised, or that can be rebuilt.
   */
  readonly mayLoseLatest?: boolean
  /** It is called when a damaged file has been moved aside. */
  readonly onBroken: (event: { what: string; movedTo: string }) => void
}

const pageBytes = 4096
/** A process waits this long for the transaction of another one. */
const sharedWaitMs = 2000
/** 1 MB. A checkpoint blocks the event loop for about 1 ms and runs every few hundred writes. */
const checkpointPages = 256
export const pauseCheckMs = 1000
/** A pause ends after this many checks without a renewal, because its copier was killed. */
const pauseChecksMax = 15

/** Checkpoints wait while another process renews the time of this file (base/io/copy-database.ts). */
export const pauseFileOf = (path: string): string => `${path}-pause`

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
const environmental: ReadonlySet<number> = new Set(Object.values(codes))

/** Throws `state/locked` if another process uses the file, `config/unreadable` if the file cannot be used. */
export async function openDatabase(options: DatabaseOptions): Promise<DatabaseSync> {
  const { path, onBroken } = options
  try {
    await makeFolder(dirname(path))
    try {
      return openWhole(options)
    } catch (error) {
      if (codeOf(error) !== codes.corrupt && codeOf(error) !== codes.notDatabase) throw error
      const movedTo = `${path}.broken`
      await rename(path, movedTo)
      await rm(`${path}-wal`, { force: true })
      onBroken({ what: reason(error), movedTo })
      return openWhole(options)
    }
  } catch (cause) {
    if (codeOf(cause) === codes.busy) throw new Fault('state/locked', `${path} is in use`, { cause })
    throw new Fault('config/unreadable', `${path}: ${reason(cause)}`, { cause })
  }
}

function openWhole({ path, bytesMax, schema, isShared, mayLoseLatest }: DatabaseOptions): DatabaseSync {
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
    const check = database.prepare('PRAGMA quick_check(1)').get()
    if (check?.['quick_check'] !== 'ok') throw new Damage(String(check?.['quick_check']))
    if (path !== ':memory:') followPauses(database, path)
    return database
  } catch (error) {
    database.close()
    throw error
  }
}

function followPauses(database: DatabaseSync, path: string): void {
  let [renewedAt, checksLeft, wasPaused] = [0, 0, false]
  const check = async (): Promise<void> => {
    const at = (await stat(pauseFileOf(path)).catch(() => undefined))?.mtimeMs ?? 0
    if (!database.isOpen) return clearInterval(timer)
    checksLeft = at === renewedAt ? checksLeft - 1 : pauseChecksMax
    renewedAt = at
    const isPaused = at !== 0 && checksLeft > 0
    if (isPaused !== wasPaused) database.exec(`PRAGMA wal_autocheckpoint = ${isPaused ? 0 : checkpointPages}`)
    wasPaused = isPaused
  }
  // The next check repeats a statement that has failed.
  const timer = setInterval(() => check().catch(() => {}), pauseCheckMs).unref()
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

/** Damage found by SQLite's own check. */
class Damage extends Error {
  readonly errcode = codes.corrupt
}

/** The result code without its extension; 0 if the error is not from SQLite. */
function codeOf(error: unknown): number {
  return ((error as { errcode?: number } | undefined)?.errcode ?? 0) & 0xff
}

function reason(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}
