// Hands the data of a site over to a team, and transfers its name.

import { listed } from '../../base/text/counted.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { confirmEndOfRules, offerHandOver } from '../names/hand-over.ts'
import { createSteps } from '../operations/progress.ts'
import { labelOf } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { consentToExpenses } from '../wallet/cost-consent.ts'
import type { TeamRequest } from './open-team-requests.ts'
import { findTeam } from './open-teams.ts'
import { type MovePlan, planMove } from './plan-move.ts'

/** Maximum extra gas for a call after the transfer: for new storage and the rights check. */
const laterGas = 80_000

function consequences(label: string, team: string, { domains, ended, hasDelegates }: MovePlan): string[] {
  return [
    `The team ${team} gets ${label} with its content, zone, server code, secrets, stored values, logs and volumes.`,
    `Where edges have prices, the team must pay for it: inxt account deposit AMOUNT --team ${label}`,
    ...(hasDelegates
      ? ['Its deploy key and its zone delegate are revoked. `inxt key new` replaces them.']
      : []),
    ...domains.map(domain => `${domain} pauses for one transaction, and its claim stays with this wallet.`),
    ...ended.map(
      ({ name, owner }) => `The claim of ${owner} to ${name} ends, until that account makes it again.`,
    ),
  ]
}

export interface MoveRequest extends TeamRequest {
  readonly site: string
  /** Receives what will change, before the cost is confirmed. */
  readonly onDetails?: (lines: readonly string[]) => void
}

export interface MovedSite {
  readonly name: string
  readonly team: string
  /** Null if the team already had the site. */
  readonly transaction: string | null
  readonly applied?: AppliedChange
}

/** Gives a site to a team, with its data. Faults: access/denied, name/*, wallet/*, chain/*. */
export async function moveToTeam(request: MoveRequest): Promise<MovedSite> {
  const label = await labelOf(request.site)
  await using chain = await openChainOf(request, request.network.edges)
  const team = await findTeam(chain, request.team)
  const { wallet, registrar } = await chain.openRegistrar()
  const plan = await planMove(chain, wallet.address, label, team)
  const steps = createSteps(request.onProgress)
  const result = { name: label, team: team.address }
  if (plan.isMoved) return { ...result, transaction: null }
  await confirmEndOfRules(chain, request, label)
  request.onDetails?.(consequences(label, team.address, plan))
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
  await consentToExpenses(request, wallet, expenses)
  const offer = await steps.step('the edges have the offer of the data', () =>
    offerHandOver(chain, wallet, label, team.address),
  )
  if (offer.unconfirmed.length > 0)
    request.onWarning?.(
      `${listed(offer.unconfirmed)} must return within 30 days, or the team lacks the data that only they hold.`,
    )
  const { transaction, blockNumber } = await steps.step(`${label} belongs to the team`, () =>
    wallet.send(transfer),
  )
  let lastBlock = blockNumber
  for (const [i, { what, call }] of plan.after.entries())
    try {
      lastBlock = (await steps.step(what, () => wallet.send(call))).blockNumber
    } catch (error) {
      for (const { repair } of plan.after.slice(i)) request.onWarning?.(repair)
      throw error
    }
  return { ...result, transaction, applied: await confirmAtEdges(chain, lastBlock, steps) }
}
