// `inxt team move`: hands the data of a site over to a team, and transfers its name.

import { listed } from '../../../base/text/counted.ts'
import { offerHandOver } from '../../../client/names/hand-over.ts'
import { findTeam } from '../../../client/team/open-teams.ts'
import { type MovePlan, planMove } from '../../../client/team/plan-move.ts'
import { normalizeLabel } from '../../../registry-contract/names/normalize-label.ts'
import { confirmExpenses } from '../../cost-confirmation.ts'
import { openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson, printWarning, resultTerminal } from '../../terminal.ts'
import { confirmAccessChange } from '../confirm-access-change.ts'
import type { SendingOptions } from '../wallet/send-steps.ts'

/** A call needs at most this much more gas after the transfer: for new storage, and for the check of rights. */
const laterGas = 80_000

function consequences(label: string, team: string, { domains, ended, hasDelegates }: MovePlan): string[] {
  return [
    `The team ${team} gets ${label} with its content, zone, server code, secrets, stored values, logs and volumes.`,
    `Where edges have prices, the team must pay for it: inxt account deposit AMOUNT --team ${label}`,
    ...(hasDelegates
      ? ['Its deploy key and its delegate for the zone end. `inxt key new` replaces them.']
      : []),
    ...domains.map(domain => `${domain} pauses for one transaction, and its claim stays with this wallet.`),
    ...ended.map(
      ({ name, owner }) => `The claim of ${owner} to ${name} ends, until that account makes it again.`,
    ),
  ]
}

export async function teamMove(typedTeam: string, typed: string, options: SendingOptions): Promise<void> {
  const { label } = await normalizeLabel(typed)
  await using chain = await openChainFor(options)
  const team = await findTeam(chain, typedTeam)
  const { wallet, registrar } = await chain.openRegistrar()
  const plan = await planMove(chain, wallet.address, label, team)
  const terminal = resultTerminal(options)
  const result = { name: label, team: team.address }
  if (plan.isMoved) {
    if (options.json) return printJson({ ...result, transaction: null, unconfirmedEdges: [] })
    return terminal.line(`\n  ${label} belongs to the team already.\n`)
  }
  // Standard error, so that the notice also appears with --json.
  createTerminal(process.stderr).line(`\n  ${consequences(label, team.address, plan).join('\n  ')}`)
  const transfer = await registrar.calls.transfer(label, team.address)
  const expenses = [
    { what: `transfer ${label}`, gas: await wallet.estimate(transfer), inxt: 0n },
    ...(await Promise.all(
      plan.after.map(async ({ what, call }) => ({
        what,
        gas: laterGas + (await wallet.estimate(call)),
        inxt: 0n,
      })),
    )),
  ]
  await confirmExpenses(wallet, expenses, options)
  const offer = await terminal.step('the edges have the offer of the data', () =>
    offerHandOver(chain, wallet, label, team.address),
  )
  if (offer.unconfirmed.length > 0)
    printWarning(
      `${listed(offer.unconfirmed)} must return within 30 days, or the team lacks the data that only they hold.`,
    )
  const { transaction, blockNumber } = await terminal.step(`${label} belongs to the team`, () =>
    wallet.send(transfer),
  )
  let lastBlock = blockNumber
  for (const [i, { what, call }] of plan.after.entries())
    try {
      lastBlock = (await terminal.step(what, () => wallet.send(call))).blockNumber
    } catch (error) {
      for (const { repair } of plan.after.slice(i)) printWarning(repair)
      throw error
    }
  const unconfirmedEdges = await confirmAccessChange(chain, lastBlock, options)
  if (options.json) return printJson({ ...result, transaction, unconfirmedEdges })
  terminal.line(`\n  transaction ${transaction}\n`)
}
