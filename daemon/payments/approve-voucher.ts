// Approves vouchers: this edge computes from the reports of all edges what one of them earned, and does not sign a
// higher amount. A paid voucher ends its span even if the amount is lower, so only that edge may ask for one.

import { Fault } from '../../base/fault.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import { createEarnings } from '../../registry-contract/payments/calculate-earnings.ts'
import type { EntryOnChain, PaymentTerms } from '../../registry-contract/payments/io/read-payments.ts'
import type { UsageReport } from '../../registry-contract/payments/usage-report.ts'
import { requesterOf, type Voucher, type VoucherDomain } from '../../registry-contract/payments/voucher.ts'

export interface VoucherRequest {
  readonly peerKey: string
  readonly voucher: Voucher
  readonly signature?: string | undefined
}

/** Throws `payment/refused` unless the owner or the operator key of `edge` has signed the request. */
export function requireRequested(
  { voucher, signature = '' }: VoucherRequest,
  domain: VoucherDomain,
  edge: Pick<EdgeEntry, 'owner' | 'operatorKey'> | undefined,
): void {
  const requester = requesterOf(domain, voucher, signature)
  if (requester !== undefined && [edge?.owner, edge?.operatorKey].includes(requester)) return
  throw new Fault(
    'payment/refused',
    'the request is not signed by the owner or the operator key of the edge',
    {
      hint: 'Claim with one of these wallets and a current version of inxt.',
    },
  )
}

/** A voucher spans at most this many days, which is about how long accounts keep an allowance. */
const spanDaysMax = 45

/** Returns what each account owes an edge for a span. `reportsOf` returns the reports of one period. */
export function owedTo(
  peerKey: string,
  { start, end }: Pick<Voucher, 'start' | 'end'>,
  terms: PaymentTerms,
  reportsOf: (start: number) => readonly UsageReport[],
): Map<string, bigint> {
  const owed = new Map<string, bigint>()
  const earningsIn = createEarnings(terms, reportsOf)
  for (let period = start; period < end; period += terms.periodS)
    for (const { payer, amount } of earningsIn(period, peerKey))
      owed.set(payer, amount + (owed.get(payer) ?? 0n))
  return owed
}

export interface ApprovalSources {
  readonly terms: PaymentTerms
  /** It is the system time in seconds. */
  readonly now: number
  readonly self: string
  /** Returns the entry that counts for this edge now. */
  readonly entryOf: (peerKey: string) => Promise<EntryOnChain | undefined>
  readonly reportsOf: (start: number) => readonly UsageReport[]
}

/** Fault `payment/refused` unless the edge earned all that the voucher says. */
export async function requireEarned(
  { peerKey, voucher }: VoucherRequest,
  sources: ApprovalSources,
): Promise<void> {
  const { terms, now, self, entryOf, reportsOf } = sources
  const { start, end, entry, payee, bills } = voucher
  const refuse = (what: string): never => {
    throw new Fault('payment/refused', what, { hint: 'Run the same command again in a minute.' })
  }
  if (peerKey === self) refuse('an edge does not approve its own voucher')
  const isSpan = start % terms.periodS === 0 && end % terms.periodS === 0 && start < end && end <= now
  if (!isSpan || end - start > spanDaysMax * 86_400)
    refuse(`a voucher is for whole periods of ${terms.periodS} s that have ended`)
  const registered = await entryOf(peerKey)
  if (registered?.entry !== entry || registered.payout !== payee)
    refuse(`entry ${entry} with payout address ${payee} is not the present one of this edge`)
  const owed = owedTo(peerKey, voucher, terms, reportsOf)
  for (const { payer, amount } of bills) {
    const most = owed.get(payer) ?? 0n
    if (amount > most) refuse(`${payer} owes this edge ${most} and not ${amount} INXT wei`)
    owed.delete(payer) // a second bill of the same account counts as none
  }
}
