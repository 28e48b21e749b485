// Flushes the commits of an SQLite file in the thread pool, so that the event loop does not wait for the disk.
//
// With `synchronous = NORMAL`, a commit is only written to the write-ahead log. Flushing that log is all that `FULL`
// adds (sqlite.org/pragma.html#pragma_synchronous). Callers that arrive during a flush share the next one.

import { type FileHandle, open } from 'node:fs/promises'
import type { DatabaseSync } from 'node:sqlite'
import { Fault } from '../../../base/fault.ts'

export class GroupFlush {
  readonly #database: DatabaseSync
  readonly #path: string
  #file: FileHandle | undefined
  #last: Promise<unknown> = Promise.resolve()
  #next: Promise<void> | undefined
  #hasFailed = false

  constructor(database: DatabaseSync, path: string) {
    this.#database = database
    this.#path = path
  }

  /** Resolves when all earlier commits are on the disk. Calls end in their order. Fault net/unreachable. */
  flush(): Promise<void> {
    if (this.#path === ':memory:') return Promise.resolve()
    if (this.#next === undefined) {
      this.#next = this.#last.then(() => this.#run())
      this.#last = this.#next.catch(() => {})
    }
    return this.#next
  }

  /** Closes the database too, after the flushes that have begun. */
  async close(): Promise<void> {
    for (let last: unknown; last !== this.#last;) await (last = this.#last)
    this.#database.close()
    await this.#file?.close()
  }

  async #run(): Promise<void> {
    this.#next = undefined
    try {
      // Linux reports a failed write only once, so a checkpoint must write those pages again.
      if (this.#hasFailed) this.#database.exec('PRAGMA wal_checkpoint(TRUNCATE)')
      this.#file ??= await open(`${this.#path}-wal`, 'r+')
      await this.#file.datasync()
      this.#hasFailed = false
    } catch (cause) {
      this.#hasFailed = true
      throw new Fault('net/unreachable', `writing to disk failed: ${(cause as Error).message}`, { cause })
    }
  }
}
