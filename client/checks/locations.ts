// Whether DNS can send each visitor to a near edge.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { type CheckResult, warning } from './check-result.ts'

const locationHint = (address: string): string =>
  `Set edge.location on ${address} to the latitude and longitude of its city, such as 50.1,8.7, and reload the edge.`
const citiesHint =
  'On each edge, set clients.countries to https://download.db-ip.com/free/dbip-city-lite-{month}.mmdb.gz, and reload ' +
  'the edge. This database takes about 130 MB of memory. Then run `inxt doctor` again.'

/** Returns only warnings. */
export function checkLocations(statuses: readonly Pick<EdgeStatus, 'address' | 'location'>[]): CheckResult[] {
  const results = statuses.flatMap(({ address, location }): CheckResult[] => {
    if (location === undefined) return []
    const { place, isStated, isContradicted, lacksIpv6 } = location
    const found: CheckResult[] = []
    if (place === undefined)
      found.push(warning('location', `the location of ${address} is unknown`, locationHint(address)))
    else if (isContradicted) {
      const source = isStated ? 'its settings put it' : 'the country database puts it'
      const where = `latitude ${place.latitude.toFixed(0)}, longitude ${place.longitude.toFixed(0)}`
      const what = `the round trips of ${address} do not fit ${where}, where ${source}`
      found.push(warning('location', what, locationHint(address)))
    }
    if (lacksIpv6) {
      const what = `only distant edges have IPv6, so browsers near ${address} go there`
      found.push(warning('IPv6', what, `Set edge.ipv6 on ${address}, or remove it from all edges.`))
    }
    return found
  })
  const shared = new Set(statuses.flatMap(({ location }) => location?.sharedCountry ?? []))
  if (shared.size === 0) return results
  const what = `DNS cannot tell which edge in ${[...shared].join(', ')} is nearer, because the database has no cities`
  return [...results, warning('location', what, citiesHint)]
}
