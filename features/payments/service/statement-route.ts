// Shows an account what its sites used of this edge. Nobody else but the edge's own operator can read that.

import type { ResponseOf } from '../../../base/api/route.ts'
import { Fault } from '../../../base/fault.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { fieldValue } from '../../../edge/semantics/message.ts'
import { type CallerCheck, serve } from '../../../edge/serve-route.ts'
import { pricesToJson } from '../../../registry-contract/payments/prices.ts'
import type { ContractOwners } from '../../../registry-contract/signed/contract-owners.ts'
import { signerOfText } from '../../../registry-contract/signed/signed-text.ts'
import { paymentApi, statementText } from '../api.ts'
import type { Ledger } from './io/ledger.ts'

export interface StatementParts {
  readonly networkId: string
  readonly ledger: () => Promise<Pick<Ledger, 'payers' | 'periodsOf'>>
  /** Whether the account is the owner or the operator key of this edge. */
  readonly isOperator: (account: string) => boolean
  readonly contractOwners: Pick<ContractOwners, 'hasSigned'>
}

type Statement = ResponseOf<typeof paymentApi.statement>

/** A page ends after the period that reaches this many uses, which take about 1 MB. */
const usesMax = 10_000

export function statementRoute({ networkId, ledger, isOperator, contractOwners }: StatementParts): Routes {
  const accounts: CallerCheck<'account', string> = {
    caller: 'account',
    async check({ fields, peer, client }) {
      const [, account, signature] =
        /^INXT (0x[0-9a-f]{40}) (0x[0-9a-fA-F]*)$/.exec(fieldValue(fields, 'authorization') ?? '') ?? []
      if (peer && account && signature) {
        const text = statementText(networkId, peer)
        if (signerOfText(text, signature) === account) return account
        if (await contractOwners.hasSigned(account, text, signature, client)) return account
      }
      throw new Fault(
        'access/denied',
        'a statement needs the encrypted channel and the signature of an account',
      )
    },
  }
  return serve(paymentApi.statement, accounts, async ({ caller, body: { from, hasAllPayers, next } }) => {
    if (hasAllPayers && !isOperator(caller))
      throw new Fault('payment/refused', `${caller} is neither the owner nor the operator key of this edge`)
    const opened = await ledger()
    const payers = hasAllPayers ? [...(next ? [next.payer] : []), ...opened.payers(next?.payer)] : [caller]
    const periods: Statement['periods'][number][] = []
    let uses = 0
    for (const payer of payers)
      for (const period of opened.periodsOf(payer, payer === next?.payer ? next.start : from)) {
        if (uses >= usesMax) return { periods, next: { payer, start: period.start } }
        periods.push({ ...period, prices: pricesToJson(period.prices) })
        uses += period.uses.length
      }
    return { periods, next: null }
  })
}
