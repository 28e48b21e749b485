// How far an edge knows the purges of each site: the number of the last one from each source, as in a version vector.
//
// A source is one run of the edge that accepted the purge. Numbers only rise, so two edges can compare their tables in
// any order and any number of times.

import { LRUCache } from 'lru-cache'
import * as v from 'valibot'
import { type Infer, nonNegative, wholeNumber } from '../../base/schema.ts'

export const countsMax = 10_000

export const purgeCount = v.object({
  site: v.pipe(v.string(), v.regex(/^[a-z0-9-]{1,63}$/)),
  source: v.pipe(v.string(), v.regex(/^\w{1,40}$/)),
  number: wholeNumber,
  /** Time since the reporting edge learned of the purge. */
  ageMs: nonNegative,
})

export type PurgeCount = Infer<typeof purgeCount>
export type Mark = Omit<PurgeCount, 'ageMs'>

export class PurgeCounts {
  /** Reading does not count as use, so the order is that of the changes. */
  readonly #counts = new LRUCache<string, Mark & { readonly at: number }>({ max: countsMax })

  numberOf({ site, source }: Omit<Mark, 'number'>): number {
    return this.#counts.peek(`${site} ${source}`)?.number ?? 0
  }

  raise({ site, source, number }: Mark, now: number): void {
    if (number > this.numberOf({ site, source }))
      this.#counts.set(`${site} ${source}`, { site, source, number, at: now })
  }

  /** Returns all counts, the oldest first. */
  marks(): Mark[] {
    return [...this.#counts.values()].map(({ at, ...mark }) => mark).reverse()
  }

  changedWithin(ms: number, now: number): PurgeCount[] {
    const changed: PurgeCount[] = []
    for (const { at, ...mark } of this.#counts.values()) {
      if (now - at > ms) break
      changed.push({ ...mark, ageMs: Math.round(now - at) })
    }
    return changed
  }
}
