// Connects payments to an edge: usage reports, the credit of owners, and the approval of vouchers. Networks without
// the payment contracts have none of this.

import { paymentApi } from '../../base/api/payments.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { privateKeyOf } from '../../registry-contract/io/wallet/private-key.ts'
import { readEdgeEntry } from '../../registry-contract/payments/io/read-payments.ts'
import { parsePrices } from '../../registry-contract/payments/prices.ts'
import { signDigest, voucherDigest } from '../../registry-contract/payments/voucher.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import type { ChainPart } from '../chain/chain.ts'
import { operatorKey } from '../chain/edge-registration.ts'
import type { ServiceContext } from '../edge-context.ts'
import { createClientLimits } from '../http/api-rate-limits.ts'
import type { Network } from '../live-network.ts'
import type { Reputation } from '../reputation/reputation.ts'
import type { EdgePrices } from '../selection/admitted-edges.ts'
import { requireEarned, requireRequested } from './approve-voucher.ts'
import { createCreditCheck } from './credit-check.ts'
import { ReportedPrices } from './edge-prices.ts'
import { openReportStore, type ReportStore } from './io/usage-report-store.ts'
import { type ExchangeParts, nowS, ReportExchange } from './report-exchange.ts'

const creditMs = 60_000

export interface PaymentPart {
  readonly routes: Routes
  /** Whether this edge refuses the sites of an owner. */
  readonly isRefused: (owner: string) => boolean
  /** Returns the prices in the last reports of all edges. It is the same map until they are read again. */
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
  const parts = { context, chain, network, reputation, store, prices }
  const exchange = new ReportExchange(parts)
  const refused = new Set<string>()
  const actions: (() => void)[] = []
  const changed = (): void => {
    for (const action of actions) action()
  }
  /** The sites of this edge's owner are free. */
  const payerOf = (site: string): string | undefined => {
    const owner = network.name(site)?.owner
    return owner === exchange.entryOf(exchange.peerKey)?.owner ? undefined : owner
  }
  exchange.start()
  const checkCredit = createCreditCheck(context, chain, payerOf, refused, changed)
  context.stack.defer(startInterval(creditMs, checkCredit, exchange.logBug))
  return {
    routes: { ...reportRoutes(store, exchange), ...voucherRoute(parts, exchange, contract) },
    isRefused: owner => refused.has(owner),
    prices: prices.current,
    onChange: action => void actions.push(action),
  }
}

function reportRoutes(store: ReportStore, exchange: ReportExchange): Routes {
  const limits = createClientLimits(realClock.now)
  return {
    ...serve(paymentApi.reports, ({ query }) => store.page(query)),
    ...serve(paymentApi.sendReports, async ({ body: { reports }, client }) => {
      const { periodS } = await exchange.terms()
      for (const report of reports) if (!exchange.isStored(report)) limits.countSignature(client)
      exchange.accept(reports, periodS)
      return {}
    }),
  }
}

function voucherRoute(
  { context, chain, store }: ExchangeParts,
  exchange: ReportExchange,
  contract: string,
): Routes {
  const { chainId, contracts } = chain.addresses
  let key: Promise<Uint8Array> | undefined
  const signingKey = async (): Promise<Uint8Array> => {
    const found = await operatorKey(context, chain.addresses)
    if (found !== undefined) return privateKeyOf(found)
    throw new Fault('payment/refused', 'this edge has no wallet, so it approves no vouchers')
  }
  return serve(paymentApi.voucher, async ({ body: request }) => {
    requireRequested(request, { chainId, contract }, exchange.entryOf(request.peerKey))
    await requireEarned(request, {
      terms: await exchange.terms(),
      now: nowS(),
      self: exchange.peerKey,
      reportsOf: store.of,
      async entryOf(edge) {
        const owner = exchange.entryOf(edge)?.owner
        if (owner === undefined) return undefined
        return firstAnswer(chain.endpoints, rpc =>
          readEdgeEntry(rpc, contracts.EdgeRegistry.address, edge, owner),
        )
      },
    })
    key ??= signingKey()
    key.catch(() => (key = undefined))
    return { signature: signDigest(voucherDigest({ chainId, contract }, request.voucher), await key) }
  })
}
