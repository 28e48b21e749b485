// The engine of a store with databases. It appends its changes to the log itself, because they can exceed the memory.
// Its answers wait for the log and the lease like all others (leader/running-engine.ts).

import { type Duplex, PassThrough } from 'node:stream'
import { withoutFault } from '../../../../base/fault.ts'
import { jsonBytes } from '../../../../services/key-value/store-log.ts'
import { onlyInternal } from '../internal-stores.ts'
import type { Engine } from '../leader/engine.ts'
import type { KeyRequest, KeyResult } from '../leader/store-messages.ts'
import { Databases, type DatabasesOptions } from '../sql/databases.ts'
import { headPrefix } from '../sql/page-records.ts'
import { LogPages, type LogPagesOptions } from './log-pages.ts'

export type DatabaseEngineOptions = LogPagesOptions & Omit<DatabasesOptions, 'store'>

const noChanges = new Uint8Array()

export class DatabaseEngine implements Engine {
  readonly databases: Databases
  readonly #options: DatabaseEngineOptions
  readonly #pages: LogPages
  readonly #closed = Promise.withResolvers<void>()

  constructor(options: DatabaseEngineOptions) {
    this.#options = options
    this.#pages = new LogPages(options)
    this.databases = new Databases({ ...options, store: this.#pages })
  }

  /** Resolves after `close`, when nothing uses the working copies any more. */
  get closed(): Promise<void> {
    return this.#closed.promise
  }

  get hasShrunk(): boolean {
    try {
      return this.#options.copies.catalog.hasShrunk(this.#pages.expiryDate)
    } catch (error) {
      // A damaged log refuses, and this engine is about to end.
      return withoutFault(error) ?? false
    }
  }

  /** No Redis client may reach the pages. */
  connect(): Duplex {
    return new PassThrough().destroy()
  }

  async run(request: KeyRequest): Promise<KeyResult> {
    const result = request.kind === 'sql' ? { sql: await this.databases.run(request) } : this.#list(request)
    await this.#pages.confirm()
    return result
  }

  async changes(): Promise<Uint8Array> {
    return noChanges
  }

  async snapshot(): ReturnType<Engine['snapshot']> {
    const { at, parts } = this.#pages.snapshot()
    return { at, changes: noChanges, parts: Promise.resolve(parts) }
  }

  close(): void {
    this.#pages.close()
    this.#closed.resolve(this.databases.close())
  }

  #list(request: KeyRequest): KeyResult {
    if (request.kind !== 'list' || request.prefix !== headPrefix) throw onlyInternal()
    const { heads } = this.#options.copies.catalog
    const names = [...heads.keys()].filter(name => headPrefix + name > request.after).sort()
    const keys = names
      .slice(0, request.countMax)
      .map(name => ({ key: headPrefix + name, value: jsonBytes(heads.get(name)) }))
    return { keys, next: names.length > keys.length ? keys.at(-1)!.key : undefined }
  }
}
