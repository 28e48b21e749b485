// The last lines that the functions of each site printed at this edge, for their owner.

import { LRUCache } from 'lru-cache'

export interface SiteLogLine {
  /** Rises with each line of the edge. */
  readonly id: number
  /** ms since the epoch. */
  readonly at: number
  /** log, info, warn, error … */
  readonly level: string
  readonly text: string
}

const sitesMax = 1000
const linesMax = 200
/** Limit for all lines of a site, so that logs take at most 64 MB. */
const charactersMax = 32_000

export class SiteLogs {
  readonly #linesOf = new LRUCache<string, readonly SiteLogLine[]>({ max: sitesMax })
  #id = 0

  add(site: string, line: Omit<SiteLogLine, 'id'>): void {
    const lines = [...(this.#linesOf.get(site) ?? []), { id: ++this.#id, ...line }].slice(-linesMax)
    let characters = lines.reduce((sum, { text }) => sum + text.length, 0)
    while (characters > charactersMax && lines.length > 1) characters -= lines.shift()!.text.length
    this.#linesOf.set(site, lines)
  }

  /** The lines after the line `after`. After a restart of the edge, ids begin again: then all lines are new. */
  read(site: string, after: number): readonly SiteLogLine[] {
    const lines = this.#linesOf.get(site) ?? []
    return after > this.#id ? lines : lines.filter(({ id }) => id > after)
  }
}
