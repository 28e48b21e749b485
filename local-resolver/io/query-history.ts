// What the local resolver remembers of its queries: the counts, which are always kept, and the optional log.
//
// Both are written every five minutes and at the end, because the disk is often an SD card.

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import type { ClockHistory } from '../../base/clock-history.ts'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { withoutFault } from '../../base/fault.ts'
import { type Clock, realClock } from '../../base/io/clock.ts'
import { openClockFile } from '../../base/io/clock-file.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { Log } from '../../base/io/log.ts'
import { realClockHistory } from '../../base/io/real-clock-history.ts'
import { openStateFile, type StateFile } from '../../base/io/state-file.ts'
import { dayCounts, stepCounts } from '../api/history.ts'
import type { SavedCounts } from '../recursive/counts-over-time.ts'
import { Statistics } from '../recursive/statistics.ts'
import type { ResolverSettings } from '../resolver-settings.ts'
import type { SavedQueries } from './saved-queries.ts'

const writtenEveryMs = 5 * 60_000
const savedCounts = v.object({
  version: v.literal(1),
  days: v.array(dayCounts),
  steps: v.optional(v.array(stepCounts), []),
})

export interface QueryHistoryOptions {
  readonly folder: string
  /** Counts the answers that the sockets have sent by themselves. */
  readonly collect: () => void
  /** Defaults to the system clock. */
  readonly clock?: Clock
  readonly clockHistory?: ClockHistory
  readonly log: Log
}

type LogSettings = Pick<ResolverSettings, 'queryLog' | 'logDays'>

export class QueryHistory implements AsyncDisposable {
  readonly statistics: Statistics
  readonly #options: QueryHistoryOptions
  readonly #clock: Clock
  readonly #file: StateFile<SavedCounts>
  readonly #inTurn = createKeyedMutex()
  #queries: SavedQueries | undefined
  #clockFile: AsyncDisposable | undefined
  #settings: LogSettings | undefined
  #stop: (() => void) | undefined
  /** The counts at the last write, as JSON. */
  #written = ''

  /** Writes nothing before the first `apply`. */
  static async open(options: QueryHistoryOptions): Promise<QueryHistory> {
    const parse = (json: unknown) => {
      const { success, output } = v.safeParse(savedCounts, json)
      return success ? [output] : undefined
    }
    const text = (): string => history.#written
    const file = await openStateFile(join(options.folder, 'days.json'), { parse, text }, options.log)
    const history: QueryHistory = new QueryHistory(options, file)
    return history
  }

  private constructor(options: QueryHistoryOptions, file: StateFile<SavedCounts>) {
    this.#options = options
    this.#clock = options.clock ?? { now: Date.now, after: realClock.after }
    this.#file = file
    this.statistics = new Statistics(
      file.restored[0] ?? { days: [], steps: [] },
      entry => this.#queries?.add(entry) ?? false,
    )
    this.#written = this.#countsText()
  }

  /** Returns the counts since the start. */
  totals() {
    this.#options.collect()
    return this.statistics.read(this.#clock.now())
  }

  overTime(): SavedCounts {
    this.#options.collect()
    return this.statistics.overTime.read(this.#clock.now())
  }

  /** Returns undefined while the log is off. */
  queries(): SavedQueries | undefined {
    this.#options.collect()
    return this.#queries
  }

  /** Call it only when no other resolver can be using the folder. A log that is switched off is deleted. */
  apply({ queryLog, logDays }: LogSettings): Promise<void> {
    const logBug = (err: unknown): void =>
      this.#options.log.error({ err }, 'saving the counts failed because of a bug')
    this.#stop ??= startInterval(writtenEveryMs, () => this.#write(), logBug, this.#clock)
    this.#options.collect()
    this.statistics.setLevel(queryLog)
    const before = this.#settings
    this.#settings = { queryLog, logDays }
    const isSame = before?.logDays === logDays && (before.queryLog === 'off') === (queryLog === 'off')
    const isFailed = queryLog !== before?.queryLog && this.#queries === undefined
    return isSame && !isFailed ? Promise.resolve() : this.#reopen(false)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#stop === undefined) return
    this.#stop()
    this.#options.collect()
    this.#settings = undefined
    await this.#reopen(false)
    this.#written = this.#countsText()
    await this.#file.close()
    await this.#clockFile?.[Symbol.asyncDispose]()
  }

  #countsText(): string {
    return JSON.stringify({ version: 1, ...this.statistics.overTime.saved() })
  }

  async #write(): Promise<void> {
    await this.queries()?.write()
    const text = this.#countsText()
    if (text === this.#written) return
    this.#written = text
    this.#file.write()
    await this.#file.saved().catch(withoutFault)
  }

  /** Closes the log, and opens the one that the settings ask for. */
  #reopen(isVerified: boolean): Promise<void> {
    const { folder, log, clockHistory = realClockHistory } = this.#options
    return this.#inTurn('', async () => {
      const before = this.#queries
      this.#queries = undefined
      const settings = this.#settings
      const isKept = settings?.queryLog !== 'off' && settings?.logDays !== 0
      try {
        await before?.close({ isKept })
        if (!isKept) await rm(join(folder, 'log'), { recursive: true, force: true })
        if (settings === undefined || settings.queryLog === 'off') return
        if (isKept) this.#clockFile ??= await openClockFile(folder, log)
        const { SavedQueries } = await import('./saved-queries.ts')
        const file = join(folder, 'log', 'queries.sqlite')
        // Reading a whole log takes seconds, so it is verified only after a sign of damage.
        const onDamage = (): void => void (this.#queries === opened && this.#reopen(true))
        const opened = await SavedQueries.open({
          file,
          days: settings.logDays,
          isVerified,
          onDamage,
          onDropped: count => {
            this.statistics.unlogged += count
          },
          now: this.#clock.now,
          clockHistory,
          log,
        })
        this.#queries = opened
      } catch (error) {
        const verb = settings?.queryLog === 'off' ? 'deleted' : 'used'
        log.warn({ what: (error as Error).message }, `the query log cannot be ${verb}`)
      }
    })
  }
}
