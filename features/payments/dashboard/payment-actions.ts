// What a visitor of the dashboard does about payments, as the owner of sites or the operator of an edge.

import { Fault } from '../../../base/fault.ts'
import type { Steps } from '../../../client/operations/progress.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { ownEdges } from '../../../dashboard/server/own-servers.ts'
import { createPayment } from '../../../registry-contract/io/wallet/pay-with-permit.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { type Charge, chargeOf, dueOf } from '../../../registry-contract/payments/bills.ts'
import { outlierFactor } from '../../../registry-contract/payments/choose-edges.ts'
import { PaymentContracts } from '../../../registry-contract/payments/io/read-payments.ts'
import { collectsSomething, type Unpaid, unpaidOf } from '../client/claims.ts'
import { type AccountPlan, newestTime, OwnerAccount } from '../client/owner-account.ts'
import { reviewEdges } from '../client/review-edges.ts'
import { Statements } from '../client/statements.ts'
import {
  type AccountDetails,
  detailEarnings,
  type EarningsDetails,
  useByDay,
} from '../overviews/payment-sums.ts'

export class PaymentActions {
  readonly #chain: OpenChain
  readonly #wallet: Wallet
  readonly #steps: Steps

  constructor(chain: OpenChain, wallet: Wallet, steps: Steps) {
    this.#chain = chain
    this.#wallet = wallet
    this.#steps = steps
  }

  async change(plan: AccountPlan): Promise<{ transactions: number }> {
    const chain = this.#chain
    const wallet = this.#wallet
    const changes = [await plan(await OwnerAccount.read(chain, wallet.address))].flat()
    const payment = createPayment({ wallet, token: chain.addresses.contracts.InxtToken.address })
    for (const { title, details = [], spender, calls, inxt } of changes)
      await this.#steps.step([title, ...details].map(text => text.replace(/\.$/, '')).join('. '), () =>
        payment.pay(spender, calls, async () => inxt),
      )
    return { transactions: changes.length }
  }

  async review(): Promise<AccountDetails> {
    const account = await OwnerAccount.read(this.#chain, this.#wallet.address)
    const { edges, debt, expectedUntil } = await this.#steps.step('the edges send their statements', () =>
      reviewEdges(account, this.#wallet, outlierFactor),
    )
    return {
      spending: useByDay(edges, account.state.now),
      debtWei: `${debt}`,
      expectedUntil: expectedUntil === undefined ? null : 1000 * expectedUntil,
      unaccepted: (await account.names()).flatMap(({ name, isAccepted }) => (isAccepted ? [] : name)),
      edges: edges.map(({ entry, address = '', cap, week, failure, problems }) => {
        const remarks = failure === undefined ? problems : [...problems, 'sends no statement']
        return { entry, address, capWei: `${cap}`, weekWei: `${week}`, remarks }
      }),
    }
  }

  /** With `isCollecting`, it bills the accounts first. The edge must belong to the wallet. */
  async earnings(address: string, isCollecting: boolean): Promise<EarningsDetails & { claims: number }> {
    const chain = this.#chain
    const wallet = this.#wallet
    const own = (await ownEdges(chain, wallet.address)).find(({ addresses }) => addresses.includes(address))
    if (own === undefined)
      throw new Fault('wallet/refused', `The edge ${address} does not belong to ${wallet.address}.`, {
        hint: 'Sign in with the account that owns or runs the edge.',
      })
    const contracts = new PaymentContracts(chain)
    const time = { now: await newestTime(chain), periodS: await contracts.periodS() }
    const edge = { ...own, ...(await contracts.entryOf(own.peerKey, own.owner)), address: own.addresses[0]! }
    contracts.requireTerms()
    const statements = await Statements.open(chain, wallet)
    const read = async (): Promise<Unpaid & { charges: readonly Charge[] }> => {
      const all = await statements.all(edge)
      const dues = all.map(({ payer, periods, standing }) => dueOf(payer, periods, standing, time))
      const charges = all.flatMap(({ periods, standing }) =>
        periods.map(period => chargeOf(period, standing)),
      )
      return { ...unpaidOf(contracts, edge, dues), charges }
    }
    const before = await this.#steps.step('the edge sends its statement', read)
    const claims = isCollecting ? before.claims.filter(collectsSomething) : []
    for (const { call } of claims) await this.#steps.step('the claim is paid', () => wallet.send(call))
    const after = claims.length === 0 ? before : await read()
    return { ...detailEarnings(address, after, time), claims: claims.length }
  }
}
