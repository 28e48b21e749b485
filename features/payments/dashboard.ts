// What payments add to the dashboard's server: answers about accounts and earnings, and the actions of a wallet.

import { createSteps } from '../../client/operations/progress.ts'
import { siteLabel } from '../../client/project/read-project.ts'
import { openNetworkChain, type WalletChoice } from '../../client/wallet/network-chain.ts'
import { type Action, type ActionContext, textOf, walletOf } from '../../dashboard/server/action-context.ts'
import { type AccountPlan, requireAmount } from './client/owner-account.ts'
import { PaymentActions } from './dashboard/payment-actions.ts'
import { PaymentAnswers } from './dashboard/payments-api.ts'
import { spendingCsv } from './overviews/payment-sums.ts'

type Query = Readonly<Record<string, string>>

/** Without an address, the account is that of the wallet. */
export function openReads(options: WalletChoice) {
  const payments = new PaymentAnswers(options)
  return {
    json: {
      '/account': ({ address }: Query) => payments.account(address),
      '/earnings': ({ edge = '' }: Query) => payments.earnings(edge),
    },
    csv: {
      '/spending.csv': async ({ address }: Query) => spendingCsv((await payments.account(address)).spending),
    },
    forget: () => payments.forget(),
  }
}

export const actions: Readonly<Record<string, Action>> = {
  deposit: (context, { amount }) =>
    changeAccount(context, account => account.deposit(requireAmount(textOf(amount)))),

  'set-daily-max': (context, { amount }) =>
    changeAccount(context, account => account.setDailyMax(requireAmount(textOf(amount)))),

  /** Without an amount, takes the withdrawal that is due, or announces one of everything. */
  withdraw: (context, { amount }) =>
    changeAccount(context, account => account.withdraw(amount ? requireAmount(textOf(amount)) : undefined)),

  'allow-edges': context => changeAccount(context, account => account.allow({})),

  'drop-edge': (context, { edge }) => changeAccount(context, account => account.drop([textOf(edge)])),

  'accept-name': (context, { name }) =>
    changeAccount(context, async account => account.accept([await siteLabel(textOf(name))])),

  'review-account': context => withPayments(context, payments => payments.review()),

  'show-earnings': (context, { edge }) =>
    withPayments(context, payments => payments.earnings(textOf(edge), false)),

  'claim-earnings': (context, { edge }) =>
    withPayments(context, payments => payments.earnings(textOf(edge), true)),
}

async function withPayments(
  context: ActionContext,
  run: (payments: PaymentActions) => Promise<unknown>,
): Promise<unknown> {
  await using chain = await openNetworkChain(context.options, walletOf(context))
  return await run(new PaymentActions(chain, await chain.openWallet(), createSteps(context.page.onProgress)))
}

function changeAccount(context: ActionContext, plan: AccountPlan): Promise<unknown> {
  return withPayments(context, payments => payments.change(plan))
}
