// Connects payments to an edge: its ledger and bills, its prices, and the statements for owners. Networks without the
// payment contracts have none of this.

import { paymentApi } from '../../base/api/payments.ts'
import { toHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { isEnvironmental } from '../../base/io/database.ts'
import { startInterval } from '../../base/io/interval.ts'
import { parseAmount } from '../../base/text/token-amount.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import { periodStart } from '../../registry-contract/payments/bills.ts'
import { PaymentContracts } from '../../registry-contract/payments/io/read-payments.ts'
import { type Prices, parsePrices, pricesToJson } from '../../registry-contract/payments/prices.ts'
import { checkReport, reportBytes } from '../../registry-contract/payments/usage-report.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import type { ChainPart } from '../chain/chain.ts'
import type { ServiceContext } from '../edge-context.ts'
import { createClientLimits } from '../http/api-rate-limits.ts'
import type { Network } from '../live-network.ts'
import type { Reputation } from '../reputation/reputation.ts'
import type { EdgePrices } from '../selection/admitted-edges.ts'
import { Billing } from './billing.ts'
import { PriceLists } from './edge-prices.ts'
import { createSender } from './io/claim-sender.ts'
import { Ledger, openLedgerFile } from './io/ledger.ts'
import { LedgerCopies } from './io/ledger-copies.ts'
import { statementRoute } from './statement-route.ts'

export interface PaymentPart {
  readonly routes: Routes
  /** Whether this edge refuses a site because its owner does not pay. */
  readonly isRefused: (name: { readonly label: string; readonly owner: string }) => boolean
  readonly prices: EdgePrices
  /** Calls `action` when other sites are refused. */
  readonly onChange: (action: () => void) => void
}

const countsPerPeriod = 6
const creditMs = 60_000
/** Timers may end a little early. */
const marginMs = 20
const retryMs = 2000

const nowMs = (): number => dateOf(realClock.now())
const nowS = (): number => Math.floor(nowMs() / 1000)

/** Faults as `openDatabase`, and `config/invalid` for prices. */
export async function openPayments(
  context: ServiceContext,
  chain: ChainPart,
  network: Network,
  reputation: Reputation,
): Promise<PaymentPart> {
  const { settings, log, stack, usage } = context
  const { addresses, endpoints, follower } = chain
  const { overlay } = network
  const prices = parsePrices(settings['payments.prices'])
  const lists = new PriceLists(overlay, prices, log)
  if (addresses.contracts.EdgePayments === undefined)
    return { routes: {}, isRefused: () => false, prices: lists.current, onChange() {} }
  const rpc = {
    call: (method: string, params: readonly unknown[]) =>
      firstAnswer(endpoints, one => one.call(method, params)),
  }
  const contracts = new PaymentContracts({ rpc, addresses })
  if (!contracts.hasTerms && settings['payments.prices'] !== '')
    log.warn({}, 'the payment contract is of an earlier release: earnings are recorded until it is replaced')
  const database = await openLedgerFile(context.folder, log)
  stack.defer(() => database.close())
  const [peerKey, networkId] = [`0x${toHex(overlay.publicKey)}`, networkIdOf(addresses)]
  const entryOf = (key = peerKey): EdgeEntry | undefined =>
    follower.registry.edges().find(edge => edge.peerKey === key)
  const copies = new LedgerCopies({ database, overlay, members: network.members, networkId, log })
  // The length of a period is on the chain, which need not answer at the start.
  let opened: { billing: Billing; ledger: Ledger; periodS: number } | undefined
  const logError = (error: unknown): void => {
    // The follower of the chain reports endpoints that do not answer.
    if (!database.isOpen || (opened === undefined && isFault(error))) return
    if (isFault(error) || isEnvironmental(error)) log.warn({ what: `${error}` }, 'billing is delayed')
    else log.error({ err: error }, 'billing failed because of a bug')
  }

  const open = async () => {
    const periodS = await contracts.periodS()
    if (opened !== undefined) return opened
    const ledger = new Ledger(database, periodS)
    ledger.importReports(peerKey)
    const billing = new Billing({
      peerKey,
      periodS,
      prices,
      ledger,
      copies,
      contracts,
      usage,
      log,
      sender: createSender(context, chain),
      ownerOf: site => network.name(site)?.owner,
      registeredOwner: () => entryOf()?.owner,
      passesAudits: () => !reputation.of(overlay.peer).excluded,
    })
    billing.count(nowS())
    return (opened = { billing, ledger, periodS })
  }
  const untilCountMs = (): number => {
    if (opened === undefined) return retryMs
    const stepMs = (1000 * opened.periodS) / countsPerPeriod
    return stepMs - (nowMs() % stepMs) + marginMs
  }
  const count = async (): Promise<void> => (await open()).billing.count(nowS())
  const actions: (() => void)[] = []
  const checkCredit = async (credit: bigint): Promise<void> => {
    await count()
    if (await opened!.billing.checkCredit(nowS(), credit)) for (const action of actions) action()
  }
  open().catch(logError)
  stack.defer(() => opened && count().catch(logError))
  stack.defer(startInterval(untilCountMs, count, logError))
  stack.defer(startInterval(untilCountMs, async () => opened?.billing.settle(nowS()), logError))
  const credit = parseAmount(settings['payments.credit'])
  if (credit !== undefined)
    stack.defer(
      startInterval(
        () => Math.min(creditMs, untilCountMs()),
        () => checkCredit(credit),
        logError,
      ),
    )
  const isOperator = (account: string): boolean =>
    [entryOf()?.owner, entryOf()?.operatorKey].includes(account)
  return {
    routes: {
      ...statementRoute({ networkId, ledger: async () => (await open()).ledger, isOperator }),
      ...reportRoutes({ chainId: addresses.chainId, contracts, prices, lists, entryOf, sign: overlay.sign }),
    },
    isRefused: ({ label, owner }) => opened?.billing.isRefused(label, owner) ?? false,
    prices: lists.current,
    onChange: action => void actions.push(action),
  }
}

interface ReportParts {
  readonly chainId: number
  readonly contracts: PaymentContracts
  readonly prices: Prices
  readonly lists: Pick<PriceLists, 'addReported'>
  /** Without a key, it returns the entry of this edge. */
  readonly entryOf: (
    peerKey?: string,
  ) => Pick<EdgeEntry, 'peerKey' | 'owner' | 'address' | 'ipv6'> | undefined
  readonly sign: (bytes: Uint8Array) => Uint8Array
}

/** The routes of release 42b76520, which now carry only prices. */
export function reportRoutes({ chainId, contracts, prices, lists, entryOf, sign }: ReportParts): Routes {
  const limits = createClientLimits(realClock.now)
  return {
    ...serve(paymentApi.reports, async ({ query: { from, until } }) => {
      const [periodS, self] = [await contracts.periodS(), entryOf()]
      const start = periodStart(nowS(), periodS) - periodS
      if (self === undefined || start < from || start >= until) return { reports: [], next: null }
      const { peerKey, owner } = self
      const address = self.address || self.ipv6
      const facts = {
        chainId,
        peerKey,
        owner,
        address,
        start,
        prices: pricesToJson(prices),
        near: [],
        verified: [],
        uses: [],
      }
      return { reports: [{ ...facts, signature: `0x${toHex(sign(reportBytes(facts)))}` }], next: null }
    }),
    ...serve(paymentApi.sendReports, ({ body, client }) => {
      for (const json of body.reports) {
        limits.countSignature(client)
        const report = checkReport(json)
        if (report.chainId === chainId && entryOf(report.peerKey) !== undefined) lists.addReported(report)
      }
      return {}
    }),
    ...serve(paymentApi.voucher, () => {
      throw new Fault('payment/refused', 'this edge approves no vouchers any more', {
        hint: 'Upgrade your edge: it bills its unpaid periods through the new payment contract (docs/payments.md).',
      })
    }),
  }
}
