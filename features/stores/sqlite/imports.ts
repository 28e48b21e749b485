// An import. Its script arrives in parts, waits in a file, and runs as one transaction once it is known to be whole.

import { closeSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs'
import { exportGrowthMax } from '../api/database-limits.ts'
import { exportEnd, exportStart } from './exports.ts'
import { errorText, SqlError } from './sql-error.ts'
import { fromFirstStatement, leadingWords, turnsOffForeignKeys } from './sql-text.ts'
import { StatementReader } from './statement-reader.ts'
import type { WorkingCopy } from './working-copy.ts'

/** First statement in the exports of INXT and of Wrangler. */
const exportHeader = /^\s*PRAGMA defer_foreign_keys=TRUE;/

export class Import {
  readonly id: string
  partCount = 0
  readonly #path: string
  readonly #file: number
  readonly #bytesMax: number
  readonly #reader = new StatementReader()
  /** Byte lengths of the groups of whole statements in the file. */
  readonly #lengths: number[] = []
  #bytes = 0
  #statementCount = 0
  #isExport = false
  #turnsOffForeignKeys = false
  #lacksCommit = false
  #lacksEnd = false
  #hasEnd = false

  constructor(id: string, path: string, bytesMax: number) {
    this.id = id
    this.#path = path
    this.#bytesMax = bytesMax
    this.#file = openSync(path, 'w+')
  }

  add(part: string): void {
    this.#keep(this.#reader.push(part))
    this.partCount++
  }

  /** Returns the number of changed rows. */
  run(copy: WorkingCopy, room: number): number {
    this.#finish()
    const addedPagesMax = this.#isExport && copy.pageCount === 1 ? Math.floor(room * exportGrowthMax) : room
    const total = (): number => copy.own('SELECT total_changes() AS total').get()!['total'] as number
    const load = (): number => {
      const before = total()
      copy.runScript(this.#texts())
      // The dump of a database without tables would otherwise write no page.
      if (this.#hasEnd && copy.pageCount === 1) copy.sqlite.exec('PRAGMA user_version = 0')
      return total() - before
    }
    const checkedAtOnce = (): number => copy.inTransaction(addedPagesMax, load)
    const checkedAtEnd = (): number => copy.withoutForeignKeys(addedPagesMax, load)
    if (this.#turnsOffForeignKeys) return checkedAtEnd()
    // Exports have rows before the tables, indexes and rows that they refer to. While it checks foreign keys, SQLite
    // reads all of those rows again for each row that they may refer to.
    const [first, second] = this.#isExport ? [checkedAtEnd, checkedAtOnce] : [checkedAtOnce, checkedAtEnd]
    try {
      return first()
    } catch (error) {
      if (!isAboutParents(error)) throw error
      try {
        return second()
      } catch (next) {
        // Only the check at the end names the tables.
        throw this.#isExport && isAboutParents(next) ? error : next
      }
    }
  }

  close(): void {
    closeSync(this.#file)
    rmSync(this.#path, { force: true })
  }

  #finish(): void {
    const { rest } = this.#reader
    this.#reader.rest = ''
    this.#keep([rest])
    if (this.#lacksCommit) throw incomplete('it has BEGIN without COMMIT')
    if (this.#lacksEnd) throw incomplete(`it lacks the last line, "${exportEnd}"`)
    if (this.#isExport && /^\r?\nINSERT/.test(rest)) throw incomplete('its last statement has no semicolon')
  }

  #keep(statements: readonly string[]): void {
    if (statements.length === 0) return
    for (const statement of statements) this.#inspect(statement)
    const bytes = Buffer.from(statements.join(''))
    if ((this.#bytes += bytes.length) > this.#bytesMax)
      throw new SqlError(`the SQL has more than ${this.#bytesMax} bytes`)
    try {
      writeFileSync(this.#file, bytes)
    } catch (error) {
      throw new SqlError(`the edge cannot write the SQL to its disk: ${Object(error).code}`)
    }
    this.#lengths.push(bytes.length)
  }

  #inspect(text: string): void {
    if (this.#statementCount++ === 0) this.#isExport = exportHeader.test(text)
    const statement = fromFirstStatement(text)
    const comments = text.slice(0, text.length - statement.length)
    if (comments.includes(exportStart)) this.#lacksEnd = true
    if (comments.includes(`\n${exportEnd}`)) this.#lacksEnd = false
    const word = leadingWords(statement, 1)
    this.#hasEnd ||= word === 'COMMIT' || comments.includes(`\n${exportEnd}`)
    if (word === 'BEGIN') this.#lacksCommit = true
    else if (word === 'COMMIT' || word === 'END') this.#lacksCommit = false
    else if (word === 'PRAGMA' && turnsOffForeignKeys(statement)) this.#turnsOffForeignKeys = true
  }

  *#texts(): Generator<string> {
    let at = 0
    for (const length of this.#lengths) {
      const bytes = Buffer.allocUnsafe(length)
      if (readSync(this.#file, bytes, 0, length, at) !== length) throw new Error('the script cannot be read')
      at += length
      yield bytes.toString()
    }
  }
}

const incomplete = (why: string): SqlError =>
  new SqlError(`the SQL is incomplete: ${why}; export or copy it again`)

const isAboutParents = (error: unknown): boolean =>
  /^(no such table: main\.|foreign key mismatch|FOREIGN KEY)/.test(errorText(error))
