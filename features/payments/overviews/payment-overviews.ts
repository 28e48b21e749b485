// What everybody can see of payments, for the server of the dashboard and for its page as a site of the network.
// Browsers load this file, so it needs neither ethers nor Node.js.

import type { RegisteredEdge } from '../../../base/api/edge.ts'
import { Fault } from '../../../base/fault.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { total } from '../../../registry-contract/payments/bills.ts'
import {
  PaymentContracts,
  type SentBill,
  type WantedBills,
} from '../../../registry-contract/payments/io/read-payments.ts'
import { privateUse } from '../api.ts'
import {
  type AccountOverview,
  chargeOfBill,
  type EarningsOverview,
  monthOf,
  shownS,
  summarizeAccount,
  type UseOfDay,
  useByDay,
} from './payment-sums.ts'

export interface PaymentSources {
  readonly rpc: { call(method: string, params: readonly unknown[]): Promise<unknown> }
  readonly addresses: Addresses
  registeredEdges(): Promise<readonly RegisteredEdge[]>
  /** Returns bills, oldest first. `onMissing` says why some may be absent. */
  bills(wanted: WantedBills, onMissing: (text: string) => void): Promise<readonly SentBill[]>
}

/** Times are in seconds. Methods throw `input/invalid` for a network without payments, and Faults of the sources. */
export class PaymentOverviews {
  readonly #sources: PaymentSources

  constructor(sources: PaymentSources) {
    this.#sources = sources
  }

  async account(payer: string, now: number): Promise<AccountOverview> {
    const contracts = new PaymentContracts(this.#sources)
    const account = summarizeAccount(payer, await contracts.funds(payer), now)
    const { bills, missing } = await this.#bills({ payer, since: now - shownS })
    return { ...account, spending: billsByDay(bills, now), withheld: privateUse, ...missing }
  }

  /** Fault `input/invalid` for an edge that is not registered. */
  async earnings(address: string, now: number): Promise<EarningsOverview> {
    const contracts = new PaymentContracts(this.#sources)
    const edge = (await this.#sources.registeredEdges()).find(one => one.addresses.includes(address))
    if (edge === undefined) throw new Fault('input/invalid', `This edge is not registered: ${address}.`)
    const entry = await contracts.entryOf(edge.peerKey, edge.owner)
    const { bills, missing } = await this.#bills({ entry: entry.entry })
    const recent = bills.filter(({ end }) => end > now - shownS)
    return {
      peerKey: edge.peerKey,
      address,
      ...missing,
      paidWei: `${total(bills, ({ received }) => received)}`,
      payments: bills
        .toReversed()
        .map(({ start, end, received }) => ({ start: start * 1000, end: end * 1000, wei: `${received}` })),
      monthWei: monthOf(
        recent,
        recent.reduce((last, { end }) => Math.max(last, end), 0),
        1,
      ),
      days: billsByDay(bills, now),
      withheld: privateUse,
    }
  }

  async #bills(wanted: WantedBills) {
    const missing: { missingBills?: string } = {}
    const bills = await this.#sources.bills(wanted, text => (missing.missingBills = text))
    return { bills, missing }
  }
}

function billsByDay(bills: readonly SentBill[], now: number): UseOfDay[] {
  return useByDay([{ charges: bills.map(chargeOfBill) }], now).map(({ receipts: _, ...row }) => row)
}
