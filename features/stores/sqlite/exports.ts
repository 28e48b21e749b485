// An export. It reads a copy of the database part by part, so that queries and writes go on in between.

import { constants, copyFileSync, rmSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import type { Operations } from '../../../services/key-value/api/database-operations.ts'
import { scriptPartBytes } from '../api/database-limits.ts'
import { dump } from './dump.ts'

/** An import notices by these comments that a file was cut. Wrangler would refuse BEGIN and COMMIT. */
export const exportStart = '-- Start of the INXT export'
export const exportEnd = '-- End of the INXT export'

/** Yields the SQL of a database in lines. */
export function* exportText(sqlite: DatabaseSync): Generator<string, undefined> {
  const statements = dump(sqlite)
  yield `${statements.next().value} ${exportStart}\n`
  for (const statement of statements) yield `${statement}\n`
  yield `${exportEnd}\n`
}

export class Export {
  readonly id: string
  /** Whether the disk had no room for a copy. The export must then end before the database changes. */
  readonly readsOriginal: boolean = false
  readonly #path: string
  readonly #sqlite: DatabaseSync
  readonly #lines: Generator<string, undefined>
  #rest = ''
  #index = -1
  #part: Operations['export']['answer'] | undefined

  constructor(id: string, original: string, path: string) {
    this.id = id
    this.#path = path
    try {
      copyFileSync(original, path, constants.COPYFILE_FICLONE)
    } catch {
      this.readsOriginal = true
    }
    const url = `${pathToFileURL(this.readsOriginal ? original : path)}?immutable=1`
    this.#sqlite = new DatabaseSync(new URL(url), { readOnly: true, enableDoubleQuotedStringLiterals: true })
    this.#lines = exportText(this.#sqlite)
  }

  /** Returns the next part, or the last one again. */
  part(index: number): Operations['export']['answer'] | undefined {
    if (index !== this.#index + 1) return index === this.#index ? this.#part : undefined
    let text = this.#rest
    while (text.length <= scriptPartBytes) {
      const { done, value } = this.#lines.next()
      if (done) break
      text += value
    }
    this.#index = index
    this.#rest = text.slice(scriptPartBytes)
    this.#part = { sql: text.slice(0, scriptPartBytes), parts: index + (this.#rest === '' ? 1 : 2) }
    return this.#part
  }

  close(): void {
    this.#sqlite.close()
    rmSync(this.#path, { force: true })
  }
}
