// Records on disk, one row each, in Node's built-in SQLite. docs/design/pgrid.md explains why LevelDB was rejected.
//
// After `write` returns, the data is in the operating system's hands and survives a SIGKILL. A power cut can
// lose the last seconds, which replicas still have, but does not damage the file. With `fsync`, `settled` also
// waits for the disk, with one flush for all earlier writes. Each record has a checksum, because other peers
// would penalise this peer for passing on a damaged one. A file that is not a valid database is moved aside and
// replaced by a new one.

import { type FileHandle, open } from 'node:fs/promises'
import { join } from 'node:path'
import type { DatabaseSync, SQLOutputValue } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import { unlessFault } from '../../base/fault.ts'
import { type DatabaseOptions, inOneStep, isEnvironmental, openDatabase } from '../../base/io/database.ts'
import type { Meter } from '../../base/meter.ts'
import { decodeRecord, encodeRecord, type SignedRecord } from '../records/record.ts'
import type { Listed, RecordStore } from '../records/row-store.ts'

export type RecordFileOptions = {
  readonly folder: string
  /**
   * Size limit of the database file; the write-ahead log takes up to 2 MB more. Twice the limit of the partition store
   * leaves room for half-empty pages beside large records.
   */
  readonly bytesMax: number
  /** With it, records also survive a power cut, at the cost of a disk flush before each answer. */
  readonly fsync: boolean
  /** Selects records that are flushed even without `fsync`. */
  readonly isLasting?: (record: SignedRecord) => boolean
  readonly meter: Meter
  readonly onBroken: DatabaseOptions['onBroken']
}

export type RecordFile = RecordStore & {
  /** Returns undefined if everything written is already durable. Rejects if the disk fails. */
  settled(): Promise<void> | undefined
  close(): Promise<void>
}

/** A new layout uses a new table name. */
const table = 'record1'

type SqlRow = { readonly [column: string]: SQLOutputValue }

/**
 * Throws `state/locked` if another process uses the folder, `config/unreadable` if the folder cannot be used.
 */
export async function openRecordFile(options: RecordFileOptions): Promise<RecordFile> {
  const { folder, bytesMax, onBroken } = options
  const path = join(folder, 'records.sqlite')
  const schema = `
    CREATE TABLE IF NOT EXISTS ${table} (
      row INTEGER PRIMARY KEY, record_key TEXT, publisher TEXT, sequence INTEGER, expires_at INTEGER,
      proof_height INTEGER, owner TEXT, checksum INTEGER, bytes BLOB
    ) STRICT`
  return createStore(
    options,
    await openDatabase({ path, bytesMax, schema, onBroken, mayLoseLatest: true }),
    `${path}-wal`,
  )
}

function createStore(options: RecordFileOptions, database: DatabaseSync, walPath: string): RecordFile {
  const { meter, fsync } = options
  const flusher = createFlusher(walPath)
  const all = database.prepare(`
    SELECT row, record_key, publisher, sequence, expires_at, proof_height, owner, length(bytes) AS size FROM ${table}`)
  const one = database.prepare(`SELECT checksum, bytes FROM ${table} WHERE row = ?`)
  const put = database.prepare(`REPLACE INTO ${table} VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`)
  const drop = database.prepare(`DELETE FROM ${table} WHERE row = ?`)
  /** Returns whether the action succeeded. Failures caused by the environment are counted. */
  const attempt = (what: string, action: () => void): boolean => {
    // Requests may end after an edge has stopped or failed to start.
    if (!database.isOpen) return false
    try {
      action()
      if (fsync) flusher.touch()
      return true
    } catch (error) {
      if (!isEnvironmental(error)) throw error
      meter.count(`records.disk.${what}-failed`)
      return false
    }
  }
  return {
    *load() {
      const known = new Map<string, string>() // one string per publisher instead of one per row
      const once = (text: string): string => known.getOrInsert(text, text)
      for (const row of all.iterate()) yield listedIn(row, once)
    },
    write({ row, record, attribution: { proofHeight, owner } }) {
      const { key, publisher, sequence, expiresAt } = record
      const bytes = encodeRecord(record)
      const checksum = crc32(bytes)
      if (database.isOpen && options.isLasting?.(record)) flusher.touch()
      return attempt('write', () =>
        put.run(row, key, publisher, sequence, expiresAt, proofHeight, owner, checksum, bytes),
      )
    },
    read(number) {
      const row = database.isOpen ? one.get(number) : undefined
      const record = row && decodeIntact(row)
      if (row && !record) meter.count('records.disk.damaged')
      return record
    },
    remove(rows) {
      if (rows.length === 0) return
      attempt('remove', () =>
        inOneStep(database, () => {
          for (const row of rows) drop.run(row)
        }),
      )
    },
    settled: flusher.settled,
    async close() {
      database.close()
      await flusher.close()
    },
  }
}

/** Flushes the write-ahead log to disk. One flush runs at a time; the next one serves all callers that wait. */
function createFlusher(path: string) {
  let isDirty = false
  let file: FileHandle | undefined
  let running: Promise<void> | undefined
  let queued: Promise<void> | undefined
  const flush = async (): Promise<void> => {
    file ??= await open(path, 'r')
    await file.datasync()
  }
  const flushNext = async (): Promise<void> => {
    await running?.catch(() => {})
    isDirty = false
    queued = undefined
    running = flush().finally(() => {
      running = undefined
    })
    return running
  }
  return {
    touch: (): void => void (isDirty = true),
    settled: (): Promise<void> | undefined => (isDirty ? (queued ??= flushNext()) : running),
    async close(): Promise<void> {
      await (queued ?? running)?.catch(() => {})
      await file?.close()
    },
  }
}

function listedIn(row: SqlRow, once: (text: string) => string): Listed {
  return {
    row: Number(row['row']),
    key: String(row['record_key']),
    publisher: once(String(row['publisher'])),
    sequence: Number(row['sequence']),
    expiresAt: Number(row['expires_at']),
    sizeBytes: Number(row['size']),
    attribution: { proofHeight: Number(row['proof_height']), owner: once(String(row['owner'])) },
  }
}

/** Returns undefined if the row is damaged. */
function decodeIntact({ checksum, bytes }: SqlRow): SignedRecord | undefined {
  if (!(bytes instanceof Uint8Array) || crc32(bytes) !== checksum) return undefined
  // A signed record cannot be converted, so one in another format is dropped.
  return unlessFault(() => decodeRecord(bytes))
}
