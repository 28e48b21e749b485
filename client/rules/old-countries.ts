// Warns the owner of a country rule if an edge decides it with an old database.

import type { SiteRule } from '../../edge/rules/site-rule.ts'
import { edgeReports } from '../edges/status.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { oldDatabaseWarning, oldestCountryDatabase } from '../usage/country-database.ts'

export const hasCountries = ({ when, unless }: Pick<SiteRule, 'when' | 'unless'>): boolean =>
  (when?.countries ?? unless?.countries) !== undefined

export async function warnOfOldCountries(
  { network, onWarning }: SiteRequest,
  rules: readonly Pick<SiteRule, 'when' | 'unless'>[],
): Promise<void> {
  if (onWarning === undefined || !rules.some(hasCountries)) return
  const database = oldestCountryDatabase((await edgeReports(network)).map(({ status }) => status))
  if (database?.isOld) onWarning(oldDatabaseWarning(database))
}
