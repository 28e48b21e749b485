// `inxt name hand-over`: offers the data of a site to the account that will own its name next.

import { findNetwork } from '../../../client/io/find-network.ts'
import { dayText } from '../../../client/names/change-name.ts'
import { handOver } from '../../../client/names/hand-over.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { requestOn } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'

export async function nameHandOver(
  typed: string,
  toTyped: string,
  options: AccountOptions & { json: boolean },
): Promise<void> {
  const request = { ...requestOn(await findNetwork(options), options), site: typed }
  const offer = await handOver({ ...request, to: toTyped === 'none' ? null : toTyped })
  const { name: label, to, untilAt, edges, unconfirmed, report } = offer
  if (options.json)
    return printJson({
      name: label,
      to,
      until: to && new Date(untilAt).toISOString(),
      edges,
      unconfirmed,
    })
  const lines =
    to === null
      ? [`The next owner of ${label} gets none of its data.`]
      : [
          `If ${to} owns ${label} before ${dayText(untilAt)}, that account gets`,
          'its server code, stored values, cached responses, logs, statistics and volumes, but not its secrets.',
          ...(offer.hasTeams ? ['A team also gets the secrets that its own members have set.'] : []),
          `Next: inxt name transfer ${label} ${to}`,
        ]
  const late =
    to === null
      ? 'Until they have caught up, they still hand the data to the account of an earlier offer.'
      : `They get the offer from the others if they return before ${dayText(untilAt)}.`
  if (unconfirmed.length > 0) lines.unshift(...report, late, '')
  createTerminal().line(`\n  ${lines.join('\n  ')}\n`)
}
