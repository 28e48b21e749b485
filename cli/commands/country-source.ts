// The date and the source of the country database, for commands that show countries or rules about them.

import { countryDatabaseText, oldestCountryDatabase } from '../../client/country-database.ts'
import type { Network } from '../../client/network-profile.ts'
import { edgeReports } from '../../client/status.ts'
import { createTerminal } from '../terminal.ts'

export async function printCountrySource(network: Network): Promise<void> {
  const database = oldestCountryDatabase((await edgeReports(network)).map(({ status }) => status))
  if (database !== undefined)
    createTerminal().line(`Countries are from the ${countryDatabaseText(database)}.`)
}
