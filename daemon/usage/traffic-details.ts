// Counts the requests of each site by hour, status, cache result and path. The units are those of base/usage.ts.
//
// Visitors choose the paths, so a path is named only after several requests on a day. That number doubles with every
// twenty names. A scan thus adds few rows, a page that becomes popular in the evening is still named, and an address
// that is used once, such as one with a token, never reaches the disk.

import { crc32 } from 'node:zlib'
import { isSafeToRequest } from '../../base/smoke-test-paths.ts'
import type { UsageLog } from '../../base/usage.ts'
import type { Work } from '../../base/work-in-steps.ts'
import type { RequestDetails } from './traffic-counter.ts'

const requestsMin = 2
const namesPerDoubling = 20
/** Limit per site on paths not yet named. Beyond it, the rarer half is dropped. */
const unnamedMax = 500
/** Limit on the paths in memory for all sites. Further ones are not counted. */
const pathsMax = 100_000
const hourMs = 3_600_000

interface PathCount {
  requests: number
  isNamed: boolean
  /** Of a page that worked: a short hash of its only visitor's address, or that it has had several. */
  visitor?: number | 'several'
}

interface Paths {
  readonly counts: Map<string, PathCount>
  named: number
}

interface SiteCounts {
  readonly statuses: Map<number, number>
  readonly results: Map<string, number>
  readonly path: Paths
  readonly missing: Paths
  /** The keys begin with the host. */
  readonly worked: Paths
}

export class TrafficDetails {
  readonly #usage: Pick<UsageLog, 'add'>
  readonly #now: () => number
  readonly #sites = new Map<string, SiteCounts>()
  #paths = 0
  #day = 0

  constructor(usage: Pick<UsageLog, 'add' | 'onCollectInSteps'>, now: () => number) {
    this.#usage = usage
    this.#now = now
    usage.onCollectInSteps(() => this.#report())
  }

  add(site: string, details: RequestDetails, host: string): void {
    const counts = this.#countsOf(site)
    const { statuses, results } = counts
    // This fixes the owner for whom the requests count, in case the name is sold before the next report.
    if (statuses.size === 0) this.#usage.add({ service: 'traffic', site, unit: 'requests', amount: 0 })
    for (const [status, count] of details.statuses) statuses.set(status, (statuses.get(status) ?? 0) + count)
    for (const [result, count] of details.results) results.set(result, (results.get(result) ?? 0) + count)
    for (const kind of ['path', 'missing'] as const)
      for (const [path, count] of details[kind]) this.#countPath(counts[kind], path, count)
    for (const [path, { requests, onlyClient }] of details.worked) {
      this.#countPath(counts.path, path, requests)
      const page = isSafeToRequest(path) ? this.#countPath(counts.worked, host + path, requests) : undefined
      if (page === undefined) continue
      const visitor = onlyClient === undefined ? 'several' : crc32(onlyClient) % 4096
      page.visitor = (page.visitor ?? visitor) === visitor ? visitor : 'several'
    }
  }

  #countsOf(site: string): SiteCounts {
    let counts = this.#sites.get(site)
    if (counts === undefined) {
      const paths = (): Paths => ({ counts: new Map(), named: 0 })
      counts = { statuses: new Map(), results: new Map(), path: paths(), missing: paths(), worked: paths() }
      this.#sites.set(site, counts)
    }
    return counts
  }

  #countPath(paths: Paths, path: string, requests: number): PathCount | undefined {
    let count = paths.counts.get(path)
    if (count !== undefined) count.requests += requests
    else {
      if (paths.counts.size - paths.named >= unnamedMax) this.#forgetRare(paths)
      if (this.#paths >= pathsMax) return undefined
      this.#paths++
      count = { requests, isNamed: false }
      paths.counts.set(path, count)
    }
    return count
  }

  #forgetRare(paths: Paths): void {
    for (const [path] of unnamedOf(paths).slice(unnamedMax / 2)) {
      paths.counts.delete(path)
      this.#paths--
    }
  }

  *#report(): Work<void> {
    const hours = Math.floor(this.#now() / hourMs)
    const today = Math.floor(hours / 24)
    const isNewDay = this.#day !== 0 && today !== this.#day
    for (const site of [...this.#sites.keys()]) {
      const counts = this.#sites.get(site)
      if (counts === undefined) continue
      if (counts.statuses.size > 0) this.#reportSite(site, counts, hours % 24)
      if (isNewDay) {
        this.#sites.delete(site)
        this.#paths -= counts.path.counts.size + counts.missing.counts.size + counts.worked.counts.size
      }
      yield
    }
    this.#day = today
  }

  #reportSite(site: string, counts: SiteCounts, hour: number): void {
    const add = (unit: string, amount: number): void =>
      this.#usage.add({ service: 'traffic', site, unit, amount })
    for (const [status, requests] of counts.statuses) {
      add(`status ${status}`, requests)
      add(`hour ${hour}`, requests)
      if (status >= 400) add(`hour-errors ${hour}`, requests)
    }
    for (const [result, requests] of counts.results) add(`result ${result}`, requests)
    counts.statuses.clear()
    counts.results.clear()
    for (const kind of ['path', 'missing', 'worked'] as const) {
      const paths = counts[kind]
      for (const [, count] of unnamedOf(paths)) {
        if (count.requests < requestsMin * 2 ** Math.floor(paths.named / namesPerDoubling)) continue
        count.isNamed = true
        paths.named++
      }
      for (const [path, count] of paths.counts) {
        if (!count.isNamed || count.requests === 0) continue
        add(`${kind} ${path}`, count.requests)
        if (count.visitor === 'several') add(`shared ${path}`, 1)
        count.requests = 0
      }
    }
  }
}

/** The most frequent path is first, but pages with several visitors precede those of a single one. */
function unnamedOf({ counts }: Paths): [string, PathCount][] {
  const isShared = ({ visitor }: PathCount): number => Number(visitor === 'several')
  return [...counts]
    .filter(([, { isNamed }]) => !isNamed)
    .sort(([, a], [, b]) => isShared(b) - isShared(a) || b.requests - a.requests)
}
