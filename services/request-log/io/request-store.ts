// The file of the request log. A full disk or damage costs lines, which searches then report, and never stops the edge.

import { appendFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { isDamage, openDatabase } from '../../../base/io/database.ts'
import { unlessMissing } from '../../../base/io/file.ts'
import { inSlice, runInSlices } from '../../../base/io/yield.ts'
import type { Host } from '../../host.ts'
import type { Batch } from '../request-sampler.ts'
import { BatchTable, schema } from './batch-table.ts'

type StoreHost = Pick<Host, 'folder' | 'settings' | 'date' | 'clockHistory' | 'log' | 'peers'>

/** Room in the file for the largest transaction. */
const spareBytes = 2 * 1024 * 1024
/** Limit of the batches that wait for a slow disk. */
const waitingCharactersMax = 32 * 1024 * 1024

export class RequestStore {
  readonly #host: StoreHost
  readonly #path: string
  readonly #inTurn = createKeyedMutex()
  #table: BatchTable | undefined
  #waiting: Batch[] = []
  #waitingCharacters = 0
  /** Start of the log if its file is new. */
  readonly #startedAt: number
  /** Time of the latest loss that the file does not record yet. */
  #lostAt: number | undefined
  #wasOn = true
  #isClosed = false

  constructor(host: StoreHost) {
    this.#host = host
    this.#path = join(host.folder, 'requests.sqlite')
    this.#startedAt = host.date()
  }

  get isOn(): boolean {
    return this.#host.settings['requestLog.retentionMs'] > 0
  }

  get #expiredAt(): number {
    return this.#host.date() - this.#host.settings['requestLog.retentionMs']
  }

  add(batch: Batch): void {
    const { settings, peers, date } = this.#host
    if (this.#waitingCharacters > waitingCharactersMax || peers.hasFullDisk(peers.self)) {
      this.#lostAt = date()
      return
    }
    this.#waitingCharacters += batch.text.length
    if (this.#waiting.push(batch) > 1) return
    const take = (): Batch[] => {
      this.#waitingCharacters = 0
      return this.#waiting.splice(0)
    }
    void this.#inTurn('', async () => {
      const batches = take()
      await this.#use(table => runInSlices(table.add(batches, settings['requestLog.bytesMax'] - spareBytes)))
    }).catch(() => {
      this.#lostAt = date()
    })
  }

  /** Passes on the batches from a time on, and returns since when none is missing. Fault edge/failed. */
  async scan(tenure: string, sinceAt: number, take: (text: string) => void): Promise<number> {
    for await (const { text } of this.batches(tenure, { lastAt: sinceAt, id: 0 })) take(text)
    return Math.max(this.#expiredAt, await this.lostUntil(tenure))
  }

  /** Yields the batches after a position, in the order of their newest lines. Fault edge/failed. */
  async *batches(tenure: string, position: { readonly lastAt: number; readonly id: number }) {
    for (;;) {
      const rows = await this.#read(table => table.after(tenure, position))
      if (rows.length === 0) return
      for (const row of rows) {
        await inSlice()
        yield row
        position = row
      }
    }
  }

  /** Returns the time up to which lines were deleted or never stored. Fault edge/failed. */
  lostUntil(tenure: string): Promise<number> {
    return this.#read(table => table.beginsAt(tenure)!)
  }

  /** Deletes expired lines, or the whole file if the log is off. */
  expire(): Promise<void> {
    const { settings, date, clockHistory } = this.#host
    return this.#inTurn('', async () => {
      const kept = clockHistory.keptInLog(settings['requestLog.retentionMs'])
      if (!this.#wasOn) this.#lostAt = date()
      this.#wasOn = this.isOn
      if (!this.isOn) await this.#delete()
      else await this.#use(table => runInSlices(table.expire(kept, date()))).catch(() => {})
    })
  }

  close(): Promise<void> {
    return this.#inTurn('', async () => {
      this.#isClosed = true
      this.#release()
    })
  }

  #read<T>(query: (table: BatchTable) => T): Promise<T> {
    return this.#inTurn('', () => this.#use(query))
  }

  /** Logs a failure, and throws it as Fault edge/failed. */
  async #use<T>(action: (table: BatchTable) => T | Promise<T>): Promise<T> {
    if (this.#isClosed || !this.isOn) throw new Fault('edge/failed', 'the request log was closed')
    try {
      const table = (this.#table ??= await this.#open())
      if (this.#lostAt !== undefined) table.addGap('', this.#lostAt)
      this.#lostAt = undefined
      return await action(table)
    } catch (cause) {
      this.#host.log.warn({ what: String(cause) }, 'the request log failed')
      // A copy that is set aside would keep the addresses of visitors for ever.
      if (isDamage(cause) || isFault(cause, 'state/broken')) await this.#delete()
      // After a rollback, the sizes in memory are wrong.
      else this.#release()
      throw new Fault('edge/failed', 'the request log of this edge cannot be read', { cause })
    }
  }

  async #open(): Promise<BatchTable> {
    const path = this.#path
    const bytesMax = this.#host.settings['requestLog.bytesMax']
    // An SQLite file does not shrink, so the log begins again when its limit was lowered.
    if (((await stat(path).catch(unlessMissing))?.size ?? 0) > bytesMax) await this.#delete()
    await appendFile(path, '', { mode: 0o600 })
    let table!: BatchTable
    await openDatabase({
      path,
      bytesMax,
      schema,
      mayLoseLatest: true,
      isVerifiedLater: true,
      prepare: database => {
        table = new BatchTable(database)
        if (table.beginsAt('') === undefined) table.addGap('', this.#startedAt)
      },
    })
    return table
  }

  #release(): void {
    this.#table?.database.close()
    this.#table = undefined
  }

  async #delete(): Promise<void> {
    this.#release()
    this.#lostAt = this.#host.date()
    for (const end of ['-wal', '']) await rm(this.#path + end, { force: true })
  }
}
