// The running import and the running export of a site. A second one of either kind ends the first with an error.

import { join } from 'node:path'
import type { Operations } from '../../../services/key-value/api/database-operations.ts'
import { scriptMsMax } from '../api/database-limits.ts'
import { Export } from './exports.ts'
import { Import } from './imports.ts'
import { SqlError } from './sql-error.ts'
import type { WorkingCopy } from './working-copy.ts'

type Input<Name extends keyof Operations> = Operations[Name]['input']

export class Transfers {
  readonly #folder: string
  readonly #scriptBytesMax: number
  #import: Import | undefined
  #export: Export | undefined
  #usedAt = 0

  constructor(folder: string, scriptBytesMax: number) {
    this.#folder = folder
    this.#scriptBytesMax = scriptBytesMax
  }

  upload({ id, index, sql }: Input<'upload'>): void {
    if (index === 0) {
      this.#endImport()
      this.#import = new Import(id, join(this.#folder, 'import'), this.#scriptBytesMax)
    }
    this.#withImport(id, index, running => running.add(sql))
  }

  /** Returns the number of changed rows. */
  import(copy: WorkingCopy, { id, parts }: Input<'import'>, addedPagesMax: number): number {
    const changes = this.#withImport(id, parts, running => running.run(copy, addedPagesMax))
    this.#endImport()
    return changes
  }

  export(copy: WorkingCopy, { id, index }: Input<'export'>): Operations['export']['answer'] {
    this.#usedAt = performance.now()
    if (index === 0) {
      this.#endExport()
      this.#export = new Export(id, copy.path, join(this.#folder, 'export'))
    }
    if (this.#export === undefined || this.#export.id !== id) throw interrupted('export')
    let hasMore = false
    try {
      const part = this.#export.part(index)
      if (part === undefined) throw interrupted('export')
      hasMore = part.parts > index + 1
      return part
    } finally {
      if (!hasMore) this.#endExport()
    }
  }

  beforeFilesChange(): void {
    if (this.#export?.readsOriginal) this.#endExport()
  }

  /** Frees the disk space of transfers whose client is gone. */
  endAbandoned(): void {
    if (performance.now() < this.#usedAt + scriptMsMax) return
    this.#endImport()
    this.#endExport()
  }

  #withImport<Result>(id: string, partCount: number, use: (running: Import) => Result): Result {
    const running = this.#import
    if (running === undefined || running.id !== id || running.partCount !== partCount)
      throw interrupted('import')
    this.#usedAt = performance.now()
    try {
      return use(running)
    } catch (error) {
      this.#endImport()
      throw error
    }
  }

  #endImport(): void {
    this.#import?.close()
    this.#import = undefined
  }

  #endExport(): void {
    this.#export?.close()
    this.#export = undefined
  }
}

const interrupted = (kind: string): SqlError =>
  new SqlError(`another ${kind}, a restart or a full disk has interrupted this ${kind}: nothing has changed`)
