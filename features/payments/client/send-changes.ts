// Sends the changes of an account, after consent to their cost.

import { createSteps } from '../../../client/operations/progress.ts'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import { consentToExpenses } from '../../../client/wallet/cost-consent.ts'
import { sendSteps } from '../../../client/wallet/send-steps.ts'
import { approvalCall, createPayment } from '../../../registry-contract/io/wallet/pay-with-permit.ts'
import { callAsTeam } from '../../../registry-contract/io/wallet/team-transactions.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { total } from '../../../registry-contract/payments/bills.ts'
import type { AccountChange, OwnerAccount } from './owner-account.ts'

export interface AccountRequest extends SignedRequest {
  /** Team whose account to use instead of the signer's. */
  readonly team?: string | undefined
  /** Receives what will change, before the cost is confirmed. */
  readonly onDetails?: (lines: readonly string[]) => void
}

/** Returns the hash of the first transaction. */
export async function sendAsOwner(
  { chain }: OwnerAccount,
  wallet: Wallet,
  changes: readonly AccountChange[],
  request: AccountRequest,
): Promise<string | undefined> {
  if (changes.length === 0) return undefined
  const payment = createPayment({ wallet, token: chain.addresses.contracts.InxtToken.address })
  const expenses = await Promise.all(
    changes.map(async ({ title, spender, calls, inxt }) => {
      const data = await payment.paying(spender, calls, inxt)
      return { what: title, gas: await wallet.estimate({ to: spender.address, data }), inxt }
    }),
  )
  request.onDetails?.(changes.flatMap(change => change.details ?? []))
  await consentToExpenses(request, wallet, expenses, await payment.balance())
  const steps = createSteps(request.onProgress)
  const sent: string[] = []
  for (const { title, spender, calls, inxt } of changes)
    sent.push((await steps.step(title, () => payment.pay(spender, calls, async () => inxt))).transaction)
  return sent[0]
}

/** A contract cannot sign a permit, so it approves the amount in the same transaction. */
export async function sendAsTeam(
  { chain, state: { payer: team } }: OwnerAccount,
  wallet: Wallet,
  changes: readonly AccountChange[],
  request: AccountRequest,
): Promise<string | undefined> {
  if (changes.length === 0) return undefined
  const token = chain.addresses.contracts.InxtToken.address
  const cost = total(changes, ({ inxt }) => inxt)
  await createPayment({ wallet: { ...wallet, address: team }, token }).requireFunds(cost)
  const calls = changes.flatMap(({ spender: { address: to }, calls, inxt }) => [
    ...(inxt > 0n ? [approvalCall(token, to, inxt)] : []),
    ...calls.map(data => ({ to, data })),
  ])
  request.onDetails?.(changes.flatMap(change => change.details ?? []))
  const what = changes.map(({ title }) => title).join(', ')
  const step = { what, call: callAsTeam(team, ...calls), attempt: { isPayment: cost > 0n } }
  return (await sendSteps(request, wallet, [step]))[0]!.transaction
}
