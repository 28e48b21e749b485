// Counts what visitors of each site requested and received, for `inxt stats` and payments.
//
// No address of a visitor is kept. visitor-countries.ts counts roughly where visitors are, and traffic-details.ts what
// they requested.

import { probePath } from '../../base/api/edge.ts'
import { isFault } from '../../base/fault.ts'
import type { UsageLog } from '../../base/usage.ts'
import type { Sites } from '../../edge/dependencies.ts'
import type { OnResponse } from '../../edge/io/client-limits.ts'
import { detachedString } from '../../edge/semantics/detached-string.ts'
import { parseAuthority } from '../../edge/semantics/host-and-port.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import { resolveHost } from '../../edge/sites/host-names.ts'
import { siteOfVersionHost } from '../../edge/sites/version-hosts.ts'
import type { TrafficDetails } from './traffic-details.ts'
import type { CountryCount } from './visitor-countries.ts'

interface Counts {
  readonly site: string | undefined
  requests: number
  bytes: number
  hits: number
  functions: number
  errors: number
  serverErrors: number
  /** These are the server errors that no client can choose to get. */
  failures: number
}

/** Strangers choose the Host field, so the number of hosts between two reports is limited. */
const hostsMax = 10_000

/**
 * The result is to be called after each response, with the `Host` field and the bytes of the body that were sent.
 * `siteOf` returns undefined for hosts that are no site.
 */
export function countTraffic(
  usage: Pick<UsageLog, 'add' | 'onCollect'>,
  siteOf: (host: string) => string | undefined,
  countries: CountryCount,
  details: Pick<TrafficDetails, 'add'>,
  onAnswers?: (site: string, requests: number, failures: number, host: string) => void,
): OnResponse {
  const counts = new Map<string, Counts>()
  const report = (): void => {
    for (const [host, count] of counts) {
      const { site, requests, bytes, hits, functions, errors, serverErrors, failures } = count
      if (site === undefined) continue
      onAnswers?.(site, requests, failures, host)
      const amounts = {
        requests,
        bytes,
        'cache-hits': hits,
        functions,
        errors,
        'server-errors': serverErrors,
      }
      for (const [unit, amount] of Object.entries(amounts))
        if (amount > 0) usage.add({ service: 'traffic', site, unit, amount })
    }
    // A host may belong to another site next time.
    counts.clear()
  }
  usage.onCollect(report)
  return (host, response, bytes, client, path) => {
    if (path === probePath) return
    const { status, fields, source } = response
    let count = counts.get(host)
    if (count === undefined) {
      if (counts.size >= hostsMax) report()
      count = {
        site: siteOf(host),
        requests: 0,
        bytes: 0,
        hits: 0,
        functions: 0,
        errors: 0,
        serverErrors: 0,
        failures: 0,
      }
      counts.set(detachedString(host), count)
      // This fixes the owner for whom the requests count, in case the name is sold before the next report.
      if (count.site !== undefined)
        usage.add({ service: 'traffic', site: count.site, unit: 'requests', amount: 0 })
    }
    if (count.site === undefined) return
    countries.add(count.site, client)
    details.add(count.site, response, path)
    count.requests++
    count.bytes += bytes
    if (status >= 400) count.errors++
    const isComputed = source?.()?.from === 'function'
    if (isComputed) count.functions++
    if (status >= 500 && status !== 501 && status !== 505) count.failures++
    if (status >= 500) count.serverErrors++
    // RFC 9211: a cache that forwarded a request says `fwd`.
    else if (!isComputed && fieldValue(fields, 'cache-status')?.includes('fwd=') !== true) count.hits++
  }
}

/**
 * The site of a `Host` field, undefined for names without a site and for hosts that are not served. `siteOfService`
 * knows the hosts of services that this edge carries requests for.
 */
export function siteOfHost(
  text: string,
  suffix: string,
  sites: Sites,
  siteOfService: (host: string) => string | undefined = () => undefined,
): string | undefined {
  try {
    const { host } = parseAuthority(text)
    const place = resolveHost(host, [suffix], one => sites.labelOfDomain?.(one))
    const ofVersion = place.kind === 'unknown' ? siteOfVersionHost(host, suffix) : undefined
    if (ofVersion !== undefined)
      return typeof sites.find(ofVersion) === 'string' ? undefined : detachedString(ofVersion)
    if (place.kind === 'unknown') return siteOfService(host)
    if (place.kind !== 'site' || typeof sites.find(place.label) === 'string') return undefined
    return detachedString(place.label)
  } catch (error) {
    if (!isFault(error)) throw error
    return undefined
  }
}
