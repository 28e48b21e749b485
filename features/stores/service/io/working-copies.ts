// The databases of one store as files in a folder. Every member keeps them up to date with its log, so that neither a
// pause nor a failover has to load anything. They are never flushed, and never a source for the log: any doubt about
// them is resolved by writing them again.

import { lstat, mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isComplete, type StoreLog } from '../../../../services/key-value/store-log.ts'
import { fileNameOf } from '../../api/database-limits.ts'
import { Catalog } from '../sql/catalog.ts'
import { continuesFrom, type LogMark, LogMoved, LogView } from '../sql/log-view.ts'
import { applyRecords, copyFailed } from './database-files.ts'

/** Calls must not overlap. */
export class WorkingCopies {
  readonly folder: string
  readonly log: StoreLog
  catalog: Catalog
  /** Last entry that the files are known to contain; undefined if they must be written again. */
  mark: LogMark | undefined
  /** Sizes and times of the files, while nothing should change them. */
  #seal: string | undefined
  #isClosed = false

  constructor(folder: string, log: StoreLog) {
    this.folder = folder
    this.log = log
    this.catalog = new Catalog(log)
  }

  get isCurrent(): boolean {
    return this.mark?.index === this.log.last.index && continuesFrom(this.log, this.mark)
  }

  /** Applies what the files lack. Faults: store/full, bytes/malformed, and `LogMoved`. */
  async update(): Promise<void> {
    const { log } = this
    const isUntouched = this.#seal === undefined || this.#seal === (await this.#describe())
    if (!isComplete(log)) throw new LogMoved()
    const { mark } = this
    const view = new LogView(log, () => this.#isClosed)
    const continues =
      mark !== undefined && isUntouched && continuesFrom(log, mark) && !this.catalog.isOutdated
    const catalog = continues ? this.catalog : new Catalog(log)
    this.mark = this.#seal = undefined
    if (!continues) await this.#clear().catch(cause => Promise.reject(copyFailed(cause)))
    await applyRecords(continues ? view.since(mark) : view.all(), name => this.#pathOf(name), catalog)
    this.catalog = catalog
    this.mark = view.end
  }

  /** Lets the next update notice if another program has changed or removed a file. */
  async seal(): Promise<void> {
    this.#seal ??= await this.#describe()
  }

  /** Fault store/full. */
  async remove(): Promise<void> {
    this.mark = undefined
    await rm(this.folder, { recursive: true, force: true }).catch(cause => Promise.reject(copyFailed(cause)))
  }

  /** Interrupts a running update. */
  close(): void {
    this.#isClosed = true
  }

  /** Keeps the folder itself, which a running sandbox may have mounted. */
  async #clear(): Promise<void> {
    await mkdir(this.folder, { recursive: true, mode: 0o700 })
    for (const name of await readdir(this.folder))
      if (name.endsWith('.db')) await rm(join(this.folder, name), { recursive: true, force: true })
  }

  #pathOf(database: string): string {
    return join(this.folder, fileNameOf(database))
  }

  async #describe(): Promise<string> {
    const paths = [this.folder, ...[...this.catalog.heads.keys()].map(name => this.#pathOf(name))]
    const all = await Promise.all(paths.map(path => lstat(path).catch(() => undefined)))
    return all.map(stats => `${stats?.size} ${stats?.mtimeMs}`).join()
  }
}
