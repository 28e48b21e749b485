// `inxt team move`: hands the data of a site over to a team, and transfers its name.

import { moveToTeam } from '../../../client/team/move-to-team.ts'
import type { SendingOptions } from '../../cost-confirmation.ts'
import { chainRequestFor } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'

export async function teamMove(team: string, site: string, options: SendingOptions): Promise<void> {
  // Standard error, so that the notice also appears with --json.
  const onDetails = (lines: readonly string[]): void =>
    createTerminal(process.stderr).line(`\n  ${lines.join('\n  ')}`)
  const { applied, ...moved } = await moveToTeam({
    ...(await chainRequestFor(options)),
    team,
    site,
    onDetails,
  })
  warnOfLateEdges(applied ?? {})
  if (options.json) return printJson({ ...moved, unconfirmedEdges: applied?.unconfirmedEdges ?? [] })
  const { name, transaction } = moved
  createTerminal().line(
    transaction === null ? `\n  ${name} belongs to the team already.\n` : `\n  transaction ${transaction}\n`,
  )
}
