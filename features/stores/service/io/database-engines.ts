// The databases at an edge: the working copies of each store of which it is a member, and an engine where it leads.

import { hash } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { isFault } from '../../../../base/fault.ts'
import type { LimitUse } from '../../../../base/limits/limit-monitor.ts'
import { spareBytes } from '../../../../content/io/disk-space.ts'
import type { Host } from '../../../../services/host.ts'
import type { StorageQuota } from '../../../../services/key-value/storage-quota.ts'
import { isComplete, type StoreLogs } from '../../../../services/key-value/store-log.ts'
import { isDatabaseSpace, labelOfSpace } from '../../../../services/key-value/value-spaces.ts'
import { pageBytes } from '../../api/database-limits.ts'
import { leaderChanged } from '../leader/append-entries.ts'
import type { EngineOptions } from '../leader/engine.ts'
import { LogMoved } from '../sql/log-view.ts'
import { DatabaseEngine } from './database-engine.ts'
import { startSqlite } from './sqlite-process.ts'
import { WorkingCopies } from './working-copies.ts'

type DatabaseHost = Pick<
  Host,
  | 'settings'
  | 'folder'
  | 'log'
  | 'clock'
  | 'date'
  | 'clockHistory'
  | 'memory'
  | 'limits'
  | 'peers'
  | 'every'
  | 'stack'
>

interface User {
  engine?: DatabaseEngine
  readonly onEnd: EngineOptions['onEnd']
}

const sizeLimit = 'functions.databaseBytesMax'
const historyLimit = {
  name: 'the space for restore points',
  hint: 'The oldest points were dropped. To keep more, raise functions.databaseBytesMax and functions.diskBytesMax.',
}
const followMs = 2000
const retryMs = 60_000
const processBytes = 30 * 1024 * 1024
/** Restore points may keep this multiple of a database's limit: seven days of full rewrites, and one more. */
const historyFactor = 8

export class DatabaseEngines {
  readonly #host: DatabaseHost
  readonly #logs: StoreLogs
  readonly #quota: StorageQuota
  readonly #folder: string
  /** Lock per store, which an engine holds for as long as it runs. */
  readonly #inTurn = createKeyedMutex()
  readonly #copies = new Map<string, WorkingCopies>()
  readonly #users = new Map<string, User>()
  readonly #retryAt = new Map<string, number>()
  readonly #emptied: Promise<void>
  #isClosed = false

  constructor(host: DatabaseHost, logs: StoreLogs, quota: StorageQuota) {
    this.#host = host
    this.#logs = logs
    this.#quota = quota
    this.#folder = join(host.folder, 'databases')
    // If this fails, the first update of each store reports it.
    this.#emptied = rm(this.#folder, { recursive: true, force: true }).catch(() => {})
    host.memory.addIdle(() => {
      const idle = [...this.#users.values()].flatMap(({ engine }) => engine?.databases.idleProcess ?? [])
      return idle.sort((a, b) => a.usedAt - b.usedAt)[0]
    })
    if (host.settings['functions.run'] !== 'off')
      host.every(followMs, 'updating the files of databases', () => this.#follow())
    host.limits.watch(() => this.#uses())
    host.stack.defer(() => this.#close())
  }

  bytesOf(space: string): number | undefined {
    return this.#copies.get(space)?.catalog.bytes
  }

  /** Starts SQLite at once, so that an edge that cannot run it lets another lead. Faults: function/*, store/full. */
  open(options: EngineOptions): Promise<DatabaseEngine> {
    const { space, onEnd } = options
    const { promise, resolve, reject } = Promise.withResolvers<DatabaseEngine>()
    const user: User = { onEnd }
    this.#endUser(space)
    this.#users.set(space, user)
    this.#inTurn(space, async () => {
      const copies = await this.#updated(space)
      if (this.#users.get(space) !== user) throw leaderChanged()
      const engine = (user.engine = this.#engineOf(copies, options))
      // Without memory the engine opens all the same, so that each query is told the cause.
      await engine.databases.start().catch(error => {
        if (!isFault(error, 'function/limited')) throw error
      })
      resolve(engine)
      await engine.closed
      await copies.seal()
    })
      .catch(reject)
      .finally(() => this.#users.get(space) === user && this.#users.delete(space))
    return promise
  }

  *#uses(): Generator<LimitUse> {
    for (const [space, { catalog }] of this.#copies)
      for (const { pageCount } of catalog.heads.values())
        yield {
          name: sizeLimit,
          site: labelOfSpace(space),
          used: pageCount * pageBytes,
          max: this.#host.settings[sizeLimit],
          unit: 'bytes',
        }
  }

  /** The quota counts a long log in place of its databases, so these may grow up to that count without charge. */
  #freeBytes(space: string, { catalog }: WorkingCopies): number {
    const room = this.#quota.sharedRoom(space)
    return room > 0 ? room + this.#quota.ownUse(space).used - catalog.bytes : 0
  }

  #engineOf(copies: WorkingCopies, { space, leading }: EngineOptions): DatabaseEngine {
    const { settings, clock, date, clockHistory, memory, log, limits } = this.#host
    const bytesMax = this.#host.settings[sizeLimit]
    const site = labelOfSpace(space)
    const process = {
      sandbox: settings['functions.sandbox'],
      folder: copies.folder,
      bytesMax,
      isReadOnly: !leading,
    }
    return new DatabaseEngine({
      ...{ copies, leading, clock, date, clockHistory, bytesMax },
      start: () => memory.admit(processBytes, () => startSqlite(process)),
      freeBytes: () => this.#freeBytes(space, copies),
      spareDiskBytes: () => spareBytes(copies.folder),
      onFull: limit =>
        limit === 'database' ? limits.refused({ name: sizeLimit, site }) : this.#quota.refuseShared(space),
      retention: () => ({
        bytesMax: Math.min(historyFactor * bytesMax, settings['functions.diskBytesMax'] / 4),
        onDropped({ length: count }) {
          log.warn(
            { site: space, count },
            'the oldest restore points of a site were dropped for lack of space',
          )
          limits.refused({ ...historyLimit, site }, count)
        },
      }),
    })
  }

  async #updated(space: string): Promise<WorkingCopies> {
    await this.#emptied
    const folder = join(this.#folder, hash('sha256', space).slice(0, 32))
    if (this.#isClosed) throw leaderChanged()
    const copies = this.#copies.get(space) ?? new WorkingCopies(folder, this.#logs.of(space))
    this.#copies.set(space, copies)
    await copies.update()
    return copies
  }

  async #follow(): Promise<void> {
    const { clock, log } = this.#host
    for (const space of new Set([...this.#copies.keys(), ...this.#logs.spaces().filter(isDatabaseSpace)])) {
      if (this.#isClosed || this.#users.has(space) || clock.now() < (this.#retryAt.get(space) ?? 0)) continue
      this.#retryAt.delete(space)
      await this.#inTurn(space, () => this.#followOne(space)).catch(error => {
        if (error instanceof LogMoved || this.#isClosed) return
        this.#retryAt.set(space, clock.now() + retryMs)
        if (!isFault(error)) throw error
        log.warn({ site: space, what: error.message }, 'the files of a database cannot be updated')
      })
    }
  }

  async #followOne(space: string): Promise<void> {
    const { peers } = this.#host
    const known = this.#copies.get(space)
    if (!isComplete(this.#logs.of(space))) {
      await known?.remove()
      this.#copies.delete(space)
    } else if (!known?.isCurrent && !peers.hasFullDisk(peers.self)) await (await this.#updated(space)).seal()
  }

  /** An engine that reads without a leader, or one of a former epoch, gives way to the next one. */
  #endUser(space: string): void {
    const user = this.#users.get(space)
    this.#users.delete(space)
    user?.engine?.close()
    user?.onEnd('another engine has opened the store')
  }

  async #close(): Promise<void> {
    this.#isClosed = true
    for (const space of this.#users.keys()) this.#endUser(space)
    for (const copies of this.#copies.values()) copies.close()
    await Promise.all([...this.#copies.keys()].map(space => this.#inTurn(space, async () => {})))
  }
}
