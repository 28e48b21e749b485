// The state of an account, with its names, its edges and what its owner should do.

import { withoutFault } from '../../../base/fault.ts'
import { total } from '../../../registry-contract/payments/bills.ts'
import { periodsPerDay } from '../../../registry-contract/payments/choose-edges.ts'
import { isLow } from '../../../registry-contract/payments/funds.ts'
import type { OwnerAccount } from './owner-account.ts'
import { paidEdges } from './paid-edges.ts'

/** Amounts are in 1e-18 INXT, and times in seconds since the epoch. */
export interface AccountState extends Omit<OwnerAccount['state'], 'contracts'> {
  /** Undefined if the endpoint does not list events. */
  readonly names: readonly { readonly name: string; readonly isAccepted: boolean }[] | undefined
  /** Edges allowed to bill, each up to `cap` per period. */
  readonly edges: readonly { readonly entry: number; readonly cap: bigint; readonly address: string | null }[]
  readonly warnings: readonly string[]
}

/** Names and addresses come from the events of the chain, which not every endpoint lists. */
export async function overviewOf(account: OwnerAccount): Promise<AccountState> {
  const { contracts, ...state } = account.state
  const { terms } = state
  const [names, all] = await Promise.all([
    account.names().catch(withoutFault),
    terms && paidEdges(account.chain, contracts).catch(withoutFault),
  ])
  const edges = [...(terms?.caps ?? [])].map(([entry, cap]) => {
    return { entry, cap, address: all?.find(edge => edge.entry === entry)?.address ?? null }
  })
  return { ...state, names, edges, warnings: warningsOf(account.state, { names, edges }) }
}

function warningsOf(
  { funds, contracts }: OwnerAccount['state'],
  { names, edges }: Pick<AccountState, 'names' | 'edges'>,
): string[] {
  if (!contracts.hasTerms) return ['The contracts of this network are too old for payments to edges.']
  const unaccepted = names?.flatMap(({ name, isAccepted }) => (isAccepted ? [] : name)) ?? []
  const warnings = isLow(funds) ? ['The account is low. Add INXT with `inxt account deposit`.'] : []
  if (edges.length === 0)
    warnings.push('No edge may bill the account. Choose edges with `inxt account allow`.')
  else if (unaccepted.length > 0)
    warnings.push(`The account does not pay for ${unaccepted.join(', ')}. Use \`inxt account accept NAME\`.`)
  if (periodsPerDay * total(edges, ({ cap }) => cap) > funds.dailyMax)
    warnings.push(
      'The caps add up to more than the daily maximum, so one edge can take what others have earned.',
    )
  return warnings
}
