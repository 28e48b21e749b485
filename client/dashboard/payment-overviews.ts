// What the dashboard shows of payments, for its server and for the page as a site of the network. Browsers load this
// file, so it needs neither ethers nor Node.js.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { createEarnings, historyStart } from '../../registry-contract/payments/calculate-earnings.ts'
import {
  type EdgePayment,
  type PaymentTerms,
  readEdgeEntry,
  readFunds,
  readPaymentTerms,
} from '../../registry-contract/payments/io/read-payments.ts'
import { periodStart } from '../../registry-contract/payments/usage-report.ts'
import type { PaidPeriods, Reports } from '../payments/usage-reports.ts'
import {
  type AccountOverview,
  dayS,
  daysShown,
  type EarningsOverview,
  type Receipt,
  receiptsOf,
  startOfDay,
  summarizeAccount,
  summarizeEarnings,
} from './payment-sums.ts'

export interface PaymentSources {
  readonly rpc: { call(method: string, params: readonly unknown[]): Promise<unknown> }
  readonly addresses: Addresses
  registeredEdges(): Promise<readonly RegisteredEdge[]>
  /** The reports of the periods that begin in [from, until), in seconds. */
  reports(from: number, until: number): Promise<Reports>
  /** Payments to an entry of the EdgeRegistry since a block, oldest first. */
  paymentsTo(entry: number): Promise<readonly EdgePayment[]>
}

export interface ReceiptRequest {
  readonly day: string
  readonly site: string
  readonly service: string
  /** The account that pays, or the address of the edge that is paid. */
  readonly payer: string | undefined
  readonly edge: string | undefined
}

/** `now` is in seconds. Fault `input/invalid` for a network without payments, and those of the sources. */
export class PaymentOverviews {
  readonly #sources: PaymentSources
  #terms: Promise<PaymentTerms> | undefined

  constructor(sources: PaymentSources) {
    this.#sources = sources
  }

  async account(payer: string, now: number): Promise<AccountOverview> {
    const [funds, { earnings }] = await Promise.all([this.#fundsOf(payer), this.#recent(now)])
    return summarizeAccount(payer, funds, earnings, now)
  }

  /** Fault `input/invalid` for an edge that is not registered. */
  async earnings(address: string, now: number): Promise<EarningsOverview> {
    const { rpc, addresses } = this.#sources
    const edge = (await this.#sources.registeredEdges()).find(one => one.addresses.includes(address))
    if (edge === undefined) throw new Fault('input/invalid', `This edge is not registered: ${address}.`)
    const { peerKey, owner } = edge
    const registry = addresses.contracts.EdgeRegistry.address
    const [{ entry }, { reports, earnings }] = await Promise.all([
      readEdgeEntry(rpc, registry, peerKey, owner),
      this.#recent(now, peerKey),
    ])
    return summarizeEarnings({
      now,
      peerKey,
      address,
      reports,
      earnings,
      payments: await this.#sources.paymentsTo(entry),
      hasApprovers: async payer => (await this.#fundsOf(payer)).approversFrom !== 0,
    })
  }

  /** Lists the reported use behind one row of `spending` or `days`. */
  async receipts(request: ReceiptRequest, now: number): Promise<Receipt[]> {
    const edges = await this.#sources.registeredEdges()
    const peerKey = edges.find(({ addresses }) => addresses.includes(request.edge ?? ''))?.peerKey
    if (request.edge !== undefined && peerKey === undefined) return []
    const { earnings } = await this.#recent(now, peerKey, startOfDay(request.day))
    return receiptsOf(earnings, edges, { ...request, peerKey })
  }

  #fundsOf(payer: string) {
    return readFunds(this.#sources.rpc, this.#contract('PaymentAccounts'), payer)
  }

  #contract(name: 'PaymentAccounts' | 'EdgePayments'): string {
    const found = this.#sources.addresses.contracts[name]
    if (found !== undefined) return found.address
    throw new Fault('input/invalid', 'This network has no payments for edges: all sites are free.')
  }

  /** The last days, or the day that begins at `dayFrom`. With `only`, what the edge with this key earned. */
  async #recent(now: number, only?: string, dayFrom?: number): Promise<PaidPeriods> {
    const [accounts, payments] = [this.#contract('PaymentAccounts'), this.#contract('EdgePayments')]
    this.#terms ??= readPaymentTerms(this.#sources.rpc, accounts, payments)
    this.#terms.catch(() => (this.#terms = undefined))
    const terms = await this.#terms
    const last = periodStart(now, terms.periodS)
    const until = dayFrom === undefined ? last : Math.min(last, dayFrom + dayS)
    const from = dayFrom ?? until - daysShown * dayS
    const reports = await this.#sources.reports(historyStart(from, terms.periodS), until)
    const earningsIn = createEarnings(terms, start => reports.get(start) ?? [])
    const periods = [...reports.keys()].filter(start => start >= from)
    return { reports, earnings: periods.flatMap(start => earningsIn(start, only)) }
  }
}
