// Signs this edge's usage report at the end of each period, sends it to the other edges, and stores theirs.
//
// Every edge reports, also one that is free, because the reports of neighbours decide what an edge earned
// (registry-contract/payments/calculate-earnings.ts).

import * as v from 'valibot'
import { paymentApi, reportKey } from '../../base/api/payments.ts'
import { toHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { dateOf, delay, realClock } from '../../base/io/clock.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { integerBelow } from '../../base/random.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import { checkReport } from '../../registry-contract/payments/check-usage-report.ts'
import { type PaymentTerms, readPaymentTerms } from '../../registry-contract/payments/io/read-payments.ts'
import { parsePrices } from '../../registry-contract/payments/prices.ts'
import { type ReportSource, reportPages } from '../../registry-contract/payments/report-pages.ts'
import {
  nearMax,
  periodStart,
  reportBytes,
  type UsageReport,
  usesMax,
  verifiedMax,
} from '../../registry-contract/payments/usage-report.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import type { ChainPart } from '../chain/chain.ts'
import type { ServiceContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'
import type { EdgeReputation, Reputation } from '../reputation/reputation.ts'
import { Presence } from './edge-presence.ts'
import type { ReportedPrices } from './edge-prices.ts'
import type { ReportStore } from './io/usage-report-store.ts'
import { newUsage } from './unreported-usage.ts'

export interface ExchangeParts {
  readonly context: ServiceContext
  readonly chain: ChainPart
  readonly network: Network
  readonly reputation: Reputation
  readonly store: ReportStore
  readonly prices: ReportedPrices
}

const keptDays = 60
/** The live edges are recorded this often in each period. */
const samplesPerPeriod = 12
/** Timers may end a little early. */
const marginMs = 20
const retryMs = 2000

export const nowS = (): number => Math.floor(dateOf(realClock.now()) / 1000)

export class ReportExchange {
  readonly peerKey: string
  readonly #parts: ExchangeParts
  readonly #presence = new Presence()
  #terms: PaymentTerms | undefined
  #sampleMs = retryMs
  #cancelReport = (): void => {}
  #isStopped = false

  constructor(parts: ExchangeParts) {
    this.#parts = parts
    this.peerKey = `0x${toHex(parts.network.overlay.publicKey)}`
  }

  /** Reports until the edge stops. */
  start(): void {
    this.#scheduleReport()
    const stopSamples = startInterval(
      () => this.#sampleMs,
      () => this.#sample(),
      this.logBug,
    )
    this.#parts.context.stack.defer(() => {
      this.#isStopped = true
      this.#cancelReport()
      stopSamples()
    })
  }

  readonly logBug = (error: unknown): void => {
    if (!isFault(error)) this.#parts.context.log.error({ err: error }, 'reporting usage failed')
  }

  /** Reads the terms from the chain at the first call, and again after a failure. */
  async terms(): Promise<PaymentTerms> {
    const { endpoints, addresses } = this.#parts.chain
    const { PaymentAccounts, EdgePayments } = addresses.contracts
    return (this.#terms ??= await firstAnswer(endpoints, rpc =>
      readPaymentTerms(rpc, PaymentAccounts!.address, EdgePayments!.address),
    ))
  }

  entryOf(peerKey: string): EdgeEntry | undefined {
    return this.#parts.chain.follower.registry.edges().find(edge => edge.peerKey === peerKey)
  }

  isStored(report: unknown): boolean {
    return v.is(reportKey, report) && this.#parts.store.has(report.start, report.peerKey)
  }

  /** Stores the valid reports and counts the others. An edge cannot vouch for the reports that it passes on. */
  accept(reports: readonly unknown[], periodS: number): void {
    for (const report of reports) {
      try {
        if (!this.isStored(report)) this.#parts.store.add(this.#validate(report, periodS))
      } catch (error) {
        if (!isFault(error)) throw error
        this.#parts.context.meter.count('payments.reportsRefused')
      }
    }
  }

  /** Faults: bytes/malformed, and payment/refused for a report that does not fit the registry. */
  #validate(json: unknown, periodS: number): UsageReport {
    const { chain, network } = this.#parts
    const report = checkReport(json)
    const refuse = (what: string): never => {
      throw new Fault('payment/refused', `the usage report of ${report.peerKey} ${what}`)
    }
    const edge = this.entryOf(report.peerKey)
    const isOfEdge = edge?.owner === report.owner && [edge.address, edge.ipv6].includes(report.address)
    if (!isOfEdge || report.chainId !== chain.addresses.chainId) refuse('is not from a registered edge')
    const age = nowS() - report.start
    if (report.start % periodS !== 0 || age < periodS / 2 || age > keptDays * 86_400)
      refuse('has no valid period')
    const wrong = report.uses.find(({ site, payer }) => network.name(site)?.owner !== payer)
    if (wrong !== undefined) refuse(`names ${wrong.payer} as the owner of ${wrong.site}`)
    return report
  }

  async #sample(): Promise<void> {
    const { network, store, prices } = this.#parts
    const { periodS } = await this.terms()
    this.#sampleMs = (1000 * periodS) / samplesPerPeriod
    // After a start, the reports on disk have the prices of the other edges.
    if (prices.current().size === 0) prices.update(store.of(periodStart(nowS(), periodS) - 2 * periodS))
    this.#presence.add(network.members().map(edge => edge.peerKey))
  }

  /** The report is made right at the end of a period, so that it contains no use of the next one. */
  #scheduleReport(): void {
    const after = (ms: number, action: () => void): void => {
      if (!this.#isStopped) this.#cancelReport = realClock.after(ms, action)
    }
    const again = (): void => this.#scheduleReport()
    this.terms().then(
      ({ periodS }) => {
        const waitMs = 1000 * periodS - (dateOf(realClock.now()) % (1000 * periodS))
        after(waitMs + marginMs, () => void this.#report(periodS).catch(this.logBug).finally(again))
      },
      error => {
        this.logBug(error)
        after(retryMs, again)
      },
    )
  }

  async #report(periodS: number): Promise<void> {
    const { network, store, prices } = this.#parts
    const start = periodStart(nowS(), periodS) - periodS
    if (store.has(start, this.peerKey)) return
    const report = this.#createReport(start, this.#presence.take())
    if (report === undefined) return
    const others = network.members().filter(({ peer }) => peer !== network.overlay.peer)
    const body = { reports: [report] }
    await Promise.allSettled(others.map(edge => callEdge(edge, paymentApi.sendReports, { body })))
    const asked = others[integerBelow(realRandom, Math.max(1, others.length))]
    if (asked !== undefined) await this.#fetchMissed(asked, start - periodS, periodS)
    store.deleteBefore(start - keptDays * 86_400)
    prices.update(store.of(start - periodS))
  }

  async #fetchMissed(edge: EdgeEndpoint, start: number, periodS: number): Promise<void> {
    const source: ReportSource = {
      page: query => callEdge(edge, paymentApi.reports, { query }),
      pause: delay,
    }
    for await (const reports of reportPages(source, start, start + periodS)) this.accept(reports, periodS)
  }

  /** Returns undefined while this edge is not registered, or if its disk fails. */
  #createReport(start: number, wasPresent: (peerKey: string) => boolean): UsageReport | undefined {
    const { context, chain, network, reputation, store } = this.#parts
    const { peerKey } = this
    const self = this.entryOf(peerKey)
    const { overlay } = network
    if (self === undefined) return undefined
    const { uses, counted } = newUsage(context.usage, store.counted(), site => network.name(site)?.owner)
    const distance = (peer: string): number => overlay.rttMs(peer) ?? Number.MAX_VALUE
    const nearest = network
      .members()
      .filter(edge => edge.peer !== overlay.peer && wasPresent(edge.peerKey))
      .sort((a, b) => distance(a.peer) - distance(b.peer))
    const prices = parsePrices(context.settings['payments.prices'])
    const facts = {
      chainId: chain.addresses.chainId,
      peerKey,
      owner: self.owner,
      address: self.address || self.ipv6,
      start,
      prices: Object.fromEntries(Object.entries(prices).map(([name, wei]) => [name, `${wei}`])),
      near: nearest.slice(0, nearMax).map(edge => edge.peerKey),
      verified: nearest
        .filter(({ peer }) => hasServedWell(reputation.of(peer)))
        .slice(0, verifiedMax)
        .map(edge => edge.peerKey),
      uses: uses.slice(0, usesMax),
    }
    const report = { ...facts, signature: `0x${toHex(overlay.sign(reportBytes(facts)))}` }
    return store.addOwn(report, counted) ? report : undefined
  }
}

/** An edge that is excluded for wrong data is not paid. */
function hasServedWell({ excluded, evidence }: EdgeReputation): boolean {
  return !excluded && evidence.some(({ kind }) => kind === 'verified-data')
}
