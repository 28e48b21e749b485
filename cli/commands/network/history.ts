// `inxt network history`: who changed what in a private network, and what went wrong.

import { listChanges } from '../../../client/team/team-requests.ts'
import { type HistoryEntry, timelineOf } from '../../../client/team/timeline.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { chainRequestFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning, type Terminal } from '../../terminal.ts'
import { timeText } from '../publish/publication-options.ts'

/** `inxt domain dns history` shows all lines of a change. */
const differenceMax = 4

export async function networkHistory(
  subject: string | undefined,
  options: AccountOptions & { json: boolean; limit: number },
): Promise<void> {
  const history = await listChanges({ ...(await chainRequestFor(options)), subject, limit: options.limit })
  for (const gap of history.gaps) printWarning(gap)
  if (options.json) return printJson(history)
  printHistory(createTerminal(), timelineOf(history, timeText).slice(0, options.limit), options.limit)
}

export function printHistory(
  { line, table }: Pick<Terminal, 'line' | 'table'>,
  changes: readonly HistoryEntry[],
  limit: number,
): void {
  line()
  table(['time', 'who', 'change'], changes.flatMap(rowsOf))
  if (changes.length === limit)
    line(
      `\n  The list stops at --limit ${limit}. For earlier changes, raise it or name a site, member or device.`,
    )
  line()
}

function rowsOf({ at, by, device, what, invitation, difference = [] }: HistoryEntry): string[][] {
  const who = device ? `${by} on ${device.name} (device ${device.id})` : by
  const change = invitation ? `${what} with the invitation ${invitation}` : what
  const more = difference.length > differenceMax ? [`and ${difference.length - differenceMax} more`] : []
  const lines = [...difference.slice(0, differenceMax), ...more]
  return [[timeText(at), who, change], ...lines.map(line => ['', '', `  ${line}`])]
}
