// Connects payments to an edge: its ledger and bills, its prices, and the statements for owners. Networks without the
// payment contracts have none of this.

import { toHex } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { isEnvironmental } from '../../base/io/database.ts'
import { startInterval } from '../../base/io/interval.ts'
import { parseAmount } from '../../base/text/token-amount.ts'
import { agreedViews } from '../../daemon/chain/agreed-calls.ts'
import type { ChainPart } from '../../daemon/chain/chain.ts'
import type { ServiceContext } from '../../daemon/edge-context.ts'
import type { LiveEdge } from '../../daemon/live-edges.ts'
import type { Network } from '../../daemon/live-network.ts'
import type { Reputation } from '../../daemon/reputation/reputation.ts'
import type { EdgePrices } from '../../daemon/selection/admitted-edges.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import { PaymentContracts } from '../../registry-contract/payments/io/read-payments.ts'
import { parsePrices } from '../../registry-contract/payments/prices.ts'
import { ContractOwners } from '../../registry-contract/signed/contract-owners.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import { Billing } from './billing.ts'
import { PriceLists } from './edge-prices.ts'
import { createSender, openEdgeWallet } from './io/claim-sender.ts'
import { Ledger, openLedgerFile } from './io/ledger.ts'
import { LedgerCopies } from './io/ledger-copies.ts'
import { type ReportParts, reportRoutes, signReport } from './report-routes.ts'
import { statementRoute } from './statement-route.ts'
import type { Neighbour, VoucherExchange } from './voucher-exchange.ts'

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
  const database = await openLedgerFile(context.folder, log)
  stack.defer(() => database.close())
  const [peerKey, networkId] = [`0x${toHex(overlay.publicKey)}`, networkIdOf(addresses)]
  const entryOf = (key = peerKey): EdgeEntry | undefined =>
    follower.registry.edges().find(edge => edge.peerKey === key)
  const copies = new LedgerCopies({ database, overlay, members: network.members, networkId, log })
  const [sender, ownerOf] = [createSender(context, chain), (site: string) => network.name(site)?.owner]
  const reports: ReportParts = {
    contracts,
    prices,
    entryOf,
    now: nowS,
    sign: overlay.sign,
    vouchers: () => vouchers,
    onReport: report => (report ? lists.addReported(report) : context.meter.count('payments.reportsRefused')),
  }
  const vouchers: VoucherExchange | undefined =
    contracts.voucherContract === undefined
      ? undefined
      : new (await import('./voucher-exchange.ts')).VoucherExchange({
          peerKey,
          contracts,
          database,
          usage,
          log,
          sender,
          ownerOf,
          now: nowS,
          registered: () => follower.registry.edges(),
          neighbours: () => neighboursOf(network, reputation),
          signReport: facts => signReport(reports, facts),
          openWallet: () => openEdgeWallet(context, addresses, endpoints[0]!),
        })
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
      sender,
      ownerOf,
      registeredOwner: () => entryOf()?.owner,
      passesAudits: () => !reputation.of(overlay.peer).excluded,
    })
    billing.count(nowS())
    vouchers?.step().catch(logError)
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
  if (vouchers !== undefined)
    stack.defer(startInterval(untilCountMs, async () => opened && vouchers.step(), logError))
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
  const contractOwners = new ContractOwners(agreedViews(endpoints), realClock.now)
  return {
    routes: {
      ...statementRoute({ networkId, ledger: async () => (await open()).ledger, isOperator, contractOwners }),
      ...reportRoutes(reports),
    },
    isRefused: ({ label, owner }) => opened?.billing.isRefused(label, owner) ?? false,
    prices: lists.current,
    onChange: action => void actions.push(action),
  }
}

function neighboursOf({ overlay, members }: Network, reputation: Reputation): Neighbour[] {
  const distance = ({ peer }: LiveEdge): number => overlay.rttMs(peer) ?? Number.MAX_VALUE
  return members()
    .filter(({ peer }) => peer !== overlay.peer)
    .sort((a, b) => distance(a) - distance(b))
    .map(edge => {
      const { excluded, evidence } = reputation.of(edge.peer)
      return { ...edge, isVerified: !excluded && evidence.some(({ kind }) => kind === 'verified-data') }
    })
}
