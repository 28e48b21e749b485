// The EdgePayments of release 0.2.0, which pays edges until its successor takes over. It takes vouchers: the bills
// of one edge for accounts with the same approvers. These edges recompute a voucher from the reports, and sign it.

import { Interface } from 'ethers/abi'
import { TypedDataEncoder } from 'ethers/hash'
import type { RegisteredEdge } from '../../../base/api/edge.ts'
import { fromHex } from '../../../base/bytes.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint, endpointOf } from '../../../base/io/edge-client.ts'
import {
  availableEdges,
  type ReportedCharge,
  type Reports,
  reportedCharges,
} from '../../../registry-contract/earlier-releases/reported-earnings.ts'
import {
  type Due,
  least,
  periodStart,
  total,
  weekPeriods,
  withoutBonus,
} from '../../../registry-contract/payments/bills.ts'
import type {
  Approvers,
  EntryOnChain,
  PaymentContracts,
} from '../../../registry-contract/payments/io/read-payments.ts'
import { checkReport, type UsageReport } from '../../../registry-contract/payments/usage-report.ts'
import { signerOfHash } from '../../../registry-contract/signed/signed-text.ts'
import { paymentApi, type Voucher } from '../api/payments.ts'

export interface VoucherClaim {
  readonly voucher: Voucher
  readonly approvers: Approvers
  readonly dues: readonly Omit<Due, 'standing'>[]
}

export interface ReportedEarnings {
  readonly charges: readonly ReportedCharge[]
  readonly reports: Reports
}

/** Returns the reports of the periods that begin in [from, until). */
export type ReportSource = (from: number, until: number) => Reports | Promise<Reports>

/** Accounts keep the allowance of 30 days. */
const spanS = 30 * 86_400
/** With more accounts, the smallest bills are left out. */
const billsMax = 500
/** Number of edges whose reports are merged, so that one edge cannot hide any. */
const askedMax = 5
const sentMax = 40
const pagesMax = 200

const claimInterface = new Interface([
  'function claim((uint48 entry, address payee, uint40 start, uint40 end, (address payer, uint96 amount)[] bills),' +
    '(uint8, address[]), bytes)',
])
const fieldsOf = (text: string) =>
  text.split(', ').map(field => ({ type: field.split(' ')[0]!, name: field.split(' ')[1]! }))
const voucherTypes = {
  Voucher: fieldsOf('uint48 entry, address payee, uint40 start, uint40 end, Bill[] bills'),
  Bill: fieldsOf('address payer, uint96 amount'),
}

/** Returns the reports of one edge that have a valid signature and are not `known`. Faults of `callEdge`. */
export async function fetchReports(
  edge: EdgeEndpoint,
  span: { readonly from: number; readonly until: number },
  isKnown: (start: number, peerKey: string) => boolean,
): Promise<UsageReport[]> {
  const found: UsageReport[] = []
  for (let { from, until } = span, pages = 0; from < until; pages++) {
    if (pages === pagesMax)
      throw new Fault('edge/failed', `the reports of ${edge.address} have more than ${pagesMax} pages`)
    const { reports, next } = await callEdge(edge, paymentApi.reports, { query: { from, until } })
    for (const json of reports as (UsageReport | null)[])
      try {
        if (!isKnown(Number(json?.start), `${json?.peerKey}`)) found.push(checkReport(json))
      } catch (error) {
        withoutFault(error)
      }
    from = next !== null && next > from ? next : until
  }
  return found.filter(({ start }) => start >= span.from && start < span.until)
}

/** The source throws the Fault of the last edge if none answers. */
export function reportsOfEdges(edges: readonly RegisteredEdge[]): ReportSource {
  return async (from, until) => {
    const all = new Map<string, UsageReport>()
    let answers = 0
    let failure = new Fault('net/unreachable', 'the network has no edge')
    for (const edge of edges) {
      if (answers === askedMax) break
      try {
        const isKnown = (start: number, peerKey: string): boolean => all.has(`${start} ${peerKey}`)
        for (const report of await fetchReports(endpointOf(edge), { from, until }, isKnown))
          all.set(`${report.start} ${report.peerKey}`, report)
        answers++
      } catch (error) {
        if (!isFault(error)) throw error
        failure = error
      }
    }
    if (answers === 0) throw failure
    const periods = Map.groupBy(all.values(), ({ start }) => start)
    return { starts: [...periods.keys()], of: start => periods.get(start) ?? [] }
  }
}

/** All methods throw the Faults of the chain and of the source. Times are in seconds. */
export class VoucherContract {
  readonly #contracts: PaymentContracts
  readonly #source: ReportSource

  /** `contracts` must have a `voucherContract`. */
  constructor(contracts: PaymentContracts, source: ReportSource) {
    this.#contracts = contracts
    this.#source = source
  }

  /** Returns what the edge `only`, or every edge, earned in the periods that begin in [from, until). */
  async earnings(from: number, until: number, only?: string): Promise<ReportedEarnings> {
    const rules = await this.#contracts.voucherRules()
    const reports = await this.#source(Math.max(0, from - (weekPeriods - 1) * rules.periodS), until)
    return { reports, charges: reportedCharges(reports, rules, from, only) }
  }

  /**
   * Returns the vouchers that are due, and the INXT wei that owners without an account will not pay. By default, the
   * last period is left out, because some of its reports may still be on their way.
   */
  async unpaid(edge: EntryOnChain, now: number, { hasBonus = true, until = 0 } = {}) {
    const contracts = this.#contracts
    const periodS = await contracts.periodS()
    const latest = periodStart(now, periodS) - periodS
    const end = until || latest
    const earnings = await this.earnings(periodStart(latest - spanS, periodS), end, edge.peerKey)
    const charges = hasBonus ? earnings.charges : earnings.charges.map(withoutBonus)
    const signed: { charge: ReportedCharge; id: string; until: number }[] = []
    let lost = 0n
    for (const [payer, own] of Map.groupBy(charges, charge => charge.payer)) {
      const approvals = await contracts.approvals(payer)
      for (const charge of own) {
        const approval = approvals.find(({ from }) => from <= charge.start)
        if (approval === undefined) lost += charge.amount
        else signed.push({ charge, id: approval.id, until: Math.min(approval.until, end) })
      }
    }
    const claims: VoucherClaim[] = []
    for (const [id, own] of Map.groupBy(signed, ({ id }) => id)) {
      const paidUntil = await contracts.voucherEnd(edge.entry, id)
      const due = own.filter(({ charge }) => charge.start >= paidUntil)
      // A voucher must end where one of its accounts has changed its approvers.
      const ends = [...new Set(due.map(({ until }) => until))].sort((a, b) => a - b)
      const spans = Map.groupBy(due, ({ charge }) => ends.find(one => one > charge.start)!)
      for (const [spanEnd, parts] of [...spans].sort(([a], [b]) => a - b))
        claims.push(await this.#claim(edge, id, spanEnd, parts))
    }
    return { ...earnings, claims, lost }
  }

  /** Returns in how many periods of the last week others saw an edge, and how many have verified its data. */
  witnesses(peerKey: string, { starts, of }: Reports) {
    // Some reports of the newest period may still be on their way.
    const [newest = 0, ...earlier] = starts.toSorted((a, b) => b - a)
    const week = earlier.slice(0, weekPeriods)
    const others = of(week[0] ?? newest).filter(report => report.peerKey !== peerKey)
    return {
      seen: { periods: week.filter(start => availableEdges(of(start)).has(peerKey)).length, of: week.length },
      verified: { by: others.filter(({ verified }) => verified.includes(peerKey)).length, of: others.length },
    }
  }

  /** Returns what approvers sign (EIP-712). */
  typedText(message: Voucher) {
    const { chainId, voucherContract: verifyingContract } = this.#contracts
    const domain = { name: 'INXT EdgePayments', version: '1', chainId, verifyingContract: verifyingContract! }
    return { domain, types: voucherTypes, message }
  }

  /** Returns the transaction for a claim. Fault `payment/refused` if too few of its approvers sign. */
  async approve(
    peerKey: string,
    { voucher, approvers: { needed, keys } }: VoucherClaim,
    edges: readonly RegisteredEdge[],
    reports: Reports,
  ): Promise<{ to: string; data: string }> {
    const { domain, types } = this.typedText(voucher)
    const digest = fromHex(TypedDataEncoder.hash(domain, types, voucher))!
    let reason = ''
    const ask = async (approver: RegisteredEdge): Promise<string | undefined> => {
      const endpoint = endpointOf(approver)
      const request = () => callEdge(endpoint, paymentApi.voucher, { body: { peerKey, voucher } })
      try {
        const { signature } = await request().catch(async error => {
          if (!isFault(error, 'payment/refused')) throw error
          // The approver may lack reports.
          const all = reports.starts.flatMap(reports.of)
          for (let i = 0; i < all.length; i += sentMax)
            await callEdge(endpoint, paymentApi.sendReports, { body: { reports: all.slice(i, i + sentMax) } })
          return request()
        })
        return signerOfHash(digest, signature) === approver.operatorKey ? signature.slice(2) : undefined
      } catch (error) {
        if (!isFault(error)) throw error
        reason = ` ${error.message}`
        return undefined
      }
    }
    const others = edges.filter(edge => edge.peerKey !== peerKey)
    const approving = keys.flatMap(key => others.find(({ operatorKey }) => operatorKey === key) ?? [])
    const signatures = (await Promise.all(approving.map(ask))).filter(one => one !== undefined)
    if (signatures.length < needed)
      throw new Fault('payment/refused', `${signatures.length} of ${needed} approvers signed.${reason}`, {
        hint: 'Run the same command again later. The amount stays due for 30 days.',
      })
    const values = [voucher, [needed, keys], `0x${signatures.slice(0, needed).join('')}`]
    return { to: this.#contracts.voucherContract!, data: claimInterface.encodeFunctionData('claim', values) }
  }

  async #claim(
    { entry, payout: payee }: EntryOnChain,
    id: string,
    end: number,
    parts: readonly { readonly charge: ReportedCharge }[],
  ): Promise<VoucherClaim> {
    const all = parts.map(({ charge }) => charge)
    const start = all.reduce((first, charge) => Math.min(first, charge.start), end)
    const owed = [...Map.groupBy(all, ({ payer }) => payer)]
      .map(([payer, charges]) => ({ payer, charges, amount: total(charges, charge => charge.amount) }))
      .sort((a, b) => Number(b.amount - a.amount))
    const dues: VoucherClaim['dues'][number][] = []
    for (const { payer, charges, amount } of owed.slice(0, billsMax)) {
      const payable = least(amount, (await this.#contracts.funds(payer)).available)
      dues.push({ payer, charges, amount, payable, bills: [{ payer, start, end, amount }] })
    }
    const bills = dues.map(({ payer, amount }) => ({ payer, amount: `${amount}` }))
    return {
      voucher: { entry, payee, start, end, bills },
      approvers: await this.#contracts.approvers(id),
      dues,
    }
  }
}
