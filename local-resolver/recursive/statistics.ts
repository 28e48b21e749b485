// Counts what the resolver did, for its page and `inxt resolver status`. Names of queries are only kept where the user
// needs them: blocked ones, and the log if it is switched on.

import { boundedCache } from '../../base/cache-bound.ts'
import { type Name, nameText } from '../../resolver/wire/name.ts'
import type { ResolverStatus } from '../api/status.ts'
import { CountsOverTime, type SavedCounts } from './counts-over-time.ts'
import { type LogEntry, loggedQueryOf, type Outcome, type QueryResult } from './query-outcome.ts'

/** `names` leaves out the clients. */
export type LogLevel = 'off' | 'names' | 'clients'

const blockedMax = 1000
const blockedShown = 12
const clientsMax = 1000
const latestMax = 200
/** Bounds what a flood writes to disk. Further queries are only counted. */
const loggedPerSecondMax = 5000

/** All times are those of the system clock, in ms. */
export class Statistics {
  readonly overTime: CountsOverTime
  readonly results: Record<QueryResult, number> = { blocked: 0, failed: 0, cached: 0, resolved: 0 }
  /** First and last query, by client address. Only at the level `clients`: a time identifies a logged query. */
  readonly clients = boundedCache<string, { readonly firstAt: number; lastAt: number }>(clientsMax)
  /** Queries that the log has missed while it was on. */
  unlogged = 0
  readonly #log: (entry: LogEntry) => boolean
  readonly #blocked = boundedCache<Name, { list: string; count: number }>(blockedMax)
  #level: LogLevel = 'off'
  #latest: LogEntry[] = []
  #stale = 0
  #secure = 0
  #loggedSecond = 0
  #loggedCount = 0

  /** `log` returns whether it has taken the entry. */
  constructor(saved: SavedCounts, log: (entry: LogEntry) => boolean) {
    this.overTime = new CountsOverTime(saved)
    this.#log = log
  }

  setLevel(level: LogLevel): void {
    this.#level = level
    if (level === 'off') this.#latest = []
    if (level !== 'clients') this.clients.clear()
  }

  count(outcome: Outcome, client: string, at: number, tookMs: number): void {
    this.results[outcome.result]++
    this.overTime.count(outcome.result, at)
    if (outcome.isStale) this.#stale++
    if (outcome.verdict === 'secure' || outcome.verdict === 'proved') this.#secure++
    if (outcome.result === 'blocked') this.#countBlocked(outcome)
    if (this.#level === 'clients') this.#noteClient(client, at)
    if (this.#level === 'off' || !this.#mayLog(at)) return
    const entry = { outcome, client: this.#level === 'clients' ? client : '', at, tookMs }
    if (this.#latest.push(entry) === 2 * latestMax) this.#latest = this.#latest.slice(latestMax)
    if (!this.#log(entry)) this.unlogged++
  }

  /** The newest query comes first. */
  read(now: number): ResolverStatus['statistics'] {
    const { blocked, failed, cached, resolved } = this.results
    const top = [...this.#blocked]
      .reverse()
      .sort((a, b) => b[1].count - a[1].count)
      .slice(0, blockedShown)
    return {
      queries: blocked + failed + cached + resolved,
      cached,
      blocked,
      failed,
      stale: this.#stale,
      secure: this.#secure,
      perSecond: this.overTime.perSecond(now),
      topBlocked: top.map(([name, { list, count }]) => ({ name: nameText(name), list, count })),
      log: this.#latest.slice(-latestMax).reverse().map(loggedQueryOf),
    }
  }

  /** Keeps the names that were blocked last. */
  #countBlocked({ name, blockedBy }: Outcome): void {
    const known = this.#blocked.peek(name) ?? { list: blockedBy, count: 0 }
    known.count++
    this.#blocked.set(name, known)
  }

  #noteClient(client: string, at: number): void {
    const known = this.clients.peek(client)
    if (known !== undefined) known.lastAt = at
    else this.clients.set(client, { firstAt: at, lastAt: at })
  }

  #mayLog(at: number): boolean {
    const second = Math.floor(at / 1000)
    if (second !== this.#loggedSecond) {
      this.#loggedSecond = second
      this.#loggedCount = 0
    }
    if (++this.#loggedCount <= loggedPerSecondMax) return true
    this.unlogged++
    return false
  }
}
