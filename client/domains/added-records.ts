// Lists the addresses that edges answer with although the zone has no record for them.

import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { impliedRecords } from '../../resolver/changes/implied-records.ts'
import { hostOf } from './guard-domain.ts'

/** `label` is the site of the claim. */
export function addedRecords(
  domain: string,
  zone: Pick<ChangeLog, 'entriesOf' | 'settings' | 'apex'>,
  label: string | undefined,
): string[] {
  return impliedRecords(zone, label).map(
    ({ name }) =>
      `${hostOf(name, domain)} has no address, so the edges add theirs, and the records of the site ${label}. ` +
      `\`inxt domain dns remove ${domain} ${name} SITE\` removes them`,
  )
}
