// The last lines that the functions or the application of each site printed at this edge, by tenure.

import { LRUCache } from 'lru-cache'

export interface SiteLogLine {
  /** Rises with each line of the edge. */
  readonly id: number
  /** Unix time in ms. */
  readonly at: number
  /** Log level, such as `log`, `warn` or `error`. */
  readonly level: string
  readonly text: string
  /** Set, like the next field, for lines that a function prints during a request. */
  readonly request?: string
  readonly requestId?: string
}

export type LogLine = Omit<SiteLogLine, 'id' | 'at'>

const sitesMax = 1000
const linesMax = 200
/** Limit per site, so that logs take at most 64 MB. */
const charactersMax = 32_000

const lengthOf = ({ text, request = '' }: SiteLogLine): number => text.length + request.length

export class SiteLogs {
  readonly #linesOf = new LRUCache<string, readonly SiteLogLine[]>({ max: sitesMax })
  #id = 0

  add(tenure: string, line: Omit<SiteLogLine, 'id'>): void {
    const lines = [...(this.#linesOf.get(tenure) ?? []), { id: ++this.#id, ...line }].slice(-linesMax)
    let characters = lines.reduce((sum, one) => sum + lengthOf(one), 0)
    while (characters > charactersMax && lines.length > 1) characters -= lengthOf(lines.shift()!)
    this.#linesOf.set(tenure, lines)
  }

  /** Returns the lines after the line `after`. Ids begin again when the edge restarts, and then all lines are new. */
  read(tenure: string, after: number): readonly SiteLogLine[] {
    const lines = this.#linesOf.get(tenure) ?? []
    return after > this.#id ? lines : lines.filter(({ id }) => id > after)
  }
}
