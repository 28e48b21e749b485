// What an edge earned and was not paid yet: one voucher for each group of accounts that have the same approvers.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { paymentApi } from '../../base/api/payments.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import {
  type Earning,
  historyStart,
  withoutBonus,
} from '../../registry-contract/payments/calculate-earnings.ts'
import {
  type Account,
  type Approvers,
  claimCall,
  paymentContracts,
  readAccount,
  readApprovers,
  readPaidUntil,
  readTerms,
} from '../../registry-contract/payments/io/payment-contract.ts'
import { type EntryOnChain, readEdgeEntry } from '../../registry-contract/payments/io/read-payments.ts'
import { periodStart } from '../../registry-contract/payments/usage-report.ts'
import {
  requestText,
  signerOf,
  type Voucher,
  voucherDigest,
} from '../../registry-contract/payments/voucher.ts'
import { listEdges } from '../registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { fetchEarnings, type Reports, sendReports } from './usage-reports.ts'

/** Approvers accept no longer spans, and accounts keep no longer allowances. */
const spanDaysMax = 30
/** Each bill costs 20,000 gas. With more accounts, the smallest bills are left out. */
const billsMax = 500

export interface Claim {
  readonly voucher: Voucher
  readonly approvers: Approvers
  /** The accounts can pay this now. It is less than the bills if an account is empty. */
  readonly payable: bigint
  readonly earnings: readonly Earning[]
}

export interface Unpaid {
  readonly peerKey: string
  readonly periodS: number
  readonly claims: readonly Claim[]
  readonly reports: Reports
  /** Nobody pays these INXT wei, because the owners have no account or no approvers. */
  readonly lost: bigint
}

/** The edge with this key. Fault `input/invalid` if it is not registered. */
export async function registeredEdge(
  chain: OpenChain,
  peerKey: string,
): Promise<RegisteredEdge & EntryOnChain> {
  const edge = (await listEdges(chain)).find(one => one.peerKey === peerKey)
  if (edge === undefined) throw new Fault('input/invalid', `This edge is not registered: ${peerKey}.`)
  const registry = chain.addresses.contracts.EdgeRegistry.address
  return { ...edge, ...(await readEdgeEntry(chain.rpc, registry, peerKey, edge.owner)) }
}

/**
 * `now` in seconds. Approvers of earlier versions refuse vouchers with a bonus. Faults of the chain, and
 * `net/unreachable` if no edge answers.
 */
export async function unpaidEarnings(
  chain: OpenChain,
  peerKey: string,
  now: number,
  hasBonus = true,
): Promise<Unpaid> {
  const { reader, addresses } = chain
  const contracts = paymentContracts(addresses)
  const [edge, terms, edges] = await Promise.all([
    registeredEdge(chain, peerKey),
    readTerms(reader, contracts),
    endpointsOf(chain),
  ])
  // The last period is left out: some reports of it may still be on their way.
  const end = periodStart(now, terms.periodS) - terms.periodS
  const from = periodStart(end - spanDaysMax * 86_400, terms.periodS)
  const { reports, earnings: all } = await fetchEarnings(edges, terms, from, end, peerKey)
  const earnings = hasBonus ? all : all.map(withoutBonus)
  const payers = [...new Set(earnings.map(({ payer }) => payer))]
  const accounts = new Map(
    await Promise.all(
      payers.map(async payer => [payer, await readAccount(reader, contracts, payer)] as const),
    ),
  )
  const signed = Map.groupBy(earnings, earning => approversOf(earning, accounts.get(earning.payer)!))
  const unsigned = signed.get(undefined) ?? []
  signed.delete(undefined)
  const claims: Claim[] = []
  for (const [id, own] of signed) {
    const paidUntil = await readPaidUntil(reader, contracts, edge.entry, id!)
    const approvers = await readApprovers(reader, contracts, id!)
    const due = own.filter(({ start }) => start >= paidUntil)
    // A voucher must end where one of its accounts changed its approvers.
    const changes = due.flatMap(({ payer }) => {
      const { formerId, approversFrom } = accounts.get(payer)!
      return formerId === id ? [approversFrom] : []
    })
    const ends = [...new Set([...changes, end])].filter(one => one <= end).sort((a, b) => a - b)
    for (const [i, spanEnd] of ends.entries()) {
      const ofSpan = due.filter(({ start }) => start < spanEnd && start >= (ends[i - 1] ?? 0))
      if (ofSpan.length === 0) continue
      const start = Math.min(...ofSpan.map(one => one.start))
      const bills = billsOf(ofSpan)
      claims.push({
        voucher: { entry: edge.entry, payee: edge.payout, start, end: spanEnd, bills },
        approvers,
        payable: sum(bills.map(({ payer, amount }) => least(amount, accounts.get(payer)!))),
        earnings: ofSpan,
      })
    }
  }
  const lost = sum(unsigned.map(({ amount }) => amount))
  return { peerKey, periodS: terms.periodS, claims, reports, lost }
}

/** Returns the approvers who must sign for a period. Without any, nobody pays. */
function approversOf({ start }: Earning, account: Account): string | undefined {
  const { approversId, approversFrom, formerId, formerFrom } = account
  if (approversFrom !== 0 && start >= approversFrom) return approversId
  return formerFrom !== 0 && start >= formerFrom ? formerId : undefined
}

const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((all, amount) => all + amount, 0n)
const least = (amount: bigint, { available }: Account): bigint => (amount < available ? amount : available)

function billsOf(earnings: readonly Earning[]): Voucher['bills'] {
  const byPayer = Map.groupBy(earnings, ({ payer }) => payer)
  return [...byPayer]
    .map(([payer, own]) => ({ payer, amount: sum(own.map(({ amount }) => amount)) }))
    .sort((a, b) => Number(b.amount - a.amount))
    .slice(0, billsMax)
}

async function endpointsOf(chain: OpenChain): Promise<readonly EdgeEndpoint[]> {
  const registered = await listEdges(chain)
  return registered.flatMap(({ addresses: [address], httpPort }) =>
    address === undefined ? [] : [{ address, httpPort }],
  )
}

/**
 * The transaction that pays a claim, signed by enough approvers. `requester` is the owner or the operator key of the
 * edge. Fault `payment/refused` with the reason of the last approver that refused.
 */
export async function approvedClaim(
  chain: OpenChain,
  unpaid: Unpaid,
  claim: Claim,
  requester: Pick<Wallet, 'sign'>,
): Promise<Call> {
  const { addresses } = chain
  const { voucher, approvers } = claim
  const contracts = paymentContracts(addresses)
  const domain = { chainId: addresses.chainId, contract: contracts.payments }
  const digest = voucherDigest(domain, voucher)
  const edges = await listEdges(chain)
  const from = historyStart(voucher.start, unpaid.periodS)
  const reports = [...unpaid.reports.values()].flat().filter(({ start }) => start >= from)
  const bills = voucher.bills.map(({ payer, amount }) => ({ payer, amount: `${amount}` }))
  const body = {
    peerKey: unpaid.peerKey,
    voucher: { ...voucher, bills },
    signature: await requester.sign(requestText(domain, voucher)),
  }
  let refusal: unknown
  const ask = async (key: string): Promise<string | undefined> => {
    const edge = edges.find(({ operatorKey }) => operatorKey === key)
    const [address] = edge?.addresses ?? []
    if (edge === undefined || address === undefined || edge.peerKey === unpaid.peerKey) return undefined
    const endpoint = { address, httpPort: edge.httpPort }
    const approve = async (): Promise<string | undefined> => {
      const { signature } = await callEdge(endpoint, paymentApi.voucher, { body })
      return signerOf(digest, signature) === key ? signature : undefined
    }
    try {
      return await approve().catch(async error => {
        if (!isFault(error, 'payment/refused')) throw error
        // It may lack reports.
        await sendReports(endpoint, reports)
        return approve()
      })
    } catch (error) {
      if (!isFault(error)) throw error
      refusal = error
      return undefined
    }
  }
  const signatures = (await Promise.all(approvers.keys.map(ask))).filter(one => one !== undefined)
  if (signatures.length >= approvers.needed)
    return claimCall(contracts, voucher, approvers, signatures.slice(0, approvers.needed))
  const what = `${signatures.length} of ${approvers.needed} approvers signed.`
  const reason = isFault(refusal) ? ` ${refusal.message}` : ''
  throw new Fault('payment/refused', `${what}${reason}`, {
    hint: 'Run the same command again later: what was earned is not lost. Earlier versions need `--no-bonus`.',
    cause: refusal,
  })
}
