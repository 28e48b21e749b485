// The date and the source of the country database, for commands that show countries or rules about them.

import { edgeReports } from '../../../client/edges/status.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { countryDatabaseText, oldestCountryDatabase } from '../../../client/usage/country-database.ts'
import { createTerminal } from '../../terminal.ts'

export async function printCountrySource(network: Pick<Network, 'edges'>): Promise<void> {
  const database = oldestCountryDatabase((await edgeReports(network)).map(({ status }) => status))
  if (database !== undefined)
    createTerminal().line(`Countries are from the ${countryDatabaseText(database)}.`)
}
