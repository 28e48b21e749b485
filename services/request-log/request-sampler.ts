// Chooses the requests that a worker logs, so that the cost of the log does not grow with the traffic.
//
// Stratified sampling: the successes, client errors and failures of each site have a quota of lines in each window.
// Above it, a line also counts a random number of the following requests, so the counts add up exactly.

import type { EndedRequest } from '../../edge/request-log.ts'
import type { LoggedRequest } from './api.ts'

export const windowMs = 10_000
const quotaMax = 256
/** Lines of all sites in a window, which take about 1 MB. */
const linesMax = 2500

/** Lines of one site. The main thread stores them without parsing. */
export interface Batch {
  readonly tenure: string
  readonly lastAt: number
  /** JSON of `CountedLine[]`. */
  readonly text: string
}

export type CountedLine = readonly [count: number, line: LoggedRequest]

interface SamplerOptions {
  readonly describe: (ended: EndedRequest) => LoggedRequest
  /** Returns a number in [0, 1). */
  readonly random: () => number
  readonly send: (batch: Batch) => void
}

class Stratum {
  /** Requests in this window and in the previous one. */
  seen = 0
  seenBefore = 0
  skipsLeft = 0
  lastAt = 0
  /** As JSON, a line does not retain the head of its request. */
  lines: { count: number; readonly json: string }[] = []
}

export class RequestSampler {
  readonly #options: SamplerOptions
  readonly #sites = new Map<string, readonly Stratum[]>()
  #quota = quotaMax
  #lineCount = 0

  constructor(options: SamplerOptions) {
    this.#options = options
  }

  add(tenure: string, ended: EndedRequest): void {
    let strata = this.#sites.get(tenure)
    if (strata === undefined)
      this.#sites.set(tenure, (strata = [new Stratum(), new Stratum(), new Stratum()]))
    const stratum = strata[ended.status >= 500 ? 2 : ended.status >= 400 ? 1 : 0]!
    stratum.seen++
    if (stratum.skipsLeft-- > 0) stratum.lines[stratum.lines.length - 1]!.count++
    else this.#keep(tenure, stratum, ended)
  }

  #keep(tenure: string, stratum: Stratum, ended: EndedRequest): void {
    const { describe, random } = this.#options
    if (++this.#lineCount > 1.5 * linesMax) {
      this.#lineCount = 0
      this.#quota = Math.ceil(this.#quota / 4)
      // Sending ends the skips of a stratum. With thousands of sites, that would give every request a line.
      this.flush(undefined, 8)
    }
    if (stratum.lines.length >= quotaMax) this.#send(tenure, stratum)
    const line = describe(ended)
    stratum.lines.push({ count: 1, json: JSON.stringify(line) })
    stratum.lastAt = Math.max(stratum.lastAt, line.at)
    // A past spike must not hide later visitors, so the sampling rate follows the requests of this window.
    const meanSkips = Math.min(8 * stratum.seen, Math.max(stratum.seen, stratum.seenBefore) / this.#quota - 1)
    stratum.skipsLeft = Math.floor(2 * meanSkips * random() + random())
  }

  /** Sends the waiting lines of the strata that have at least `linesMin`. */
  flush(tenures: Iterable<string> = this.#sites.keys(), linesMin = 1): void {
    for (const tenure of tenures)
      for (const stratum of this.#sites.get(tenure) ?? [])
        if (stratum.lines.length >= linesMin) this.#send(tenure, stratum)
  }

  /** Sends all lines, and chooses the largest quota at which the same traffic fits into the next window. */
  endWindow(): void {
    this.flush()
    const counts: number[] = []
    for (const [tenure, strata] of this.#sites) {
      if (strata.every(({ seen }) => seen === 0)) this.#sites.delete(tenure)
      for (const stratum of strata) {
        counts.push((stratum.seenBefore = stratum.seen))
        stratum.seen = 0
      }
    }
    const linesAt = (quota: number): number => counts.reduce((sum, count) => sum + Math.min(count, quota), 0)
    this.#lineCount = 0
    this.#quota = quotaMax
    while (this.#quota > 1 && linesAt(this.#quota) > linesMax) this.#quota /= 2
  }

  #send(tenure: string, stratum: Stratum): void {
    const { lines, lastAt } = stratum
    stratum.lines = []
    stratum.lastAt = stratum.skipsLeft = 0
    const text = `[${lines.map(({ count, json }) => `[${count},${json}]`).join()}]`
    this.#options.send({ tenure, lastAt, text })
  }
}
