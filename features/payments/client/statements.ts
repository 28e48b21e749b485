// Reads the statements of edges over the encrypted channel: the use behind their bills. An account gets its own use,
// and the operator of an edge gets that of all accounts.

import type { ResponseOf } from '../../../base/api/route.ts'
import { Fault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { inBatches } from '../../../client/edges/in-batches.ts'
import { PrivateEdges } from '../../../client/io/private-edges.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import {
  type BillingTime,
  billableSpan,
  type PeriodUse,
  type Standing,
} from '../../../registry-contract/payments/bills.ts'
import { PaymentContracts } from '../../../registry-contract/payments/io/read-payments.ts'
import { pricesFromJson } from '../../../registry-contract/payments/prices.ts'
import { paymentApi, statementText } from '../api.ts'
import { newestTime } from './owner-account.ts'
import type { PaidEdge } from './paid-edges.ts'

/** One account's usage as reported by one edge, with the on-chain state of both. */
export interface Statement {
  readonly payer: string
  /** Oldest first. */
  readonly periods: readonly PeriodUse[]
  readonly standing: Standing
}

type Page = ResponseOf<typeof paymentApi.statement>

const pagesMax = 100

export class Statements {
  readonly contracts: PaymentContracts
  readonly time: BillingTime
  readonly #channel: PrivateEdges
  readonly #signed: { readonly account: string; readonly authorization: string }

  /** The wallet signs once, for all edges. Faults of the chain and of the wallet. */
  static async open(chain: OpenChain, wallet: Pick<Wallet, 'address' | 'sign'>): Promise<Statements> {
    const contracts = new PaymentContracts(chain)
    const time = { now: await newestTime(chain), periodS: await contracts.periodS() }
    const channel = await PrivateEdges.open(chain)
    const account = wallet.address.toLowerCase()
    const signature = await wallet.sign(statementText(channel.holder.network, channel.holder.key))
    return new Statements(contracts, time, channel, {
      account,
      authorization: `INXT ${account} ${signature}`,
    })
  }

  private constructor(
    contracts: PaymentContracts,
    time: BillingTime,
    channel: PrivateEdges,
    signed: { account: string; authorization: string },
  ) {
    this.contracts = contracts
    this.time = time
    this.#channel = channel
    this.#signed = signed
  }

  /** Returns the statement for the wallet's own account. Faults of the edge and of the chain. */
  async own(edge: PaidEdge): Promise<Statement> {
    const { account } = this.#signed
    const periods = (await this.#periods(edge, false)).filter(({ payer }) => payer === account)
    return this.#withStanding(edge, account, periods)
  }

  /** Returns the statements for all accounts, to the owner or the operator key of the edge. Faults as above. */
  async all(edge: PaidEdge): Promise<Statement[]> {
    const byPayer = Map.groupBy(await this.#periods(edge, true), ({ payer }) => payer)
    return inBatches([...byPayer], ([payer, periods]) => this.#withStanding(edge, payer, periods))
  }

  async #withStanding({ entry }: PaidEdge, payer: string, periods: readonly PeriodUse[]): Promise<Statement> {
    const sites = new Set(
      periods.flatMap(({ uses }) => uses.flatMap(use => (use.isAccepted ? [] : use.site))),
    )
    return { payer, periods, standing: await this.contracts.standing(entry, payer, [...sites]) }
  }

  async #periods(edge: PaidEdge, hasAllPayers: boolean): Promise<PeriodUse[]> {
    const { now, periodS } = this.time
    const { from } = billableSpan(now, periodS)
    const { authorization } = this.#signed
    const periods = new Map<string, PeriodUse>()
    let next: Page['next'] = null
    for (let pages = 0; pages < pagesMax; pages++) {
      const page: Page = await callEdge(this.#channel.encrypted(edge), paymentApi.statement, {
        body: { from, hasAllPayers, next },
        authorization,
      })
      for (const period of page.periods)
        if (period.start % periodS === 0 && period.start <= now)
          periods.set(`${period.payer} ${period.start}`, { ...period, prices: pricesFromJson(period.prices) })
      if ((next = page.next) === null) return [...periods.values()].sort((a, b) => a.start - b.start)
    }
    throw new Fault('edge/failed', `the statement of ${edge.address} has more than ${pagesMax} pages`)
  }
}
