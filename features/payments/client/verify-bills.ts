// Recomputes the bills on the chain from the statements of edges. Amounts are in INXT wei. The functions throw the
// Faults of the chain.

import { isFault, withoutFault } from '../../../base/fault.ts'
import { nameOwners } from '../../../client/edges/account-lists.ts'
import { inBatches } from '../../../client/edges/in-batches.ts'
import { reportIncomplete } from '../../../client/edges/incomplete-list.ts'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import { openChainOf } from '../../../client/publish/publication-session.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import {
  billableSpan,
  type Charge,
  chargeOf,
  total,
  withoutBonus,
} from '../../../registry-contract/payments/bills.ts'
import { type BillSource, billsOn } from '../../../registry-contract/payments/io/payment-contract.ts'
import { PaymentContracts, type SentBill } from '../../../registry-contract/payments/io/read-payments.ts'
import { newestTime } from './owner-account.ts'
import { type PaidEdge, paidEdges } from './paid-edges.ts'
import { type Statement, Statements } from './statements.ts'

export interface VerifiedBill extends SentBill {
  /** Undefined if the edge is no longer registered. */
  readonly edge: PaidEdge | undefined
  /** Recomputed amount. If absent, the bill carries the reason. */
  readonly recomputed?: bigint
  readonly unchecked?: 'private' | 'the edge has left' | 'no statement'
}

export interface BillsRequest extends SignedRequest {
  /** If the wallet cannot be opened, the bills are not recomputed, and the list is incomplete. */
  readonly isWalletOptional?: boolean
}

/** Recomputes the recent bills on the chain from the statements of the edges. Faults: wallet/*, net/*, chain/*. */
export async function checkBills(request: BillsRequest): Promise<VerifiedBill[]> {
  await using chain = await openChainOf(request, request.network.edges)
  const contracts = new PaymentContracts(chain)
  contracts.requireTerms()
  const wallet = await chain.openWallet().catch(error => {
    if (!isFault(error) || !request.isWalletOptional) throw error
    request.onWarning?.(
      `No bill is recomputed: the use behind it is private, and no wallet is open (${error.message}).`,
    )
  })
  if (wallet) return await verifyBills(request, chain, wallet)
  const hint = 'Open the wallet of the account or of the edge.'
  reportIncomplete(
    request,
    'without a wallet, the bills of accounts that own no name cannot be counted',
    hint,
  )
  return await listBills(chain, contracts, await paidEdges(chain, contracts))
}

/** An edge may have left the bonuses out. */
function sumFor({ start, end, amount }: SentBill, charges: readonly Charge[]): bigint {
  const billed = charges.filter(charge => charge.start >= start && charge.start < end)
  const plain = total(billed, charge => withoutBonus(charge).amount)
  return amount === plain ? plain : total(billed, charge => charge.amount)
}

/** Returns the amount that follows from the statement. */
export function recompute(bill: SentBill, { periods, standing }: Statement): bigint {
  return sumFor(
    bill,
    periods.map(period => chargeOf(period, standing)),
  )
}

export function billSourceOf(
  chain: OpenChain,
  onMissing?: BillSource['onMissing'],
  others: readonly string[] = [],
): BillSource {
  const payers = async () => [...(await nameOwners(chain)), ...others]
  return { rpc: chain.rpc, addresses: chain.addresses, payers, onMissing }
}

/**
 * Returns the bills for which edges keep statements: of one account, or else of all. Listed accounts are counted in
 * addition to the owners of names.
 */
export async function recentBills(
  chain: OpenChain,
  contracts: PaymentContracts,
  payer: string | readonly string[] = [],
  onMissing?: BillSource['onMissing'],
): Promise<SentBill[]> {
  const { from } = billableSpan(await newestTime(chain), await contracts.periodS())
  const [only, others] = typeof payer === 'string' ? [payer, []] : [undefined, payer]
  const bills = await billsOn(billSourceOf(chain, onMissing, others), { payer: only, since: from })
  return bills.filter(({ start, amount }) => start >= from && amount > 0n)
}

/** Takes `payer` as `recentBills` does. */
async function listBills(
  chain: OpenChain,
  contracts: PaymentContracts,
  edges: readonly PaidEdge[],
  payer?: string | readonly string[],
): Promise<VerifiedBill[]> {
  const byEntry = new Map(edges.map(edge => [edge.entry, edge]))
  const bills = await recentBills(chain, contracts, payer)
  return bills.map(bill => ({ ...bill, edge: byEntry.get(bill.entry), unchecked: 'private' }))
}

/** Checks the bills that the wallet's account got, and those that its edges sent. */
async function verifyBills(request: BillsRequest, chain: OpenChain, wallet: Wallet): Promise<VerifiedBill[]> {
  const statements = await Statements.open(chain, wallet)
  const account = wallet.address.toLowerCase()
  const isOwn = (edge?: PaidEdge): boolean => [edge?.owner, edge?.operatorKey].includes(account)
  const read = async (edge: PaidEdge) => (isOwn(edge) ? statements.all(edge) : [await statements.own(edge)])
  const readAll = (edges: readonly PaidEdge[]) =>
    inBatches(edges, async edge => [edge, await read(edge).catch(withoutFault)] as const)
  const edges = await paidEdges(chain, statements.contracts)
  // The contract cannot list its accounts. An edge knows whom it has served, even if they own no name any more.
  const ofOwn = await readAll(edges.filter(isOwn))
  for (const [{ address }, stated] of ofOwn)
    if (stated === undefined) reportIncomplete(request, `${address} did not say which accounts it has served`)
  const served = ofOwn.flatMap(([, stated = []]) => stated.map(({ payer }) => payer))
  const all = await listBills(
    chain,
    statements.contracts,
    edges,
    ofOwn.length > 0 ? [account, ...served] : account,
  )
  const bills = all.filter(({ payer, edge }) => payer === account || isOwn(edge))
  const billing = new Set(bills.flatMap(({ edge }) => (edge === undefined || isOwn(edge) ? [] : edge)))
  const found = new Map([...ofOwn, ...(await readAll([...billing]))])
  return bills.map(({ unchecked: _, ...bill }) => {
    const ofEdge = bill.edge && found.get(bill.edge)
    if (ofEdge === undefined) return { ...bill, unchecked: bill.edge ? 'no statement' : 'the edge has left' }
    const statement = ofEdge.find(({ payer }) => payer === bill.payer)
    return { ...bill, recomputed: statement === undefined ? 0n : recompute(bill, statement) }
  })
}
