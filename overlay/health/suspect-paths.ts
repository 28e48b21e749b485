// Chooses which failed requests of visitors are checked next.
//
// Anybody can cause failures in any number, so clients take turns, and each has a limited number of suspects. Among
// those of one client, the most frequent comes first.

import { LRUCache } from 'lru-cache'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import { integerBelow, type Random } from '../../base/random.ts'
import { checksFor, type PathCheck, type VisitorFailure } from './path-checks.ts'

interface Suspect {
  readonly key: string
  check: PathCheck
  count: number
  failedAt: number
}

interface Client {
  readonly suspects: Map<string, Suspect>
  /** Time of its last turn, or of its arrival. */
  servedAt: number
}

interface Site {
  readonly firstAt: number
  lastAt: number
  /** Time of the last good response of an origin or a function. */
  succeededAt: number
}

const clientsMax = 256
const suspectsPerClientMax = 32
const sitesMax = 4096
/** Errors must recur within this range, so that a restart of an application causes no request. */
const recurMs = { min: 5000, max: 300_000 }
const forgetMs = 60_000
/** Pause before the same check is made again. */
const pauseMs = 15_000
const siteBudget = { perS: 0.25, burst: 6, clientsMax: sitesMax }
const succeededMs = 30_000

export class SuspectPaths {
  readonly #now: () => number
  readonly #random: Random
  readonly #clients = new LRUCache<string, Client>({ max: clientsMax })
  readonly #sites = new LRUCache<string, Site>({ max: sitesMax })
  readonly #takenAt = new LRUCache<string, number>({ max: 1024 })
  readonly #budget = new RateLimiter(siteBudget)

  constructor(now: () => number, random: Random) {
    this.#now = now
    this.#random = random
  }

  add(failure: VisitorFailure): void {
    const now = this.#now()
    const site = this.#sites.get(failure.label)
    if (site !== undefined && now - site.lastAt <= recurMs.max) site.lastAt = now
    else this.#sites.set(failure.label, { firstAt: now, lastAt: now, succeededAt: -Infinity })
    const client = this.#clients.get(failure.client) ?? {
      suspects: new Map<string, Suspect>(),
      servedAt: now,
    }
    this.#clients.set(failure.client, client)
    for (const [key, check] of checksFor(failure)) {
      const count = (client.suspects.get(key)?.count ?? 0) + 1
      if (count === 1) this.#makeRoom(client)
      client.suspects.set(key, { key, check, count, failedAt: now })
    }
  }

  addSuccess(label: string): void {
    const site = this.#sites.peek(label)
    if (site !== undefined) site.succeededAt = this.#now()
  }

  /** Whether an origin or a function of the site has lately given a visitor a good response. */
  hasSucceeded(label: string): boolean {
    return this.#now() - (this.#sites.peek(label)?.succeededAt ?? -Infinity) < succeededMs
  }

  /** Returns up to `countMax` checks of the sites for which `isWanted` is true, and forgets them. */
  take(countMax: number, isWanted: (label: string) => boolean): PathCheck[] {
    const now = this.#now()
    const taken: PathCheck[] = []
    for (const [name, client] of [...this.#clients].sort(([, a], [, b]) => a.servedAt - b.servedAt)) {
      if (taken.length >= countMax) break
      for (const { key, failedAt } of client.suspects.values())
        if (now - failedAt > forgetMs) client.suspects.delete(key)
      if (client.suspects.size === 0) this.#clients.delete(name)
      const suspect = [...client.suspects.values()]
        .filter(one => this.#isDue(one, now) && isWanted(one.check.label))
        .sort((a, b) => b.count - a.count)
        .find(({ check }) => this.#budget.take(check.label, now))
      if (suspect === undefined) continue
      client.suspects.delete(suspect.key)
      client.servedAt = now
      this.#takenAt.set(suspect.key, now)
      taken.push(suspect.check)
    }
    return taken
  }

  #isDue({ key, check }: Suspect, now: number): boolean {
    const { firstAt = 0, lastAt = 0 } = this.#sites.peek(check.label) ?? {}
    return lastAt - firstAt >= recurMs.min && now - (this.#takenAt.peek(key) ?? -Infinity) >= pauseMs
  }

  /** Drops one of the rarest suspects by chance, so that a flood does not always remove a new one before it recurs. */
  #makeRoom({ suspects }: Client): void {
    if (suspects.size < suspectsPerClientMax) return
    const all = [...suspects.values()]
    const least = Math.min(...all.map(({ count }) => count))
    const rarest = all.filter(({ count }) => count === least)
    suspects.delete(rarest[integerBelow(this.#random, rarest.length)]!.key)
  }
}
