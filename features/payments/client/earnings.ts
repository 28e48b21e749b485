// What an edge has earned and was not paid yet, and its payment by hand.
//
// Both read the ledger in the edge's folder, so they also work while the edge is stopped.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { toHex } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { inBatches } from '../../../client/edges/in-batches.ts'
import { listEdges } from '../../../client/edges/registry-from-edges.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import { openChainOf } from '../../../client/publish/publication-session.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { sendSteps } from '../../../client/wallet/send-steps.ts'
import { total } from '../../../registry-contract/payments/bills.ts'
import { PaymentContracts } from '../../../registry-contract/payments/io/read-payments.ts'
import { readDue } from '../service/billing.ts'
import { Ledger, ledgerFile, openLedgerFile } from '../service/io/ledger.ts'
import { type Claim, collectsSomething, type Unpaid, unpaidOf } from './claims.ts'
import { newestTime } from './owner-account.ts'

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
  /** Each claim takes one transaction. */
  readonly claims: readonly Omit<Claim, 'call'>[]
}

export interface CollectedEarnings {
  readonly before: Earnings
  readonly collected: readonly (Omit<Claim, 'call'> & { readonly transaction: string })[]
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
  if (!(await new PaymentContracts(chain).isOpen()))
    throw new Fault('payment/refused', 'The payment contract in chain.addresses accepts no bills now.', {
      hint: 'The network is changing its contract. The edge keeps its earnings for 90 days.',
    })
  const before = describe(unpaid)
  const worthwhile = unpaid.claims.filter(collectsSomething)
  if (worthwhile.length === 0) return { before, collected: [] }
  const missing = total(unpaid.dues, ({ amount, payable }) => amount - payable)
  if (missing > 0n)
    request.onDetails?.([`Accounts cannot pay ${amountText(missing)} INXT now. That part stays due.`])
  const wallet = await chain.openWallet()
  const steps = worthwhile.map(({ call, dues: paid }) => {
    const payable = total(paid, due => due.payable)
    return { what: `collect ${amountText(payable, 'down')} INXT`, call }
  })
  const receipts = await sendSteps(request, wallet, steps)
  const collected = receipts.map(({ transaction }, i) => ({ dues: worthwhile[i]!.dues, transaction }))
  return { before, collected }
}

function describe({ claims, ...earnings }: EdgeEarnings): Earnings {
  return { ...earnings, claims: claims.map(({ dues }) => ({ dues })) }
}

async function readUnpaid(
  chain: OpenChain,
  { data, owner: given, hasBonus = true }: EarningsRequest,
): Promise<EdgeEarnings> {
  const peerKey = `0x${toHex((await identityIn(data)).publicKey)}`
  const contracts = new PaymentContracts(chain)
  contracts.requireTerms()
  const time = { now: await newestTime(chain), periodS: await contracts.periodS() }
  const registered = async () => (await listEdges(chain)).find(one => one.peerKey === peerKey)?.owner
  const entryOf = async (owner: string | undefined) => {
    const edge = owner === undefined ? undefined : await contracts.entryOf(peerKey, owner)
    if (edge?.entry) return edge
    throw new Fault('input/invalid', `This edge is not registered: ${peerKey}.`)
  }
  if (!existsSync(join(data, ledgerFile)))
    throw new Fault('config/unreadable', `${join(data, ledgerFile)}: there is no such file`, {
      hint: 'Start the edge. After a lost disk, it restores its ledger from other edges.',
    })
  using database = await openLedgerFile(data)
  const ledger = new Ledger(database, time.periodS)
  // The ledger comes first, because another edge could list its own entry with this key, and so get the earnings.
  const owner = given ?? ledger.owner
  const own = owner === undefined ? undefined : await contracts.entryOf(peerKey, owner)
  const edge = own?.entry ? own : await entryOf(await registered())
  const all = await inBatches([...ledger.payers()], payer =>
    readDue({ ledger, contracts }, edge, payer, time, hasBonus),
  )
  return { ...unpaidOf(contracts, edge, all), peerKey }
}
