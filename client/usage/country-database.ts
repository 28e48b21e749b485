// What edges report of the database that gives visitors their countries. Browsers load this file too.

import type { CountryDatabase, EdgeLocation, EdgeStatus } from '../../base/api/edge.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { type CheckResult, type Checks, notApplicable, ok, warning } from '../checks/check-result.ts'

type Reported = Pick<EdgeStatus, 'countries' | 'location'> | undefined

/** The licence of DB-IP's free database, CC BY 4.0, demands this link wherever its results are shown. */
export const dbIpCredit = {
  name: 'DB-IP',
  text: 'IP Geolocation by DB-IP',
  url: 'https://db-ip.com',
} as const

const refreshHint =
  'On each edge, set clients.countries to https://download.db-ip.com/free/dbip-country-lite-{month}.mmdb.gz or to a ' +
  'newer file, and reload the edge.'

/** Returns undefined if no edge reports one. */
export function oldestCountryDatabase(statuses: readonly Reported[]): CountryDatabase | undefined {
  return statuses.flatMap(status => status?.countries ?? []).sort((a, b) => a.builtAt - b.builtAt)[0]
}

export const builtDay = ({ builtAt }: CountryDatabase): string => new Date(builtAt).toISOString().slice(0, 10)

export function countryDatabaseText(database: CountryDatabase): string {
  const { name, text, url } = dbIpCredit
  const source = database.name === name ? `${text}, ${url}` : printableText(database.name)
  return `database of ${builtDay(database)} (${source})`
}

export const oldDatabaseWarning = (database: CountryDatabase): string =>
  `The country database is from ${builtDay(database)}, so rules may place visitors in the wrong country. ${refreshHint}`

/** Warns of its age only if rules or DNS answers depend on it: statistics tolerate a few wrong countries. */
export function checkCountryDatabase(database: CountryDatabase, location?: EdgeLocation): CheckResult {
  const name = 'countries'
  const what = countryDatabaseText(database)
  if (database.error !== undefined)
    return warning(
      name,
      `${what}; its update failed: ${printableText(database.error)}`,
      'Check the URL in clients.countries. The edge retries the download.',
    )
  // An edge reports its location only while its DNS answers depend on the countries of clients.
  return database.isOld && (database.isUsedByRules || location !== undefined)
    ? warning(name, `${location ? 'DNS answers' : 'rules'} use an old ${what}`, refreshHint)
    : ok(name, what)
}

/** Returns the worst result among the edges at which the database matters. */
export function checkCountryDatabases(statuses: readonly Reported[]): Checks {
  const results = statuses
    .flatMap(status => (status?.countries ? { ...status.countries, location: status.location } : []))
    .filter(
      ({ isUsedByRules, location, error }) => isUsedByRules || location !== undefined || error !== undefined,
    )
    .sort((a, b) => a.builtAt - b.builtAt)
    .map(one => checkCountryDatabase(one, one.location))
  const worst = results.find(({ state }) => state !== 'ok') ?? results[0]
  return worst === undefined ? notApplicable : [worst]
}
