// Imports and exports. A script is larger than a message, so the process keeps its parts meanwhile.

import { scriptBytesMax, scriptPartBytes } from '../../../base/databases/limits.ts'
import type { Operations } from '../../../base/databases/operations.ts'
import { dump } from './dump.ts'
import { errorText, SqlError } from './sql-error.ts'
import { turnsOffForeignKeys } from './sql-text.ts'
import type { WorkingCopy } from './working-copy.ts'

type Input<Name extends keyof Operations> = Operations[Name]['input']

const tooLarge = `the SQL has more than ${scriptBytesMax} bytes`

/** Keeps one script, so a second import or export of the site ends the first with an error. */
export class Scripts {
  #kept = { id: '', parts: [] as string[], bytes: 0 }

  upload({ id, index, sql }: Input<'upload'>): void {
    if (index === 0) this.#kept = { id, parts: [], bytes: 0 }
    const parts = this.#partsOf(id, index)
    if ((this.#kept.bytes += Buffer.byteLength(sql)) > scriptBytesMax) throw new SqlError(tooLarge)
    parts.push(sql)
  }

  /** Returns the number of changed rows. */
  run(copy: WorkingCopy, { id, parts }: Input<'import'>, addedPagesMax: number): number {
    const sql = this.#partsOf(id, parts).join('')
    this.#forget()
    const total = (): number => copy.own('SELECT total_changes() AS total').get()!['total'] as number
    const load = (): number => {
      const before = total()
      copy.runScript(sql)
      return total() - before
    }
    const checkedAtOnce = (): number => copy.inTransaction(addedPagesMax, load)
    const checkedAtEnd = (): number => copy.withoutForeignKeys(addedPagesMax, load)
    // Exports have rows before the tables, indexes and rows that they refer to. While it checks foreign keys, SQLite
    // reads all of those rows again for each row that they may refer to.
    const isExport = sql.startsWith('PRAGMA defer_foreign_keys=TRUE;')
    if (turnsOffForeignKeys(isExport ? sql.slice(0, 1000) : sql)) return checkedAtEnd()
    const [first, second] = isExport ? [checkedAtEnd, checkedAtOnce] : [checkedAtOnce, checkedAtEnd]
    try {
      return first()
    } catch (error) {
      if (!isAboutParents(error)) throw error
      try {
        return second()
      } catch (next) {
        // Only the check at the end names the tables.
        throw isExport && isAboutParents(next) ? error : next
      }
    }
  }

  export(copy: WorkingCopy, { id, index }: Input<'export'>): Operations['export']['answer'] {
    if (index === 0) this.#kept = { id, parts: inParts(dump(copy.sqlite)), bytes: 0 }
    const parts = this.#partsOf(id)
    if (index >= parts.length - 1) this.#forget()
    return { sql: parts[index] ?? '', parts: parts.length }
  }

  #partsOf(id: string, count = this.#kept.parts.length): string[] {
    if (this.#kept.id === id && this.#kept.parts.length === count) return this.#kept.parts
    throw new SqlError(
      'another import or export, or a restart, has interrupted this one: nothing has changed',
    )
  }

  #forget(): void {
    this.#kept = { id: '', parts: [], bytes: 0 }
  }
}

const isAboutParents = (error: unknown): boolean =>
  /^(no such table: main\.|foreign key mismatch|FOREIGN KEY)/.test(errorText(error))

function inParts(statements: Iterable<string>): string[] {
  const parts: string[] = []
  let [lines, length]: [string[], number] = [[], 0]
  const finish = (): void => {
    const text = lines.join('')
    for (let at = 0; at < text.length; at += scriptPartBytes) parts.push(text.slice(at, at + scriptPartBytes))
    ;[lines, length] = [[], 0]
  }
  for (const statement of statements) {
    lines.push(statement, '\n')
    if ((length += statement.length) >= scriptPartBytes / 2) finish()
  }
  finish()
  return parts
}
