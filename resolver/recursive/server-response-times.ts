// Response times of name servers: which one to query next, and how long to wait for it.
//
// The estimate is that of TCP (RFC 6298): a smoothed time and its deviation. Each time-out doubles what is expected of
// a server, so that a dead one is queried rarely and found again when it is back.

export interface ServerTimes {
  /** Lower values are better. Servers that differ by less than a band are equal. */
  rank(server: string): number
  /** Returns how long to wait for an answer. */
  timeoutMs(server: string): number
  /** `tookMs` is undefined if no answer came. */
  report(server: string, tookMs: number | undefined): void
  /** Returns the servers that were queried last, for display. */
  read(): readonly {
    readonly server: string
    readonly ms: number
    readonly hasAnswered: boolean
    /** This counts the time-outs since the last answer. */
    readonly failures: number
  }[]
}

interface Entry {
  smoothedMs: number
  deviationMs: number
  failures: number
  hasAnswered: boolean
}

/** Random choice among servers within a band makes forging answers harder (RFC 5452 §9.1). */
const bandMs = 40
const firstTimeoutMs = 600
const timeoutMinMs = 250
const timeoutMaxMs = 1600
const serversMax = 5000

export function createServerTimes(): ServerTimes {
  const entries = new Map<string, Entry>()
  return {
    rank(server) {
      const entry = entries.get(server)
      if (entry === undefined) return 1
      return Math.floor((entry.smoothedMs * 2 ** Math.min(entry.failures, 6)) / bandMs)
    },
    timeoutMs(server) {
      const entry = entries.get(server)
      if (entry === undefined) return firstTimeoutMs
      const wantedMs = (entry.smoothedMs + 4 * entry.deviationMs) * 2 ** Math.min(entry.failures, 3)
      return Math.min(timeoutMaxMs, Math.max(timeoutMinMs, wantedMs))
    },
    report(server, tookMs) {
      const entry = entries.get(server) ?? {
        smoothedMs: tookMs ?? bandMs,
        deviationMs: (tookMs ?? 0) / 2,
        failures: 0,
        hasAnswered: false,
      }
      entries.delete(server)
      entries.set(server, entry)
      if (entries.size > serversMax) entries.delete(entries.keys().next().value!)
      if (tookMs === undefined) {
        entry.failures++
        return
      }
      entry.failures = 0
      entry.hasAnswered = true
      entry.deviationMs += (Math.abs(tookMs - entry.smoothedMs) - entry.deviationMs) / 4
      entry.smoothedMs += (tookMs - entry.smoothedMs) / 8
    },
    read: () =>
      [...entries]
        .map(([server, { smoothedMs, failures, hasAnswered }]) => {
          return { server, ms: smoothedMs, hasAnswered, failures }
        })
        .reverse(),
  }
}
