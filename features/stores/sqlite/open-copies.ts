// The working copies that this process has open. A database that is created or replaced is a draft until the store has
// its pages.

import { renameSync, rmSync, statSync } from 'node:fs'
import { devNull } from 'node:os'
import { join } from 'node:path'
import { fileNameOf, pageBytes } from '../api/database-limits.ts'
import { Queries } from './queries.ts'
import { DamagedCopy } from './sql-error.ts'
import { WorkingCopy } from './working-copy.ts'

export interface OpenCopy {
  readonly copy: WorkingCopy
  readonly queries: Queries
  readonly database: string
}

const openMax = 32

export class OpenCopies {
  readonly #folder: string
  readonly #draftPath: string
  readonly #isReadOnly: boolean
  readonly #byPath = new Map<string, OpenCopy>()

  constructor(folder: string, isReadOnly: boolean) {
    this.#isReadOnly = isReadOnly
    this.#folder = folder
    this.#draftPath = isReadOnly ? devNull : join(folder, 'draft')
  }

  /** Opens an empty draft if `pageCount` is 0. */
  open(database: string, pageCount: number): OpenCopy {
    const path = pageCount === 0 ? this.#draftPath : this.#pathOf(database)
    const known = this.#byPath.get(path)
    if (known?.database === database) return known
    this.#close(path)
    if (this.#byPath.size >= openMax) this.#close(this.#byPath.keys().next().value!)
    if (pageCount === 0 && !this.#isReadOnly) rmSync(path, { force: true })
    // SQLite would take a missing file for an empty database.
    else if (statSync(path, { throwIfNoEntry: false })?.size !== pageCount * pageBytes)
      throw new DamagedCopy()
    const copy = new WorkingCopy(path, this.#isReadOnly)
    const opened = { copy, queries: new Queries(copy), database }
    this.#byPath.set(path, opened)
    return opened
  }

  /** Moves the last transaction into the file of its database. */
  checkpoint({ copy, database }: OpenCopy): void {
    copy.checkpoint()
    if (copy.path !== this.#draftPath) return
    for (const path of [copy.path, this.#pathOf(database)]) this.#close(path)
    // ext4 would flush a file that replaces another one, and the edge's own writes would wait for that.
    rmSync(this.#pathOf(database), { force: true })
    renameSync(copy.path, this.#pathOf(database))
  }

  closeAll(): void {
    for (const path of this.#byPath.keys()) this.#close(path)
  }

  #close(path: string): void {
    this.#byPath.get(path)?.copy.close()
    this.#byPath.delete(path)
  }

  #pathOf(database: string): string {
    return join(this.#folder, fileNameOf(database))
  }
}
