// Writes to an SQLite file that arrive together are committed together: a commit takes longer than most writes.

import type { DatabaseSync, StatementSync } from 'node:sqlite'

export class GroupCommit {
  readonly #database: DatabaseSync
  readonly #begin: StatementSync
  readonly #commit: StatementSync
  #committed: PromiseWithResolvers<void> | undefined

  constructor(database: DatabaseSync) {
    this.#database = database
    this.#begin = database.prepare('BEGIN')
    this.#commit = database.prepare('COMMIT')
  }

  /**
   * Runs `write` at once. What it returns can be read at once too, and `committed` resolves when it is in the file.
   * Throws the errors of `write`; those of the commit reject `committed`.
   */
  run<Result>(write: () => Result): { readonly result: Result; readonly committed: Promise<void> } {
    if (this.#committed === undefined) {
      this.#begin.run()
      this.#committed = Promise.withResolvers()
      // The callers that wait for it handle the error.
      this.#committed.promise.catch(() => {})
      setImmediate(() => this.commit())
    }
    const { promise } = this.#committed
    try {
      return { result: write(), committed: promise }
    } catch (error) {
      // Some errors end the transaction, such as that of a full file.
      if (!this.#database.isTransaction) this.#end(error)
      throw error
    }
  }

  commit(): void {
    if (this.#committed === undefined) return
    try {
      this.#commit.run()
      this.#end()
    } catch (error) {
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK')
      this.#end(error)
    }
  }

  #end(error?: unknown): void {
    const committed = this.#committed
    this.#committed = undefined
    if (error === undefined) committed?.resolve()
    else committed?.reject(error)
  }
}
