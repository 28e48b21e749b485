// Warns of a zone that was imported without signing although its parent has a DS record.

import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { Parent } from './ask-parent.ts'

export function unsignedWarnings(log: ChangeLog, { ds }: Pick<Parent, 'ds'>): string[] {
  if (ds.length === 0 || log.settings.signing) return []
  const { domain } = log.id
  return [
    `${domain} has a DS record, so validating resolvers will reject its unsigned zone. ` +
      `Before you change the name servers, run \`inxt domain dns sign ${domain}\`.`,
  ]
}
