// What an edge has earned and was not paid yet, and its payment by hand.
//
// Both read the ledger in the edge's folder, so they also work while the edge is stopped. Under the contract of release
// 0.2.0, they read the public reports of edges instead.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { toHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { total } from '../../registry-contract/payments/bills.ts'
import { PaymentContracts } from '../../registry-contract/payments/io/read-payments.ts'
import { readDue } from '../../services/payments/billing.ts'
import { Ledger, ledgerFile, openLedgerFile } from '../../services/payments/io/ledger.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import { identityIn } from '../io/edge-identity.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { sendSteps } from '../wallet/send-steps.ts'
import { type Claim, collectsSomething, type Unpaid, unpaidByReports, unpaidOnTerms } from './claims.ts'
import { newestTime } from './owner-account.ts'
import { inBatches } from './paid-edges.ts'

export interface EarningsRequest extends SignedRequest {
  /** The data folder of the edge. */
  readonly data: string
  /** The owner of the edge's entry. The ledger of an edge that has left within its first period names none. */
  readonly owner?: string | undefined
  /** If false, the bills leave out bonuses. */
  readonly hasBonus?: boolean | undefined
  /** Receives what a claim cannot collect, before the cost is confirmed. */
  readonly onDetails?: (lines: readonly string[]) => void
}

export interface Earnings extends Omit<Unpaid, 'claims'> {
  readonly peerKey: string
  /** Whether the network still pays through its first contract. */
  readonly takesVouchers: boolean
  /** Each claim takes one transaction. */
  readonly claims: readonly Omit<Claim, 'prepare'>[]
}

export interface CollectedEarnings {
  readonly before: Earnings
  readonly collected: readonly (Omit<Claim, 'prepare'> & { readonly transaction: string })[]
  /** Says for each voucher that stays unpaid why its approvers have refused it. */
  readonly refusals: readonly string[]
}

type EdgeEarnings = Omit<Earnings, 'claims'> & Unpaid

/** Returns what owners owe an edge, in INXT wei. Faults: config/unreadable, input/invalid, chain/*. */
export async function readEarnings(request: EarningsRequest): Promise<Earnings> {
  await using chain = await openChainOf(request, request.network.edges)
  return describe(await readUnpaid(chain, request))
}

/** Collects the earnings of an edge. Faults: payment/refused, wallet/*, and those of `readEarnings`. */
export async function claimEarnings(request: EarningsRequest): Promise<CollectedEarnings> {
  await using chain = await openChainOf(request, request.network.edges)
  const unpaid = await readUnpaid(chain, request)
  const { dues, takesVouchers } = unpaid
  if (!takesVouchers && !(await new PaymentContracts(chain).isOpen()))
    throw new Fault('payment/refused', 'The payment contract in chain.addresses accepts no bills now.', {
      hint:
        'The network is changing its contract (docs/reference/earlier-releases.md). ' +
        'The edge keeps its earnings for 90 days.',
    })
  const before = describe(unpaid)
  const worthwhile = unpaid.claims.filter(collectsSomething)
  if (worthwhile.length === 0) return { before, collected: [], refusals: [] }
  const missing = total(dues, ({ amount, payable }) => amount - payable)
  const fate = takesVouchers
    ? 'A claim forfeits that part: wait if they may be funded.'
    : 'That part stays due.'
  if (missing > 0n) request.onDetails?.([`Accounts cannot pay ${amountText(missing)} INXT now. ${fate}`])
  const wallet = await chain.openWallet()
  const { claims, refusals } = await prepareAll(worthwhile)
  for (const why of refusals) request.onWarning?.(`One voucher is not collected: ${why}`)
  const steps = claims.map(({ call, dues: paid }) => {
    const payable = total(paid, due => due.payable)
    return { what: `collect ${amountText(payable, 'down')} INXT`, call }
  })
  const receipts = await sendSteps(request, wallet, steps)
  const collected = receipts.map(({ transaction }, i) => ({ ...describeClaim(claims[i]!), transaction }))
  return { before, collected, refusals }
}

function describe({ peerKey, takesVouchers, dues, uncovered, claims }: EdgeEarnings): Earnings {
  return { peerKey, takesVouchers, dues, uncovered, claims: claims.map(describeClaim) }
}

function describeClaim({ dues, approvers }: Claim): Omit<Claim, 'prepare'> {
  return { dues, ...(approvers && { approvers }) }
}

async function readUnpaid(
  chain: OpenChain,
  { data, owner: given, hasBonus = true }: EarningsRequest,
): Promise<EdgeEarnings> {
  const peerKey = `0x${toHex((await identityIn(data)).publicKey)}`
  const contracts = new PaymentContracts(chain)
  const time = { now: await newestTime(chain), periodS: await contracts.periodS() }
  const registered = async () => (await listEdges(chain)).find(one => one.peerKey === peerKey)?.owner
  const entryOf = async (owner: string | undefined) => {
    const edge = owner === undefined ? undefined : await contracts.entryOf(peerKey, owner)
    if (edge?.entry) return edge
    throw new Fault('input/invalid', `This edge is not registered: ${peerKey}.`)
  }
  if (await contracts.takesVouchers()) {
    const unpaid = await unpaidByReports(chain, contracts, await entryOf(await registered()), {
      ...time,
      hasBonus,
    })
    return { ...unpaid, peerKey, takesVouchers: true }
  }
  if (!existsSync(join(data, ledgerFile)))
    throw new Fault('config/unreadable', `${join(data, ledgerFile)}: there is no such file`, {
      hint: 'Start the edge. After a lost disk, it restores its ledger from other edges.',
    })
  using database = await openLedgerFile(data)
  const ledger = new Ledger(database, time.periodS)
  ledger.importReports(peerKey)
  // The ledger comes first, because another edge could list its own entry with this key, and so get the earnings.
  const owner = given ?? ledger.owner
  const own = owner === undefined ? undefined : await contracts.entryOf(peerKey, owner)
  const edge = own?.entry ? own : await entryOf(await registered())
  const all = await inBatches([...ledger.payers()], payer =>
    readDue({ ledger, contracts }, edge, payer, time, hasBonus),
  )
  return { ...unpaidOnTerms(contracts, edge, all), peerKey, takesVouchers: false }
}

/** A voucher that its approvers refuse does not hold up the others. */
async function prepareAll(claims: readonly Claim[]) {
  const refusals: Fault[] = []
  const prepared = []
  for (const claim of claims)
    try {
      prepared.push({ ...claim, call: await claim.prepare() })
    } catch (error) {
      if (!isFault(error)) throw error
      refusals.push(error)
    }
  if (prepared.length === 0) throw refusals[0]
  return { claims: prepared, refusals: refusals.map(({ message }) => message) }
}
