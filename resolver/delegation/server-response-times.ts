// Response times of name servers: which one to query next, and how long to wait before the next one is queried too.
//
// The estimate is that of TCP (RFC 6298): a smoothed time and its deviation. A server without an estimate is expected
// to be as far away as the last ones, and as unreachable as the last ones of its address family. So the resolver adapts
// to a satellite link, and to a network without IPv4 or IPv6.

import { boundedCache } from '../../base/cache-bound.ts'

export interface ServerTime {
  readonly server: string
  /** Null if the server has never answered. */
  readonly ms: number | null
  /** Timeouts since the last answer. */
  readonly failures: number
}

interface Entry {
  smoothedMs: number | undefined
  deviationMs: number
  failures: number
  /** The number of the last report about this server. */
  turn: number
  answerCount: number
  failureCount: number
}

/** Random choice among servers within a band makes forging answers harder (RFC 5452 §9.1). */
const bandMs = 40
const firstTimeoutMs = 400
const timeoutMaxMs = 3000
const doublingsMax = 6
const serversMax = 5000

export class ServerTimes {
  readonly #entries = boundedCache<string, Entry>(serversMax)
  /** The failures since the last answer, for IPv4 and IPv6. */
  readonly #familyFailures: [number, number] = [0, 0]
  /** The smoothed time of all servers. */
  #linkMs: number | undefined
  #turn = 0

  readonly #timeoutMinMs: number

  constructor(timeoutMinMs = 250) {
    this.#timeoutMinMs = timeoutMinMs
  }

  /** Lower values are better. */
  rank(server: string): number {
    const { smoothedMs, failures = 0 } = this.#entries.peek(server) ?? {}
    if (smoothedMs !== undefined)
      return Math.floor((1 + smoothedMs / bandMs) * 2 ** Math.min(failures, doublingsMax))
    return 2 * 2 ** Math.min(failures + this.#familyFailures[familyOf(server)], doublingsMax)
  }

  /** Returns after what time an answer is overdue. */
  timeoutMs(server: string): number {
    const { smoothedMs, deviationMs = 0 } = this.#entries.peek(server) ?? {}
    const wantedMs =
      smoothedMs === undefined
        ? Math.max(firstTimeoutMs, 1.5 * (this.#linkMs ?? 0))
        : Math.max(1.25 * smoothedMs, smoothedMs + 4 * deviationMs)
    return Math.min(timeoutMaxMs, Math.max(this.#timeoutMinMs, wantedMs))
  }

  prefersIpv6(): boolean {
    return this.#familyFailures[0] > this.#familyFailures[1]
  }

  /** `tookMs` is undefined if the answer is overdue. A late answer is reported too. */
  report(server: string, tookMs: number | undefined): void {
    let entry = this.#entries.peek(server)
    if (entry === undefined) {
      entry = { smoothedMs: undefined, deviationMs: 0, failures: 0, turn: 0, answerCount: 0, failureCount: 0 }
      this.#entries.set(server, entry)
    }
    entry.turn = ++this.#turn
    if (tookMs === undefined) {
      entry.failures++
      entry.failureCount++
      this.#familyFailures[familyOf(server)]++
      return
    }
    entry.failures = 0
    entry.answerCount++
    this.#familyFailures[familyOf(server)] = 0
    const { smoothedMs = tookMs } = entry
    entry.deviationMs += (Math.abs(tookMs - smoothedMs) - entry.deviationMs) / 4
    entry.smoothedMs = smoothedMs + (tookMs - smoothedMs) / 8
    this.#linkMs = ((this.#linkMs ?? tookMs) + tookMs) / 2
  }

  /** Returns the servers that were queried last, the latest first. */
  read(countMax: number): ServerTime[] {
    return [...this.#entries]
      .sort(([, a], [, b]) => b.turn - a.turn)
      .slice(0, countMax)
      .map(([server, { smoothedMs = null, failures }]) => ({ server, ms: smoothedMs, failures }))
  }

  /** Returns the smoothed time of a server, and its counts in this network. */
  totalsOf(server: string): { ms: number | undefined; answers: number; failures: number } {
    const { smoothedMs, answerCount = 0, failureCount = 0 } = this.#entries.peek(server) ?? {}
    return { ms: smoothedMs, answers: answerCount, failures: failureCount }
  }

  /** The times of one network say nothing about the next one. */
  clear(): void {
    this.#entries.clear()
    this.#familyFailures.fill(0)
    this.#linkMs = undefined
  }
}

function familyOf(server: string): 0 | 1 {
  return server.includes(':') ? 1 : 0
}
