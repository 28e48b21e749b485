// The ledger and the bills of an edge, and the statements for owners.

import { toHex } from '../../../base/bytes.ts'
import { isFault } from '../../../base/fault.ts'
import { DamagedFiles } from '../../../base/io/damaged-files.ts'
import { isDamage, isEnvironmental } from '../../../base/io/database.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { parseAmount } from '../../../base/text/token-amount.ts'
import { publicKeyOf } from '../../../overlay/peer-id.ts'
import type { EdgeEntry } from '../../../registry-contract/names/registry-state.ts'
import { PaymentContracts } from '../../../registry-contract/payments/io/read-payments.ts'
import type { Prices } from '../../../registry-contract/payments/prices.ts'
import { firstAnswer } from '../../../registry-contract/sync/first-answer.ts'
import type { OwnedName, PaymentChain, PaymentPart } from '../../../services/early-parts.ts'
import type { BaseHost } from '../../../services/host.ts'
import { Billing } from './billing.ts'
import { createSender } from './io/claim-sender.ts'
import { Ledger, ledgerFile, openLedgerFile } from './io/ledger.ts'
import { LedgerCopies } from './io/ledger-copies.ts'
import { RefusalNotices } from './refusal-notices.ts'
import { reportRoutes } from './report-routes.ts'
import { statementRoute } from './statement-route.ts'

const countsPerPeriod = 6
const creditMs = 60_000
/** Margin for timers that fire slightly early. */
const marginMs = 20
/** Time until the other edges know of a withdrawal. */
const spreadMs = 10_000
const retryMs = 2000

/** Faults as `openDatabase`. */
export async function openBilling(
  host: BaseHost,
  chain: PaymentChain,
  prices: Prices,
): Promise<Omit<PaymentPart, 'prices'>> {
  const { settings, log, stack, usage, peers, registry, clock, networkId } = host
  const { addresses, endpoints, contractOwners } = chain
  const nowS = (): number => Math.floor(host.date() / 1000)
  const rpc = {
    call: (method: string, params: readonly unknown[]) =>
      firstAnswer(endpoints, one => one.call(method, params)),
  }
  const contracts = new PaymentContracts({ rpc, addresses })
  // Without prices, the file has only copies that other edges gave to this one.
  const damage = Object.keys(prices).length > 0 ? host.damage : DamagedFiles.ofCaches(log)
  if (damage !== host.damage) host.damage.resolve(ledgerFile)
  const database = await openLedgerFile(host.folder, damage)
  stack.defer(() => database.close())
  const peerKey = `0x${toHex(publicKeyOf(peers.self))}`
  const entryOf = (): EdgeEntry | undefined => registry.edges().find(edge => edge.peerKey === peerKey)
  const copies = new LedgerCopies({
    database,
    peers,
    members: peers.members,
    networkId,
    log,
    onRestored: () => damage.resolve(ledgerFile),
  })
  const sender = createSender(host, chain)
  const ownerOf = host.sites.ownerOf
  // The length of a period is on the chain, which need not answer at the start.
  let opened: { billing: Billing; ledger: Ledger; periodS: number } | undefined
  const logError = (error: unknown): void => {
    // The follower of the chain reports endpoints that do not answer.
    if (!database.isOpen || (opened === undefined && isFault(error))) return
    if (isDamage(error) && damage === host.damage)
      damage.mark(ledgerFile, `${error.message}; restart the edge`)
    if (isFault(error) || isEnvironmental(error)) log.warn({ what: `${error}` }, 'billing is delayed')
    else log.error({ err: error }, 'billing failed because of a bug')
  }

  const open = async () => {
    const periodS = await contracts.periodS()
    if (opened !== undefined) return opened
    const ledger = new Ledger(database, periodS)
    const billing = new Billing({
      peerKey,
      clockHistory: host.clockHistory,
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
      passesAudits: () => !peers.isExcluded(peers.self),
    })
    billing.count(nowS())
    return (opened = { billing, ledger, periodS })
  }
  const untilCountMs = (): number => {
    if (opened === undefined) return retryMs
    const stepMs = (1000 * opened.periodS) / countsPerPeriod
    return stepMs - (host.date() % stepMs) + marginMs
  }
  const count = async (): Promise<void> => (await open()).billing.count(nowS())
  const actions: (() => void)[] = []
  const changed = (): void => {
    for (const action of actions) action()
  }
  const notices = new RefusalNotices(clock, 1000 * settings['dns.addressTtlS'] + spreadMs, changed)
  stack.defer(() => notices.update(new Set()))
  const causeOfRefusal = ({ label, owner }: OwnedName) => opened?.billing.causeOfRefusal(label, owner)
  const checkCredit = async (credit: bigint): Promise<void> => {
    await count()
    if (!(await opened!.billing.checkCredit(nowS(), credit))) return
    notices.update(new Set(opened!.billing.refusedSites()))
    changed()
  }
  open().catch(logError)
  stack.defer(() => opened && count().catch(logError))
  const repeat = (pauseMs: () => number, task: () => Promise<void>): void =>
    stack.defer(startInterval(pauseMs, task, logError, clock))
  repeat(untilCountMs, count)
  repeat(untilCountMs, async () => (host.mayBeTestRestore() ? undefined : opened?.billing.settle(nowS())))
  const credit = parseAmount(settings['payments.credit']) ?? 0n
  if (settings['payments.credit'] !== '')
    repeat(
      () => Math.min(creditMs, untilCountMs()),
      () => checkCredit(credit),
    )
  const isOperator = (account: string): boolean =>
    [entryOf()?.owner, entryOf()?.operatorKey].includes(account)
  return {
    routes: {
      ...statementRoute({ networkId, ledger: async () => (await open()).ledger, isOperator, contractOwners }),
      ...reportRoutes({ contracts, prices, entry: entryOf, now: nowS, sign: peers.sign }),
    },
    causeOfRefusal,
    refusesVisitors: name => causeOfRefusal(name) !== undefined && notices.hasEnded(name.label),
    refusedSites: () => opened?.billing.refusedSites() ?? [],
    onChange: action => void actions.push(action),
  }
}
