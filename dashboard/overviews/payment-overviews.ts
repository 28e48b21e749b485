// What everybody can see of payments, for the server of the dashboard and for its page as a site of the network.
// Browsers load this file, so it needs neither ethers nor Node.js.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { periodStart, total } from '../../registry-contract/payments/bills.ts'
import {
  type EntryOnChain,
  PaymentContracts,
  type SentBill,
  type WantedBills,
} from '../../registry-contract/payments/io/read-payments.ts'
import { paymentApi, privateUse } from '../../services/payments/api/payments.ts'
import type { VoucherContract } from '../../services/payments/earlier-releases/voucher-contract.ts'
import {
  type AccountOverview,
  allSites,
  chargeOfBill,
  detailEarnings,
  type EarningsOverview,
  type EdgeCharges,
  monthOf,
  type Receipt,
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
  /** Only a server reads the public reports of a network that takes vouchers. */
  vouchers?(contracts: PaymentContracts): Promise<VoucherContract>
}

/** Selects a row of `spending` by `payer`, or a row of `days` by `edge` address. */
export interface ReceiptRequest extends Pick<UseOfDay, 'day' | 'site' | 'service'> {
  readonly payer: string | undefined
  readonly edge: string | undefined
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
    const reported = await this.#reported(contracts, now, payer)
    if (reported !== undefined) return { ...account, spending: useByDay(reported, now) }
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
      ...((await this.#reportedEarnings(contracts, entry, address, now)) ?? {
        dueWei: null,
        lostWei: null,
        dueSince: null,
        monthWei: monthOf(
          recent,
          recent.reduce((last, { end }) => Math.max(last, end), 0),
          1,
        ),
        days: billsByDay(bills, now),
        seen: { periods: 0, of: 0 },
        verified: { by: 0, of: 0 },
        withheld: privateUse,
      }),
    }
  }

  /** Returns the receipts for one row. `url` links to the reports. Fault `access/denied` for private usage. */
  async receipts(request: ReceiptRequest, now: number): Promise<(Receipt & { url: string })[]> {
    const { day, site, service, payer, edge } = request
    const contracts = new PaymentContracts(this.#sources)
    const edges = await this.#sources.registeredEdges()
    const reported = await this.#reported(contracts, now, payer)
    if (reported === undefined && site !== allSites) throw new Fault('access/denied', privateUse)
    const all = reported ?? (await this.#billed(contracts, edges, { payer, since: now - shownS }))
    const edgeAt = (address?: string) => edges.find(({ addresses }) => addresses.includes(address ?? ''))
    const asked = all.filter(({ address }) => edge === undefined || edgeAt(address)?.addresses.includes(edge))
    const row = useByDay(asked, now).find(
      one => one.day === day && one.site === site && one.service === service,
    )
    const from = Date.parse(day) / 1000
    return (row?.receipts ?? []).map(receipt => {
      const host = receipt.edge.includes(':') ? `[${receipt.edge}]` : receipt.edge
      const port = reported && edgeAt(receipt.edge)?.httpPort
      const target = `${paymentApi.reports.path}?from=${from}&until=${from + 86_400}`
      return { ...receipt, url: port === undefined ? '' : `http://${host}:${port}${target}` }
    })
  }

  async #bills(wanted: WantedBills) {
    const missing: { missingBills?: string } = {}
    const bills = await this.#sources.bills(wanted, text => (missing.missingBills = text))
    return { bills, missing }
  }

  async #vouchers(contracts: PaymentContracts): Promise<VoucherContract | undefined> {
    return (await contracts.takesVouchers()) ? this.#sources.vouchers?.(contracts) : undefined
  }

  async #reported(
    contracts: PaymentContracts,
    now: number,
    payer?: string,
  ): Promise<EdgeCharges[] | undefined> {
    const earnings = await (await this.#vouchers(contracts))?.earnings(now - shownS, now)
    return earnings?.charges.flatMap(charge =>
      (payer ?? charge.payer) === charge.payer ? { address: charge.address, charges: [charge] } : [],
    )
  }

  async #billed(
    contracts: PaymentContracts,
    edges: readonly RegisteredEdge[],
    wanted: WantedBills,
  ): Promise<EdgeCharges[]> {
    const addresses = new Map<number, string | undefined>()
    for (const edge of edges)
      addresses.set((await contracts.entryOf(edge.peerKey, edge.owner)).entry, edge.addresses[0])
    const { bills, missing } = await this.#bills(wanted)
    if (missing.missingBills !== undefined) throw new Fault('chain/unreachable', missing.missingBills)
    return bills.map(bill => ({
      address: addresses.get(bill.entry) ?? 'not registered any more',
      charges: [chargeOfBill(bill)],
    }))
  }

  async #reportedEarnings(contracts: PaymentContracts, edge: EntryOnChain, address: string, now: number) {
    const vouchers = await this.#vouchers(contracts)
    if (vouchers === undefined) return undefined
    const periodS = await contracts.periodS()
    const { claims, lost, charges, reports } = await vouchers.unpaid(edge, now, {
      until: periodStart(now, periodS),
    })
    const dues = claims.flatMap(claim => claim.dues)
    const details = detailEarnings(address, { dues, uncovered: lost, charges }, { now, periodS })
    return { ...details, ...vouchers.witnesses(edge.peerKey, reports) }
  }
}

function billsByDay(bills: readonly SentBill[], now: number): UseOfDay[] {
  return useByDay([{ charges: bills.map(chargeOfBill) }], now).map(({ receipts: _, ...row }) => row)
}
