// A database as a file that is made from the pages in the store. It is disposable: a transaction counts only when the
// store has the pages that it changed. These are the frames of the write-ahead log (sqlite.org/fileformat2.html, §4),
// which reach the file only afterwards. So a process that is killed leaves a file without its last transaction.

import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { devNull } from 'node:os'
import { DatabaseSync, type StatementSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import { pageBytes, sqliteLimits } from '../api/database-limits.ts'
import { authorize, isPlain } from './authorizer.ts'
import { mayLimitWrites, withoutWriteLimit } from './limited-writes.ts'
import { SqlError } from './sql-error.ts'
import { StatementReader } from './statement-reader.ts'

const logHeaderBytes = 32
const frameHeaderBytes = 24
const frameBytes = frameHeaderBytes + pageBytes
const framesAtOnce = 60
/** A script may change these for itself. They would outlast even its rollback, and apply to the queries of the site. */
const defaultSettings = `PRAGMA ignore_check_constraints = OFF; PRAGMA legacy_alter_table = OFF;
  PRAGMA recursive_triggers = OFF; PRAGMA reverse_unordered_selects = OFF; PRAGMA case_sensitive_like = OFF`

export class WorkingCopy {
  readonly path: string
  readonly sqlite: DatabaseSync
  /** Incremented whenever a statement is prepared that may change the schema or a setting. */
  generation = 0
  readonly #own = new Map<string, StatementSync>()
  readonly #log: number
  #author: 'edge' | 'query' | 'script' = 'edge'
  #pagesMax = 0
  /** Transactions in the write-ahead log whose pages are not all taken. */
  #commitCount = 0
  #nextFrameAt = logHeaderBytes

  constructor(path: string, isReadOnly = false) {
    // An immutable file needs no write-ahead log, and SQLite ignores one that could not be removed.
    const file = isReadOnly ? new URL(`${pathToFileURL(path)}?immutable=1`) : path
    const sqlite = new DatabaseSync(file, { readOnly: isReadOnly, enableDoubleQuotedStringLiterals: true })
    sqlite.exec(`PRAGMA locking_mode = EXCLUSIVE; PRAGMA page_size = ${pageBytes}; PRAGMA synchronous = OFF;
      ${isReadOnly ? 'PRAGMA temp_store = MEMORY' : 'PRAGMA journal_mode = WAL; PRAGMA temp_store = FILE'};
      PRAGMA wal_autocheckpoint = 0; PRAGMA cache_size = -4000; SELECT 1 FROM sqlite_schema`)
    sqlite.enableDefensive(true)
    Object.assign(sqlite.limits, sqliteLimits)
    sqlite.setAuthorizer((action, first, second, schema) => {
      if (this.#author === 'edge') return 0
      if (!isPlain(action)) this.generation++
      return authorize(this.#author === 'script', action, first, second, schema)
    })
    this.path = path
    this.sqlite = sqlite
    this.#log = openSync(isReadOnly ? devNull : `${path}-wal`, 'r')
  }

  get pageCount(): number {
    return this.own('PRAGMA page_count').get()!['page_count'] as number
  }

  /** Whether pages have changed since the last checkpoint. */
  get hasPages(): boolean {
    return fstatSync(this.#log).size > 0
  }

  /** Returns a statement of the edge. Run it outside of `asSite`. */
  own(sql: string): StatementSync {
    return this.#own.getOrInsertComputed(sql, () => this.sqlite.prepare(sql))
  }

  /** Applies the rules for sites to the statements that `action` prepares and runs. */
  asSite<Result>(author: 'query' | 'script', action: () => Result): Result {
    this.#author = author
    try {
      return action()
    } finally {
      this.#author = 'edge'
    }
  }

  /** Runs a script, each chunk of which must consist of whole statements. */
  runScript(script: string | Iterable<string>): void {
    try {
      for (const sql of typeof script === 'string' ? [script] : script) {
        // SQLite would take it for the end of the text.
        if (sql.includes('\0')) throw new SqlError('the SQL contains a zero byte')
        const reader = new StatementReader()
        for (const part of mayLimitWrites(sql) ? [...reader.push(sql), reader.rest] : [sql])
          this.asSite('script', () => this.sqlite.exec(withoutWriteLimit(this.sqlite, part)))
      }
    } finally {
      this.sqlite.exec(defaultSettings)
    }
  }

  /** If `action` throws, it has changed nothing. Until a checkpoint, each transaction after a write must write too. */
  inTransaction<Result>(addedPagesMax: number, action: () => Result): Result {
    const pagesMax = this.pageCount + addedPagesMax
    if (pagesMax !== this.#pagesMax) this.sqlite.exec(`PRAGMA max_page_count = ${pagesMax}`)
    this.#pagesMax = pagesMax
    const { generation } = this
    this.own('BEGIN').run()
    try {
      const result = action()
      this.own('COMMIT').run()
      if (this.hasPages) this.#commitCount++
      return result
    } catch (error) {
      if (this.sqlite.isTransaction) this.own('ROLLBACK').run()
      if (generation !== this.generation) this.generation++
      if (this.#commitCount === 0) this.checkpoint()
      throw error
    }
  }

  /** Works like `inTransaction`, but no deletion cascades, and foreign keys are checked at the end. */
  withoutForeignKeys<Result>(addedPagesMax: number, action: () => Result): Result {
    this.sqlite.exec('PRAGMA foreign_keys = OFF')
    try {
      return this.inTransaction(addedPagesMax, () => {
        const result = action()
        const broken = this.sqlite.prepare('PRAGMA foreign_key_check').get()
        if (broken === undefined) return result
        throw new SqlError(`FOREIGN KEY constraint failed: ${broken['table']} refers to ${broken['parent']}`)
      })
    } finally {
      this.sqlite.exec('PRAGMA foreign_keys = ON')
    }
  }

  /** Returns the records of the next pages that have changed since the last checkpoint. */
  takePages(): { pages: Buffer[]; hasMorePages: boolean } {
    const { size } = fstatSync(this.#log)
    const pages: Buffer[] = []
    if (size === 0) return { pages, hasMorePages: false }
    const length = Math.min(size - this.#nextFrameAt, framesAtOnce * frameBytes)
    if (length < frameBytes) throw new Error('the write-ahead log has no commit')
    const log = Buffer.allocUnsafe(length)
    if (readSync(this.#log, log, 0, length, this.#nextFrameAt) !== length)
      throw new Error('the write-ahead log cannot be read')
    this.#nextFrameAt += length
    for (let at = 0; at < length; at += frameBytes) {
      const page = at + frameHeaderBytes
      log.copy(log, page - 4, at, at + 4)
      pages.push(log.subarray(page - 4, page + pageBytes))
      // Only the frame of the commit has a size of the database.
      if (log.readUInt32BE(at + 4) !== 0 && --this.#commitCount === 0) return { pages, hasMorePages: false }
    }
    return { pages, hasMorePages: true }
  }

  close(): void {
    this.sqlite.close()
    closeSync(this.#log)
  }

  /** Empties the write-ahead log into the file. */
  checkpoint(): void {
    this.#nextFrameAt = logHeaderBytes
    try {
      if (this.hasPages) this.own('PRAGMA wal_checkpoint(TRUNCATE)').get()
    } catch (cause) {
      // An error of SQLite would be taken for that of a statement, after which the copy is used again.
      throw new Error(`the checkpoint failed: ${(cause as Error).message}`, { cause })
    }
    if (this.hasPages) throw new Error('the write-ahead log is still in use')
  }
}
