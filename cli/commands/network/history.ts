// `inxt network history`: who changed what in a private network.

import { listChanges } from '../../../client/team/team-requests.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { chainRequestFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { timeText } from '../publication-options.ts'

/** `inxt domain dns history` shows all lines of a change. */
const differenceMax = 4

export async function networkHistory(
  subject: string | undefined,
  options: AccountOptions & { json: boolean; limit: number },
): Promise<void> {
  const history = await listChanges({ ...(await chainRequestFor(options)), subject, limit: options.limit })
  for (const gap of history.gaps) printWarning(gap)
  if (options.json) return printJson(history)
  const terminal = createTerminal()
  terminal.line()
  terminal.table(
    ['time', 'who', 'change'],
    history.changes.flatMap(({ at, by, what, difference = [] }) => {
      const more = difference.length > differenceMax ? [`and ${difference.length - differenceMax} more`] : []
      const lines = [...difference.slice(0, differenceMax), ...more]
      return [[timeText(at), by, what], ...lines.map(line => ['', '', `  ${line}`])]
    }),
  )
  terminal.line()
}
