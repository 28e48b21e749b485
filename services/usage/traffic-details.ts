// Counts the requests of each site by hour, status, cache result, reason for a miss, path and referrer, in the units of
// services/usage/api/usage.ts.
//
// Visitors choose the paths, so only frequent ones are stored (frequent-keys.ts). An address that is used once, such
// as one with a token, reaches the disk only if its response was large or slow.

import { crc32 } from 'node:zlib'
import type { Work } from '../../base/work-in-steps.ts'
import { isPlainPath } from '../../edge/sites/smoke-test-paths.ts'
import type { UsageLog } from './api/usage.ts'
import { addCount, type Waits } from './api/waits.ts'
import { FrequentKeys, type KeyRules, type KeySpace } from './frequent-keys.ts'
import { publicClientsMin, type RequestDetails } from './traffic-counter.ts'

const rules: KeyRules = { requestsMin: 2, namesPerDoubling: 20, unnamedMax: 500, sharedMax: 100_000 }
/** A host is no secret, and most referrers of a small site send one visitor. */
const referrerRules: KeyRules = { ...rules, requestsMin: 1 }
const requestKinds = ['path', 'missing', 'failed', 'sent', 'slow', 'miss'] as const
const plainKinds = [...requestKinds, 'referrer'] as const
const hourMs = 3_600_000

/** `clients` are short hashes of anonymous clients, and `isKnown` marks a file or a start page. */
type Pages = FrequentKeys<{ clients: Set<number>; isKnown: boolean }>

interface SiteCounts extends Readonly<Record<(typeof plainKinds)[number], FrequentKeys>> {
  readonly statuses: Map<number, number>
  readonly results: Map<string, number>
  readonly waits: Waits
  /** The keys begin with the host. */
  readonly worked: Pages
  errors: number
  hasNews: boolean
}

type IsOwnHost = (site: string, host: string) => boolean

export class TrafficDetails {
  readonly #usage: Pick<UsageLog, 'add'>
  readonly #now: () => number
  readonly #isOwnHost: IsOwnHost
  readonly #sites = new Map<string, SiteCounts>()
  readonly #space: KeySpace = { rules, keys: 0 }
  readonly #referrerSpace: KeySpace = { rules: referrerRules, keys: 0 }
  readonly #byteSpace: KeySpace = { rules: { ...rules, requestsMin: 2 ** 20 }, keys: 0 }
  readonly #msSpace: KeySpace = { rules: { ...rules, requestsMin: 1000 }, keys: 0 }
  #day = 0

  constructor(usage: Pick<UsageLog, 'add' | 'onCollectInSteps'>, now: () => number, isOwnHost: IsOwnHost) {
    this.#isOwnHost = isOwnHost
    this.#usage = usage
    this.#now = now
    usage.onCollectInSteps(() => this.#report())
  }

  add(site: string, details: RequestDetails, host: string): void {
    const counts = this.#countsOf(site)
    const { statuses, results } = counts
    // This fixes the owner for whom the requests count, in case the name is sold before the next report.
    if (!counts.hasNews) this.#usage.add({ service: 'traffic', site, unit: 'requests', amount: 0 })
    counts.hasNews = true
    for (const [status, count] of details.statuses) addCount(statuses, status, count)
    for (const [result, count] of details.results) addCount(results, result, count)
    counts.errors += details.errors
    for (const [referrer, count] of details.pages.referrers)
      if (!this.#isOwnHost(site, referrer)) counts.referrer.add(referrer.replace(/^www\./, ''), count)
    for (const kind of requestKinds) for (const [path, count] of details[kind]) counts[kind].add(path, count)
    for (const waits of details.waits.values())
      for (const [key, count] of waits) addCount(counts.waits, key, count)
    for (const [path, { requests, anonymousClients, isFile }] of details.worked) {
      counts.path.add(path, requests)
      const isKnown = isFile || path === '/'
      if (!isPlainPath(path) || !(isKnown || anonymousClients.length > 0)) continue
      const page = counts.worked.add(host + path, requests)
      if (page === undefined || page.isPreferred) continue
      page.isKnown ||= isKnown
      page.clients ??= new Set()
      for (const client of anonymousClients) page.clients.add(crc32(client) % 4096)
      page.isPreferred = page.clients.size >= publicClientsMin
    }
  }

  #countsOf(site: string): SiteCounts {
    let counts = this.#sites.get(site)
    if (counts === undefined) {
      const paths = (): Pages => new FrequentKeys(this.#space)
      counts = {
        statuses: new Map(),
        results: new Map(),
        path: paths(),
        missing: paths(),
        failed: paths(),
        miss: paths(),
        sent: new FrequentKeys(this.#byteSpace),
        slow: new FrequentKeys(this.#msSpace),
        waits: new Map(),
        worked: paths(),
        referrer: new FrequentKeys(this.#referrerSpace),
        errors: 0,
        hasNews: false,
      }
      this.#sites.set(site, counts)
    }
    return counts
  }

  *#report(): Work<void> {
    const hours = Math.floor(this.#now() / hourMs)
    const today = Math.floor(hours / 24)
    const isNewDay = this.#day !== 0 && today !== this.#day
    for (const site of [...this.#sites.keys()]) {
      const counts = this.#sites.get(site)
      if (counts === undefined) continue
      if (counts.hasNews) this.#reportSite(site, counts, hours % 24)
      if (isNewDay) {
        this.#sites.delete(site)
        for (const kind of [...plainKinds, 'worked'] as const) counts[kind].clear()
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
      addCount(counts.waits, 'all', requests)
    }
    for (const [key, count] of counts.waits) add(`hour-wait ${`${hour}`.padStart(2, '0')}:00 ${key}`, count)
    counts.waits.clear()
    if (counts.errors > 0) add(`hour-errors ${hour}`, counts.errors)
    counts.errors = 0
    counts.hasNews = false
    for (const [result, requests] of counts.results) add(`result ${result}`, requests)
    counts.statuses.clear()
    counts.results.clear()
    for (const kind of plainKinds) counts[kind].report((key, { requests }) => add(`${kind} ${key}`, requests))
    counts.worked.report((page, { requests, isPreferred, isKnown }) => {
      if (isPreferred || isKnown) add(`${isPreferred ? 'public' : 'seen'} ${page}`, requests)
    })
  }
}
