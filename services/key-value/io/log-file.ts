// The open stores.sqlite: its transactions and flushes, and its replacement after damage.

import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { checkStructure, inOneStep, isDamage, isEnvironmental } from '../../../base/io/database.ts'
import { DatabaseSalvage } from '../../../base/io/database-salvage.ts'
import { describeSpace } from '../value-spaces.ts'
import { GroupFlush } from './group-flush.ts'
import {
  type LogFileOptions,
  openLogTables,
  readStores,
  type SavedStore,
  verifyLogTables,
} from './log-tables.ts'
import { copyStores } from './salvage-logs.ts'

export interface LogFileUser<Name extends string> {
  readonly statements: Readonly<Record<Name, string>>
  hasSpace(): boolean
  /** Stops all use of the file, and returns the stores as they are in memory. */
  suspend(): readonly SavedStore[]
  load(stores: readonly SavedStore[]): void
}

/** Pause after each 256 KiB of a large file's verification. */
const verifyPauseMs = 20

export class LogFile<Name extends string> {
  sql!: Readonly<Record<Name, StatementSync>>
  readonly #options: LogFileOptions
  readonly #user: LogFileUser<Name>
  readonly #salvage: DatabaseSalvage | undefined
  #database!: DatabaseSync
  #disk!: GroupFlush
  #knowsAllStores = true

  constructor(options: LogFileOptions, user: LogFileUser<Name>) {
    this.#options = options
    this.#user = user
    this.#salvage =
      options.damage &&
      new DatabaseSalvage(options.path, options.damage, {
        verify: isSmall => this.#verify(isSmall),
        copyTo: draft => this.#copyTo(draft),
        reopen: () => this.#connect(),
      })
  }

  get isSalvaging(): boolean {
    return this.#salvage?.isRunning === true
  }

  /** Faults: those of `openDatabase`, and state/broken for a damaged file without a policy. */
  async open(): Promise<void> {
    await this.#connect()
    if (!this.#knowsAllStores) {
      const fault = this.#damaged('the list of stores is unreadable')
      if (this.#salvage === undefined) throw fault
    }
    await this.#salvage?.start()
  }

  /** After damage, it returns the result of `instead`, or throws Fault net/unreachable. */
  read<T>(action: () => T, instead?: () => T): T {
    let fault: Fault
    try {
      if (!this.isSalvaging) return action()
      fault = this.#salvage!.fault()
    } catch (error) {
      if (!isDamage(error)) throw error
      fault = this.#damaged(error.message)
    }
    if (instead === undefined || !this.isSalvaging) throw fault
    return instead()
  }

  /** Faults: store/full, net/unreachable. */
  write(action: () => void, how?: 'synced' | 'one statement'): void {
    const database = this.#database
    const isSynced = how === 'synced'
    if (this.isSalvaging) throw this.#salvage!.fault()
    if (!database.isOpen || !this.#user.hasSpace())
      throw new Fault('store/full', 'the logs of stores cannot be written')
    try {
      if (isSynced) database.exec('PRAGMA synchronous = FULL')
      if (how === 'one statement') action()
      else inOneStep(database, action)
    } catch (cause) {
      if (isDamage(cause)) throw this.#damaged(cause.message)
      if (!isEnvironmental(cause)) throw cause
      throw new Fault('store/full', `the logs of stores cannot be written: ${(cause as Error).message}`, {
        cause,
      })
    } finally {
      if (isSynced && !this.isSalvaging) database.exec('PRAGMA synchronous = NORMAL')
    }
  }

  flush(): Promise<void> {
    return this.isSalvaging ? Promise.reject(this.#salvage!.fault()) : this.#disk.flush()
  }

  async close(): Promise<void> {
    await this.#salvage?.close()
    if (this.#database.isOpen) await this.#disk.close()
  }

  #damaged(what: string): Fault {
    this.#salvage?.begin(what)
    return this.#salvage?.fault() ?? new Fault('state/broken', `${this.#options.path} is damaged: ${what}`)
  }

  async #connect(): Promise<void> {
    const database = await openLogTables(this.#options)
    this.#database = database
    this.#disk = new GroupFlush(database, this.#options.path)
    const prepared = Object.entries<string>(this.#user.statements).map(([name, text]) => [
      name,
      database.prepare(text),
    ])
    this.sql = Object.fromEntries(prepared)
    const { stores, isWhole } = readStores(database)
    this.#knowsAllStores = isWhole
    this.#user.load(stores)
  }

  async #verify(isSmall: boolean): Promise<void> {
    // Cached pages would hide damage on the disk.
    this.#database.exec('PRAGMA shrink_memory')
    if (isSmall) checkStructure(this.#database)
    await verifyLogTables(this.#database, isSmall ? undefined : () => delay(verifyPauseMs))
  }

  async #copyTo(draft: string): Promise<Map<string, string>> {
    const stores = this.#user.suspend()
    using copy = await openLogTables({ path: draft, bytesMax: this.#options.bytesMax })
    const lost = new Map(
      (await copyStores(this.#database, copy, stores)).map(space => [space, describeSpace(space)]),
    )
    if (!this.#knowsAllStores) lost.set('', 'the list of stores')
    // Closing would hide a failed checkpoint.
    copy.exec('PRAGMA wal_checkpoint(TRUNCATE)')
    await this.#disk.close()
    return lost
  }
}
