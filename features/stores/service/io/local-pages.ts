// The pages of local databases, in a file that several commands may use at once. Each has its own working copies.

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Fault } from '../../../../base/fault.ts'
import { fileNameOf } from '../../api/database-limits.ts'
import {
  type Head,
  headPrefix,
  keyAndValue,
  pageKey,
  parseHead,
  type RecordBatches,
} from '../sql/page-records.ts'
import type { PageStore } from '../sql/page-store.ts'
import { applyRecords, copyFailed } from './database-files.ts'

export class LocalPages implements PageStore {
  readonly #path: string
  /** Versions of the working copies. */
  readonly #copied = new Map<string, number>()
  #writtenVersion = 0
  #file: DatabaseSync | undefined
  #folder: string | undefined

  constructor(path: string) {
    this.#path = path
  }

  get folder(): string {
    try {
      return (this.#folder ??= mkdtempSync(join(tmpdir(), 'inxt-sql-')))
    } catch (cause) {
      throw copyFailed(cause)
    }
  }

  heads(): { key: string; value: Uint8Array }[] {
    const sql = 'SELECT * FROM pages WHERE key GLOB ? ORDER BY key'
    return this.#use(file => file.prepare(sql).all(`${headPrefix}*`)) as { key: string; value: Uint8Array }[]
  }

  headOf(database: string): Head {
    return parseHead(this.#read(headPrefix + database))
  }

  freeBytes(): number {
    return Number.POSITIVE_INFINITY
  }

  write(database: string, before: Head, batches: RecordBatches): Promise<void> {
    return this.#inTransaction('IMMEDIATE', async () => {
      if (this.headOf(database).version !== before.version)
        throw new Fault('state/locked', 'another program has changed the database meanwhile')
      for await (const records of batches)
        this.#use(file => {
          const put = file.prepare('REPLACE INTO pages VALUES (?, ?)')
          const remove = file.prepare('DELETE FROM pages WHERE key = ?')
          for (const { key, value } of records.map(keyAndValue)) value ? put.run(key, value) : remove.run(key)
        })
      this.#writtenVersion = this.headOf(database).version
    })
  }

  isCopied(database: string): boolean {
    return (this.#copied.get(database) ?? 0) === this.headOf(database).version
  }

  copy(database: string): Promise<void> {
    return this.#inTransaction('DEFERRED', async () => {
      const head = this.headOf(database)
      const path = join(this.folder, fileNameOf(database))
      await applyRecords(this.#recordsOf(database, head), () => path)
      this.#copied.set(database, head.version)
    })
  }

  markCopied(database: string): void {
    this.#copied.set(database, this.#writtenVersion)
  }

  discardCopies(): void {
    this.#copied.clear()
  }

  close(): void {
    this.#file?.close()
    try {
      if (this.#folder !== undefined) rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 })
    } catch {
      // Windows keeps the files of a process that is still ending. They are in the system's temporary folder.
    }
  }

  async *#recordsOf(database: string, head: Head): RecordBatches {
    for (let number = 1; number <= head.pageCount; number++)
      yield [{ kind: 'page', database, number, bytes: this.#read(pageKey(database, number)) }]
    yield [{ kind: 'head', database, head }]
  }

  #read(key: string): Uint8Array | undefined {
    const row = this.#use(file => file.prepare('SELECT value FROM pages WHERE key = ?').get(key))
    return row?.['value'] as Uint8Array | undefined
  }

  async #inTransaction(mode: 'IMMEDIATE' | 'DEFERRED', action: () => Promise<void>): Promise<void> {
    this.#use(file => file.exec(`BEGIN ${mode}`))
    try {
      await action()
      this.#use(file => file.exec('COMMIT'))
    } finally {
      this.#use(file => file.isTransaction && file.exec('ROLLBACK'))
    }
  }

  #use<Result>(action: (file: DatabaseSync) => Result): Result {
    try {
      return action((this.#file ??= openFile(this.#path)))
    } catch (cause) {
      throw new Fault('config/unreadable', `${this.#path}: ${(cause as Error).message}`, { cause })
    }
  }
}

function openFile(path: string): DatabaseSync {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  const file = new DatabaseSync(path, { timeout: 5000 })
  // Large pages waste little beside values of 4 kB.
  file.exec(`PRAGMA page_size = 65536; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
    CREATE TABLE IF NOT EXISTS pages (key TEXT PRIMARY KEY, value BLOB NOT NULL)`)
  return file
}
