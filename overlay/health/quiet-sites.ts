// Finds the sites whose requests have stopped. That is all an edge sees of a proxy that fails for one site.

import { boundedCache } from '../../base/cache-bound.ts'

/** Requests are counted every ten seconds. */
const quietMs = 12_000
const sitesMax = 4096

export class QuietSites {
  readonly #now: () => number
  readonly #sites = boundedCache<string, { readonly requests: number; readonly at: number }>(sitesMax)

  constructor(now: () => number) {
    this.#now = now
  }

  add(label: string, requests: number): void {
    this.#sites.set(label, { requests: requests + (this.#sites.get(label)?.requests ?? 0), at: this.#now() })
  }

  /** Returns the quiet site that had the most requests, and forgets it until its next one. */
  take(): string | undefined {
    const quietSince = this.#now() - quietMs
    let busiest: string | undefined
    let most = 0
    for (const [label, { requests, at }] of this.#sites)
      if (at <= quietSince && requests > most) [busiest, most] = [label, requests]
    if (busiest !== undefined) this.#sites.delete(busiest)
    return busiest
  }
}
