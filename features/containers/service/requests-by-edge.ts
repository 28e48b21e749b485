// Which edges send requests to the applications of this machine, so that further machines start near them.

import { LRUCache } from 'lru-cache'

const appsMax = 1000
const edgesMax = 1000
/** Number of edges in a report, which lists those with the most requests. */
const listedMax = 8
const halfLifeMs = 30_000

interface Counts {
  readonly byEdge: LRUCache<string, number>
  halvedAt: number
}

export class Visitors {
  readonly #apps = new LRUCache<string, Counts>({ max: appsMax })

  /** Parts of a request from another edge count as requests. `now` is a steady clock in ms. */
  add(name: string, edge: string, now: number, count = 1): void {
    const { byEdge } = this.#countsOf(name, now)
    byEdge.set(edge, count + (byEdge.get(edge) ?? 0))
  }

  /** Returns the recent requests by edge. */
  of(name: string, now: number): Readonly<Record<string, number>> {
    const all = [...this.#countsOf(name, now).byEdge.entries()].filter(([, count]) => count >= 1)
    return Object.fromEntries(
      all
        .sort(([, a], [, b]) => b - a)
        .slice(0, listedMax)
        .map(([edge, count]) => [edge, Math.round(count)]),
    )
  }

  #countsOf(name: string, now: number): Counts {
    const counts = this.#apps.get(name) ?? { byEdge: new LRUCache({ max: edgesMax }), halvedAt: now }
    this.#apps.set(name, counts)
    const halvings = Math.floor((now - counts.halvedAt) / halfLifeMs)
    if (halvings === 0) return counts
    counts.halvedAt += halvings * halfLifeMs
    for (const [edge, count] of [...counts.byEdge.entries()]) counts.byEdge.set(edge, count / 2 ** halvings)
    return counts
  }
}
