// What a site used of an edge. Services report it to one meter, which sums it by site, unit and day
// (`services/usage/io/usage-store.ts`); statistics and payments read the sums.
//
// To report: `context.usage.add({ service: 'functions', site: 'mysite', unit: 'cpu-ms', amount: 12.5 })`, with `usage`
// of ServiceContext. One call costs some look-ups in memory. Code that serves thousands of requests a second counts by
// itself and reports in `context.usage.onCollect(() => …)`, which runs before each write and each read.
//
// To read: `context.usage.read('2026-12-23')` returns all sums of that day (UTC), `context.usage.days()` the days.

import { dayMs } from '../../../base/time-units.ts'
import type { Work } from '../../../base/work-in-steps.ts'

/** Each service with its units. A new unit needs a line here, and nothing else. */
export const usageUnits = {
  traffic: {
    requests: 'responses of the site, errors included',
    bytes: 'bytes of bodies and WebSockets that were sent to visitors',
    'edge-bytes': 'bytes of bodies that were sent to other edges, as their shield or home edge',
    checks: 'those of `requests` that have the User-Agent of a check of INXT; statistics leave them out',
    'check-bytes': 'their part of `bytes`',
    'cache-hits': 'responses that needed no other edge and no origin, except blocked ones',
    'uncached-assets': 'requests for static files that went to an origin because it states no lifetime',
    functions: 'responses that functions of the site made',
    'function-ms': 'time until the responses of functions began',
    'distant-store-ms': 'time that calls of functions spent on the way to a distant store and back',
    placed: 'calls of a live version with `placement`, wherever it ran',
    moved: 'those of `placed` that another edge passed to the home edge',
    'store-calls': 'calls of functions to stores, databases and buckets, except reads with `cacheTtl`',
    blocked: 'requests that a rule or a limit refused',
    errors: 'responses with status 400 to 599, except blocked ones',
    'server-errors': 'responses with status 500 to 599',
    'page-views': 'HTML pages sent to browsers',
    'bot-views': 'HTML pages sent to other programs',
    'requests-<country>': 'requests from a country, by its two-letter code; for several visitors a day only',
  },
  storage: { 'byte-hours': 'bytes stored, times hours' },
  functions: {
    requests: 'calls',
    'cpu-ms': 'CPU time',
    'byte-hours': 'memory, times hours',
    errors: 'calls that failed',
  },
  cache: { requests: 'reads and writes', 'byte-hours': 'bytes stored, times hours' },
  hosting: {
    requests: 'requests that were forwarded to the program',
    'cpu-ms': 'CPU time',
    'byte-hours': 'memory and disk, times hours',
    'reserved-cpu-ms': 'CPU cores that the application reserves, times ms',
    'reserved-byte-hours': 'memory that the application reserves, times hours',
  },
} as const satisfies Record<string, Record<string, string>>

/**
 * Retention of traffic details, which are stored separately. Their units are `hour 13`, `hour-errors 13`, `status 404`,
 * `result hit`, `referrer example.org`, `path /about`, and `missing /old` for a path with status 404. For smoke tests,
 * `public HOST/about` counts the GETs of a page that several anonymous visitors have got, and `seen HOST/about` those
 * of any other file or start page. `sent /about` has bytes, `failed /about` server errors, and `slow /about` the ms of
 * slow responses. `miss REASON` has the reasons of edge/cache/miss-reason.ts.
 * `hour-wait 13:00 KEY` and `wait BR KEY` have the keys of waits.ts for an hour and a country.
 */
export const detailDaysMax = 31

/** Returns the day in UTC, as in `2026-12-23`. */
export function dayOf(at: number): string {
  return new Date(at).toISOString().slice(0, 10)
}

/** Returns `count` days, which end with that of `now`. */
export function lastDays(count: number, now: number): string[] {
  return Array.from({ length: count }, (_, i) => dayOf(now - (count - 1 - i) * dayMs))
}

export type UsageService = keyof typeof usageUnits

export interface Usage {
  readonly service: UsageService
  /** Site's label in the registry. */
  readonly site: string
  /** One of `usageUnits`. */
  readonly unit: string
  /** Amount since the last report: non-negative, possibly fractional. */
  readonly amount: number
}

export interface UsageMeter {
  add(usage: Usage): void
}

export interface UsageReader {
  /**
   * Returns the sums of a day (UTC), such as '2026-12-23', ordered by site. With `site`, it returns only what that site
   * used under its present owner.
   */
  read(day: string, site?: string): readonly Usage[]
  /** Returns the days with usage, oldest first. */
  days(): readonly string[]
}

export interface UsageLog extends UsageMeter, UsageReader {
  /** `report` adds what its caller has counted since the last time. */
  onCollect(report: () => void): void
  /** The same for a report that grows with the number of sites. A read may run it again between two steps. */
  onCollectInSteps(report: () => Work<void>): void
}
