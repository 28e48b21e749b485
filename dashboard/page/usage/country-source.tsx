// The date and the source of the country database, for the places that show countries or rules about them.

import { builtDay, dbIpCredit, oldestCountryDatabase } from '../../../client/usage/country-database.ts'
import { useNetwork } from '../network/network-state.tsx'

export function CountrySource() {
  const database = oldestCountryDatabase(useNetwork().edges.map(({ report }) => report))
  if (database === undefined) return null
  return (
    <p class="soft">
      Countries as of {builtDay(database)}.{' '}
      {database.name === dbIpCredit.name ? (
        <a href={dbIpCredit.url} target="_blank" rel="noreferrer">
          {dbIpCredit.text}
        </a>
      ) : (
        <bdi>{database.name}</bdi>
      )}
    </p>
  )
}
