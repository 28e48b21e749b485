// `inxt rule bans` and `inxt rule unban`.

import { counted, listed } from '../../../base/text/counted.ts'
import { liftBans, listBans } from '../../../client/rules/bans.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { timeText } from '../publish/publication-options.ts'
import { type Options, ruleRequest } from './rule.ts'

export async function ruleBans(typed: string | undefined, options: Options): Promise<void> {
  const request = await ruleRequest(typed, options)
  const found = await listBans(request)
  const { bans, unlisted, unanswered } = found
  if (unanswered.length > 0)
    printWarning(`These edges did not answer, and may have other bans: ${unanswered.join(', ')}`)
  if (options.json) return printJson({ name: request.site, ...found })
  const { line, table } = createTerminal()
  if (bans.length === 0) return line(`${request.site} has no banned clients.`)
  table(
    ['client', 'rule', 'refuses', 'since', 'until', 'edges'],
    bans.map(({ client, rule, at, untilAt, isPartial, edges }) => [
      client,
      rule,
      isPartial ? 'cross-site, plain HTTP' : 'all requests',
      timeText(at),
      timeText(untilAt),
      listed(edges),
    ]),
  )
  if (unlisted > 0) line(`The list leaves out ${counted(unlisted, 'older ban')}.`)
  line(`To lift a ban: inxt rule unban ${request.site} CLIENT`)
}

export async function ruleUnban(typed: string, client: string, options: Options): Promise<void> {
  const request = await ruleRequest(typed, options)
  const lifted = await liftBans({ ...request, client })
  if (options.json) return printJson({ name: request.site, ...lifted })
  const { bans, unlisted } = lifted
  const clients = listed([...new Set(bans.map(ban => ban.client))])
  createTerminal().line(
    bans.length === 0
      ? `${request.site} has no ban${client === 'all' ? 's' : ` for ${client}`}, so nothing was changed.`
      : `Lifted ${counted(bans.length + unlisted, 'ban')}: ${clients}`,
  )
}
