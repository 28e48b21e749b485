// What the owner of a site does with one of its SQL databases, at its edges or on this machine.

import { constants } from 'node:buffer'
import { randomUUID } from 'node:crypto'
import { Fault, isFault } from '../../../../base/fault.ts'
import { parse } from '../../../../base/schema.ts'
import type {
  MigrationRule,
  MigrationState,
  QueryResult,
  Rows,
} from '../../../../services/key-value/api/database-operations.ts'
import { withoutSql } from '../../../../services/key-value/api/database-operations.ts'
import { databaseName, type Migrations } from '../../../../services/key-value/api/database-options.ts'
import { type DatabaseAccess, runOperation } from '../../../../services/key-value/api/database-requests.ts'
import { scriptPartBytes } from '../../api/database-limits.ts'

/** All methods throw the Faults of the edges, and input/invalid for an error of SQL, which changes nothing. */
export class SiteDatabase {
  readonly name: string
  readonly #access: DatabaseAccess

  constructor(access: DatabaseAccess, name: string) {
    this.name = parse(databaseName, name, 'input/invalid', 'the name of the database')
    this.#access = access
  }

  /** Runs the statements as one transaction, and returns the rows of the last one. */
  async query(sql: string): Promise<QueryResult<Rows>> {
    return (await runOperation(this.#access, this.name, 'query', { sql, isExact: true }))[0]!
  }

  plan(migrations: Migrations, rule: MigrationRule = 'always'): Promise<MigrationState> {
    return runOperation(this.#access, this.name, 'plan', { ...withoutSql(migrations), rule })
  }

  /** Applies the missing migrations as one transaction, if the rule allows it. */
  migrate(migrations: Migrations, rule: MigrationRule = 'always'): Promise<MigrationState> {
    return runOperation(this.#access, this.name, 'migrate', { ...migrations, rule })
  }

  /** Runs a script as one transaction. With `replaces`, its result takes the place of the database. */
  async import(
    sql: string | AsyncIterable<string>,
    { replaces = false } = {},
  ): Promise<{ readonly changes: number }> {
    const id = randomUUID()
    let parts = 0
    let isBlank = true
    for await (const part of inParts(typeof sql === 'string' ? [sql] : sql)) {
      if (parts === 0 && part.startsWith('SQLite format 3\0'))
        throw new Fault('input/invalid', 'this is a database file, and not SQL', {
          hint: 'Convert it: sqlite3 FILE .dump > export.sql',
        })
      isBlank &&= part.trim() === ''
      await runOperation(this.#access, this.name, 'upload', { id, index: parts++, sql: part })
    }
    if (isBlank) throw new Fault('input/invalid', 'the file has no SQL')
    return runOperation(this.#access, this.name, replaces ? 'replace' : 'import', { id, parts }).catch(
      error => {
        if (replaces || !isFault(error, 'input/invalid') || !/already exists|UNIQUE/.test(error.message))
          throw error
        const hint = 'To discard the existing tables and rows, add --replace.'
        throw new Fault('input/invalid', error.message, { meaning: error.meaning, hint })
      },
    )
  }

  /** Returns a consistent SQL dump of the database. */
  async export(): Promise<string> {
    let text = ''
    for await (const part of this.exportParts()) {
      if (text.length + part.length > constants.MAX_STRING_LENGTH)
        throw new Fault('bytes/too-large', `the SQL of ${this.name} is too long for a string`, {
          hint: 'Write it to a file with exportDatabaseFile.',
        })
      text += part
    }
    return text
  }

  /** Works like `export`, for a database of any size. */
  async *exportParts(): AsyncGenerator<string> {
    await this.#requireExisting()
    const id = randomUUID()
    for (let index = 0, parts = 1; index < parts; index++) {
      const part = await runOperation(this.#access, this.name, 'export', { id, index })
      yield part.sql
      parts = part.parts
    }
  }

  async delete(): Promise<void> {
    await this.#requireExisting()
    await runOperation(this.#access, this.name, 'delete', {})
  }

  async #requireExisting(): Promise<void> {
    const names = (await this.#access.list()).map(({ name }) => name)
    if (names.includes(this.name)) return
    const others = names.length === 0 ? '' : `; there is ${names.join(', ')}`
    throw new Fault('input/invalid', `there is no database ${this.name}${others}`, {
      hint: 'Check its name, and whether it belongs to the previews.',
    })
  }
}

async function* inParts(texts: Iterable<string> | AsyncIterable<string>): AsyncGenerator<string> {
  let rest = ''
  for await (const text of texts)
    for (rest += text; rest.length >= scriptPartBytes; rest = rest.slice(scriptPartBytes))
      yield rest.slice(0, scriptPartBytes)
  if (rest !== '') yield rest
}
