// Payments for edges: reports of usage, which edges exchange at the end of each period, and approval of vouchers.
//
// Every edge reports, also one that is free, because the reports of neighbours decide what an edge earned
// (registry-contract/payments/calculate-earnings.ts). Networks without the contracts have none of this.

import * as v from 'valibot'
import { paymentApi, reportKey } from '../../base/api/payments.ts'
import { toHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { dateOf, delay, realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { integerBelow } from '../../base/random.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { privateKeyOf } from '../../registry-contract/io/wallet/private-key.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import { checkReport } from '../../registry-contract/payments/check-usage-report.ts'
import {
  type PaymentTerms,
  readEdgeEntry,
  readPaymentTerms,
} from '../../registry-contract/payments/io/read-payments.ts'
import { parsePrices } from '../../registry-contract/payments/prices.ts'
import type { ReportSource } from '../../registry-contract/payments/report-pages.ts'
import { reportPages } from '../../registry-contract/payments/report-pages.ts'
import {
  nearMax,
  periodStart,
  reportBytes,
  type UsageReport,
  usesMax,
  verifiedMax,
} from '../../registry-contract/payments/usage-report.ts'
import { signDigest, voucherDigest } from '../../registry-contract/payments/voucher.ts'
import type { ChainPart } from '../chain/chain.ts'
import { operatorKey } from '../chain/edge-registration.ts'
import type { ServiceContext } from '../edge-context.ts'
import { createClientLimits } from '../http/api-rate-limits.ts'
import type { Network } from '../live-network.ts'
import type { EdgeReputation, Reputation } from '../reputation/reputation.ts'
import type { EdgePrices } from '../selection/admitted-edges.ts'
import { requireEarned } from './approve-voucher.ts'
import { createCreditCheck } from './credit-check.ts'
import { Presence } from './edge-presence.ts'
import { ReportedPrices } from './edge-prices.ts'
import { openReportStore, type ReportStore } from './io/usage-report-store.ts'
import { newUsage } from './unreported-usage.ts'

const keptDays = 60
/** How often the live edges are recorded. */
const samplesPerPeriod = 12
/** Timers may end a little early. */
const marginMs = 20
const retryMs = 2000
const creditMs = 60_000

interface Payments {
  readonly context: ServiceContext
  readonly chain: ChainPart
  readonly network: Network
  readonly reputation: Reputation
  readonly store: ReportStore
  readonly peerKey: string
  /** EdgePayments. */
  readonly contract: string
  readonly prices: ReportedPrices
}

const nowS = (): number => Math.floor(dateOf(realClock.now()) / 1000)

export interface PaymentPart {
  /** For other edges and for commands. */
  readonly routes: Routes
  /** Whether this edge refuses the sites of an owner. */
  readonly isRefused: (owner: string) => boolean
  /** The prices in the last reports of all edges. It is the same map until they are read again. */
  readonly prices: EdgePrices
  /** Calls `action` when other owners are refused. */
  readonly onChange: (action: () => void) => void
}

/** Faults as `openDatabase`, and `config/invalid` for prices. */
export async function openPayments(
  context: ServiceContext,
  chain: ChainPart,
  network: Network,
  reputation: Reputation,
): Promise<PaymentPart> {
  const contract = chain.addresses.contracts.EdgePayments?.address
  parsePrices(context.settings['payments.prices'])
  const prices = new ReportedPrices()
  if (contract === undefined)
    return { routes: {}, isRefused: () => false, prices: prices.current, onChange() {} }
  const store = await openReportStore(context.folder, context.log)
  context.stack.defer(() => store.close())
  const peerKey = `0x${toHex(network.overlay.publicKey)}`
  const payments: Payments = { context, chain, network, reputation, store, peerKey, contract, prices }
  const terms = createTerms(payments)
  const refused = new Set<string>()
  const actions: (() => void)[] = []
  const changed = (): void => {
    for (const action of actions) action()
  }
  /** Sites of the owner of this edge are free. */
  const payerOf = (site: string): string | undefined => {
    const owner = network.name(site)?.owner
    return owner === entryOf(payments, peerKey)?.owner ? undefined : owner
  }
  startReports(payments, terms, createCreditCheck(context, chain, payerOf, refused, changed))
  return {
    routes: createRoutes(payments, terms),
    isRefused: owner => refused.has(owner),
    prices: prices.current,
    onChange: action => void actions.push(action),
  }
}

/** Reads the terms when they are needed first, and again after a failure. */
function createTerms({ chain, contract }: Payments): () => Promise<PaymentTerms> {
  const accounts = chain.addresses.contracts.PaymentAccounts!.address
  let known: PaymentTerms | undefined
  return async () => (known ??= await readPaymentTerms(chain.endpoints[0]!, accounts, contract))
}

function startReports(
  payments: Payments,
  terms: () => Promise<PaymentTerms>,
  checkCredit: () => Promise<void>,
): void {
  const { context, store, network } = payments
  const { log, stack } = context
  const presence = new Presence()
  const look = async (): Promise<void> => {
    const { periodS } = await terms()
    const start = periodStart(nowS(), periodS) - periodS
    if (store.has(start, payments.peerKey)) return
    const report = createReport(payments, start, presence.take())
    if (report === undefined) return
    const others = network.members().filter(({ peer }) => peer !== network.overlay.peer)
    const body = { reports: [report] }
    await Promise.allSettled(others.map(edge => callEdge(edge, paymentApi.sendReports, { body })))
    // Reports that did not arrive in the period before.
    const asked = others[integerBelow(realRandom, Math.max(1, others.length))]
    if (asked !== undefined) await fetchReports(payments, asked, start - periodS, periodS)
    store.deleteBefore(start - keptDays * 86_400)
    payments.prices.update(store.of(start - periodS))
  }
  const onError = (error: unknown): void => {
    if (!isFault(error)) log.error({ err: error }, 'reporting usage failed')
  }
  // At the end of each period, so that a report contains no use of the next one.
  let cancel = (): void => {}
  let isStopped = false
  const schedule = async (): Promise<void> => {
    const { periodS } = await terms()
    const waitMs = 1000 * periodS - (dateOf(realClock.now()) % (1000 * periodS))
    if (!isStopped)
      cancel = realClock.after(waitMs + marginMs, () => void look().catch(onError).finally(repeat))
  }
  const repeat = (): void => {
    schedule().catch(error => {
      onError(error)
      if (!isStopped) cancel = realClock.after(retryMs, repeat)
    })
  }
  repeat()
  const stopCredit = startInterval(creditMs, checkCredit, onError)
  let sampleMs = retryMs
  const sample = async (): Promise<void> => {
    const { periodS } = await terms()
    sampleMs = (1000 * periodS) / samplesPerPeriod
    // After a start, the reports on disk say what edges ask.
    if (payments.prices.current().size === 0)
      payments.prices.update(store.of(periodStart(nowS(), periodS) - 2 * periodS))
    presence.add(network.members().map(edge => edge.peerKey))
  }
  const stopSamples = startInterval(() => sampleMs, sample, onError)
  stack.defer(async () => {
    isStopped = true
    cancel()
    stopCredit()
    stopSamples()
  })
}

/** An edge that is excluded for wrong data is not paid. */
function hasServedWell({ excluded, evidence }: EdgeReputation): boolean {
  return !excluded && evidence.some(({ kind }) => kind === 'verified-data')
}

/** Undefined while this edge is not registered, or when its disk fails. */
function createReport(
  payments: Payments,
  start: number,
  wasPresent: (peerKey: string) => boolean,
): UsageReport | undefined {
  const { context, chain, network, reputation, store, peerKey } = payments
  const { overlay } = network
  const self = entryOf(payments, peerKey)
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

function entryOf({ chain }: Pick<Payments, 'chain'>, peerKey: string): EdgeEntry | undefined {
  return chain.follower.registry.edges().find(edge => edge.peerKey === peerKey)
}

async function fetchReports(
  payments: Payments,
  edge: { address: string; httpPort: number },
  start: number,
  periodS: number,
): Promise<void> {
  const source: ReportSource = { page: query => callEdge(edge, paymentApi.reports, { query }), pause: delay }
  for await (const reports of reportPages(source, start, start + periodS))
    acceptAll(payments, reports, periodS)
}

/** Stores the valid ones. An edge cannot vouch for the reports of others that it passes on. */
function acceptAll(payments: Payments, reports: readonly unknown[], periodS: number): void {
  for (const report of reports)
    try {
      accept(payments, report, periodS)
    } catch (error) {
      if (!isFault(error)) throw error
      payments.context.meter.count('payments.reportsRefused')
    }
}

function isStored(store: ReportStore, report: unknown): boolean {
  return v.is(reportKey, report) && store.has(report.start, report.peerKey)
}

/** Fault `payment/refused` for a report that does not fit the registry; one that is known already is ignored. */
function accept(payments: Payments, value: unknown, periodS: number): void {
  const { store, chain, network } = payments
  if (isStored(store, value)) return
  const report = checkReport(value)
  const refuse = (what: string): never => {
    throw new Fault('payment/refused', `the usage report of ${report.peerKey} ${what}`)
  }
  const edge = entryOf(payments, report.peerKey)
  const isOfEdge = edge?.owner === report.owner && [edge.address, edge.ipv6].includes(report.address)
  if (!isOfEdge || report.chainId !== chain.addresses.chainId) refuse('is not from a registered edge')
  const age = nowS() - report.start
  if (report.start % periodS !== 0 || age < periodS / 2 || age > keptDays * 86_400)
    refuse('has no valid period')
  const wrong = report.uses.find(({ site, payer }) => network.name(site)?.owner !== payer)
  if (wrong !== undefined) refuse(`names ${wrong.payer} as the owner of ${wrong.site}`)
  store.add(report)
}

function createRoutes(payments: Payments, terms: () => Promise<PaymentTerms>): Routes {
  const { context, chain, store, peerKey, contract } = payments
  const limits = createClientLimits(realClock.now)
  let key: Promise<Uint8Array> | undefined
  const signingKey = async (): Promise<Uint8Array> => {
    const found = await operatorKey(context, chain.addresses)
    if (found !== undefined) return privateKeyOf(found)
    throw new Fault('payment/refused', 'this edge has no wallet, so it approves no vouchers')
  }
  return {
    ...serve(paymentApi.reports, ({ query }) => store.page(query)),
    ...serve(paymentApi.sendReports, async ({ body: { reports }, client }) => {
      const { periodS } = await terms()
      for (const report of reports) if (!isStored(store, report)) limits.countSignature(client)
      acceptAll(payments, reports, periodS)
      return {}
    }),
    ...serve(paymentApi.voucher, async ({ body: request }) => {
      await requireEarned(request, {
        terms: await terms(),
        now: nowS(),
        self: peerKey,
        reportsOf: store.of,
        async entryOf(edge) {
          const owner = entryOf(payments, edge)?.owner
          const { EdgeRegistry } = chain.addresses.contracts
          if (owner === undefined) return undefined
          return readEdgeEntry(chain.endpoints[0]!, EdgeRegistry.address, edge, owner)
        },
      })
      key ??= signingKey()
      key.catch(() => (key = undefined))
      const digest = voucherDigest({ chainId: chain.addresses.chainId, contract }, request.voucher)
      return { signature: signDigest(digest, await key) }
    }),
  }
}
