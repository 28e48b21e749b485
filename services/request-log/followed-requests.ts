// The latest requests of the sites whose owners follow them, in memory and without sampling.

import { Fault } from '../../base/fault.ts'
import type { Host } from '../host.ts'
import type { LoggedRequest, RequestLogResponse } from './api.ts'

/** How long a site stays followed after each read. */
const followedMs = 15_000
const sitesMax = 100
/** A command reads each second. */
export const followedLinesMax = 2000

/** What a thread recorded: the number of requests, and the first of them as JSON. */
export interface FollowedLines {
  count: number
  readonly lines: string[]
}

interface Followed {
  lines: { readonly number: number; readonly json: string }[]
  /** Requests are numbered from a time on, so that the numbers rise over a restart. */
  readonly first: number
  last: number
  cancel: () => void
}

/** Tells the threads which tenures are followed, and returns what they have recorded since the last call. */
type Collect = (tenures: string[]) => Promise<ReadonlyMap<string, FollowedLines>[]>

export class FollowedRequests {
  readonly #host: Pick<Host, 'clock' | 'date'>
  readonly #collect: Collect
  readonly #sites = new Map<string, Followed>()

  constructor(host: Pick<Host, 'clock' | 'date'>, collect: Collect) {
    this.#host = host
    this.#collect = collect
  }

  /** Fault net/limited if too many sites are followed. */
  async read(tenure: string, after: number | undefined): Promise<RequestLogResponse> {
    const followed = this.#follow(tenure)
    await this.#update()
    const { lines, first, last } = followed
    const from = Math.min(last, Math.max(first, after ?? last))
    const requests = lines
      .filter(({ number }) => number > from)
      .map(({ json }): LoggedRequest => JSON.parse(json))
    return { last, dropped: last - from - requests.length, requests }
  }

  async #update(): Promise<void> {
    for (const recorded of await this.#collect([...this.#sites.keys()]))
      for (const [tenure, { count, lines }] of recorded) {
        const followed = this.#sites.get(tenure)
        if (followed === undefined || count === 0) continue
        const added = lines.map((json, i) => ({ number: followed.last + i + 1, json }))
        followed.lines = [...followed.lines, ...added].slice(-followedLinesMax)
        followed.last += count
      }
  }

  #follow(tenure: string): Followed {
    const { clock, date } = this.#host
    if (!this.#sites.has(tenure) && this.#sites.size >= sitesMax)
      throw new Fault(
        'net/limited',
        `the requests of ${sitesMax} sites are being followed at this edge already`,
      )
    const first = 1000 * Math.round(date())
    const followed = this.#sites.get(tenure) ?? { lines: [], first, last: first, cancel() {} }
    followed.cancel()
    followed.cancel = clock.after(followedMs, () => {
      this.#sites.delete(tenure)
      void this.#update()
    })
    this.#sites.set(tenure, followed)
    return followed
  }
}
