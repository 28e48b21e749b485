// What everybody can see of payments, for the server of the dashboard and for its page as a site of the network.
// Browsers load this file, so it needs neither ethers nor Node.js.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { total } from '../../registry-contract/payments/bills.ts'
import { PaymentContracts, type SentBill } from '../../registry-contract/payments/io/read-payments.ts'
import { type AccountOverview, type EarningsOverview, summarizeAccount } from './payment-sums.ts'

export interface PaymentSources {
  readonly rpc: { call(method: string, params: readonly unknown[]): Promise<unknown> }
  readonly addresses: Addresses
  registeredEdges(): Promise<readonly RegisteredEdge[]>
  /** Returns the bills that match a filter for logs, oldest first. */
  bills(filter: object): Promise<readonly SentBill[]>
}

/** Both methods throw `input/invalid` for a network without payments, and the Faults of the sources. */
export class PaymentOverviews {
  readonly #sources: PaymentSources

  constructor(sources: PaymentSources) {
    this.#sources = sources
  }

  /** `now` is in seconds. */
  async account(payer: string, now: number): Promise<AccountOverview> {
    const contracts = new PaymentContracts(this.#sources)
    const [funds, bills] = await Promise.all([
      contracts.funds(payer),
      this.#sources.bills(contracts.billFilter({ payer })),
    ])
    return summarizeAccount(payer, funds, bills, now)
  }

  /** Fault `input/invalid` for an edge that is not registered. */
  async earnings(address: string): Promise<EarningsOverview> {
    const contracts = new PaymentContracts(this.#sources)
    const edge = (await this.#sources.registeredEdges()).find(one => one.addresses.includes(address))
    if (edge === undefined) throw new Fault('input/invalid', `This edge is not registered: ${address}.`)
    const { peerKey, entry } = await contracts.entryOf(edge.peerKey, edge.owner)
    const bills = await this.#sources.bills(contracts.billFilter({ entry }))
    return {
      peerKey,
      address,
      paidWei: `${total(bills, ({ received }) => received)}`,
      payments: bills
        .toReversed()
        .map(({ start, end, received }) => ({ start: start * 1000, end: end * 1000, wei: `${received}` })),
    }
  }
}
