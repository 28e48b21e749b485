// What visitors have lately got from the sites and origins at this edge, and which sites are due for a check.
//
// Anybody can cause failures in any number, so sites take turns, and each is checked at a fixed pace.

import { boundedCache } from '../../base/cache-bound.ts'

/** `unreachable`: the edge has no connection to the origin, or may not make one. No request can provoke that. */
export type OriginEvent = 'asked' | 'answered' | 'unreachable'

export interface FailedSite {
  readonly label: string
  /** The host of the last failed request, which the visitor has chosen. */
  readonly host: string
}

interface Site extends FailedSite {
  readonly firstAt: number
  readonly lastAt: number
  takenAt: number
  /** Time of the last good response of an origin or a function. */
  succeededAt: number
}

const sitesMax = 4096
/** Errors must recur within this range, so that a single one causes no request. */
const recurMs = { min: 5000, max: 300_000 }
/** Pause between two rounds of checks of a site. */
const pauseMs = 15_000
const succeededMs = 30_000

export class RealAnswers {
  readonly #now: () => number
  readonly #sites = boundedCache<string, Site>(sitesMax)
  readonly #eventAt = boundedCache<string, number>(4 * sitesMax)

  constructor(now: () => number) {
    this.#now = now
  }

  /** Takes a request that got a server error, or has waited long for its response. */
  addFailure({ label, host }: FailedSite): void {
    const now = this.#now()
    const known = this.#sites.get(label)
    const site = known !== undefined && now - known.lastAt <= recurMs.max ? known : undefined
    const { firstAt = now, takenAt = now - pauseMs, succeededAt = -Infinity } = site ?? {}
    this.#sites.set(label, { label, host, firstAt, lastAt: now, takenAt, succeededAt })
  }

  addSuccess(label: string): void {
    const site = this.#sites.peek(label)
    if (site !== undefined) site.succeededAt = this.#now()
  }

  addOriginEvent(label: string, origin: string, event: OriginEvent): void {
    this.#eventAt.set(`${label} ${origin} ${event}`, this.#now())
  }

  /** Returns Infinity if there has been no such event. */
  msSince(label: string, origin: string, event: OriginEvent): number {
    return this.#now() - (this.#eventAt.peek(`${label} ${origin} ${event}`) ?? -Infinity)
  }

  /** Whether an origin or a function of the site has lately given a visitor a good response. */
  hasSucceeded(label: string): boolean {
    return this.#now() - (this.#sites.peek(label)?.succeededAt ?? -Infinity) < succeededMs
  }

  /** Returns up to `countMax` sites that have failed again since their last turn. */
  takeDue(countMax: number, isWanted: (label: string) => boolean): FailedSite[] {
    const now = this.#now()
    const isDue = ({ label, firstAt, lastAt, takenAt }: Site): boolean =>
      lastAt - firstAt >= recurMs.min && lastAt - takenAt >= pauseMs && isWanted(label)
    const due = [...this.#sites.values()].filter(isDue).sort((a, b) => a.takenAt - b.takenAt)
    const taken = due.slice(0, countMax)
    for (const site of taken) site.takenAt = now
    return taken
  }
}
