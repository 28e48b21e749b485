// `inxt account allow --cover`: terms under which edges serve an owner's sites again.

import { Fault } from '../../../base/fault.ts'
import { inBatches } from '../../../client/edges/in-batches.ts'
import { findRefusals } from '../../../client/edges/refused-sites.ts'
import {
  costOfUse,
  greatest,
  isAcceptedAt,
  total,
  weekPeriods,
} from '../../../registry-contract/payments/bills.ts'
import { overviewOf } from './account-overview.ts'
import { type AccountChange, type OwnerAccount, requireEdge } from './owner-account.ts'
import { paidEdges } from './paid-edges.ts'
import { Statements } from './statements.ts'

/** The busiest period may be the running one, and bonuses count towards the cap. */
const headroom = 2n

/** Without `named`, it covers the allowed edges that refuse a site. Faults of the edges and of the chain. */
export async function coverUsage(account: OwnerAccount, named?: readonly string[]): Promise<AccountChange[]> {
  account.state.contracts.requireTerms()
  const { chain } = account
  const wallet = await chain.usedWallet()
  if (wallet.address !== account.state.payer)
    throw new Fault('input/invalid', "--cover needs the account's statements, which a member cannot read", {
      hint: 'Set a higher cap: inxt account allow EDGE --cap AMOUNT --team TEAM',
    })
  const all = await paidEdges(chain, account.state.contracts)
  const edges = (named ?? (await refusingEntries(account))).map(text => requireEdge(all, text))
  const statements = await Statements.open(chain, wallet)
  const { now, periodS } = statements.time
  const caps = await inBatches(edges, async edge => {
    const { periods, standing } = await statements.own(edge)
    const costs = periods
      .filter(({ start }) => start >= now - weekPeriods * periodS)
      .map(({ uses, prices }) =>
        total(uses, use => (isAcceptedAt(Number.MAX_VALUE, use, standing) ? costOfUse(use, prices) : 0n)),
      )
    return [edge.entry, headroom * costs.reduce(greatest, 0n)] as const
  })
  return await account.raiseCaps(new Map(caps.filter(([, cap]) => cap > 0n)))
}

async function refusingEntries(account: OwnerAccount): Promise<string[]> {
  const { names = [], edges } = await overviewOf(account)
  const sites = names.flatMap(({ name, isAccepted }) => (isAccepted ? name : []))
  const refusing = (await findRefusals(account.chain, sites, edges))
    .filter(({ cause = 'cap' }) => cause === 'cap' || cause === 'prices')
    .flatMap(refusal => refusal.edges)
  return edges.flatMap(({ entry, address }) => (address && refusing.includes(address) ? `${entry}` : []))
}
