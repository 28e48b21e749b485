// What the dashboard shows of payments, computed from the reports of edges and the state of the chain: the account of
// an owner with its spending, and the earnings of an edge with the use behind them. Its server and its page use it.
//
// Amounts are INXT wei as decimal text, days are in UTC.

import { paymentApi } from '../../base/api/payments.ts'
import { Fault } from '../../base/fault.ts'
import { availabilityPeriods, availableEdges } from '../../registry-contract/payments/bonus.ts'
import { type Earning, votingNetwork } from '../../registry-contract/payments/calculate-earnings.ts'
import { fundedUntil } from '../../registry-contract/payments/credit.ts'
import type { EdgePayment } from '../../registry-contract/payments/io/read-payments.ts'
import type { UsageReport } from '../../registry-contract/payments/usage-report.ts'

export interface UseOfDay {
  readonly day: string
  readonly site: string
  readonly service: string
  readonly wei: string
}

export interface AccountOverview {
  readonly address: string
  readonly balanceWei: string
  readonly dailyMaxWei: string
  /** Milliseconds since the epoch; null if edges may take nothing. */
  readonly fundedUntil: number | null
  /** The page warns from this time on: one withdrawal term before the account is empty. */
  readonly warnsFrom: number | null
  readonly withdrawal: { readonly wei: string; readonly at: number } | null
  /** The newest day is first, and within a day the largest amount. */
  readonly spending: readonly UseOfDay[]
}

/** The use that one edge reported for one site, service and unit on a day, with its cost. */
export interface Receipt {
  /** The edge is named by its IP address. */
  readonly edge: string
  readonly payer: string
  readonly unit: string
  readonly amount: number
  readonly wei: string
  /** Whether reports of other edges support all of it; small amounts are paid by the word of the edge. */
  readonly isConfirmed: boolean
  /** This URL returns the signed reports of all edges for these periods. */
  readonly url: string
}

export interface EarningsOverview {
  readonly peerKey: string
  readonly address: string
  /** Owners with an account owe this, and the edge has not collected it yet. */
  readonly dueWei: string
  /** Owners without an account used this, and pay nothing. */
  readonly lostWei: string
  /** The oldest unpaid use began at this time, in ms. It is null if everything is paid. */
  readonly dueSince: number | null
  readonly paidWei: string
  /** The earnings that are shown are projected to 30 days. */
  readonly monthWei: string
  readonly days: readonly UseOfDay[]
  readonly payments: readonly { readonly start: number; readonly end: number; readonly wei: string }[]
  /** The availability bonus depends on the periods of the last week in which other edges saw this one. */
  readonly seen: { readonly periods: number; readonly of: number }
  /** In the last period, `by` of the `of` other edges verified data from this one. */
  readonly verified: { readonly by: number; readonly of: number }
}

/** Days of use that are shown. */
export const daysShown = 30
export const dayS = 86_400

const sum = (amounts: Iterable<bigint>): bigint => [...amounts].reduce((all, amount) => all + amount, 0n)
const dayOf = (seconds: number): string => new Date(seconds * 1000).toISOString().slice(0, 10)

function byDay(earnings: readonly Earning[]): UseOfDay[] {
  const rows = new Map<string, UseOfDay & { cost: bigint }>()
  for (const { start, uses } of earnings)
    for (const { site, service, cost } of uses) {
      const day = dayOf(start)
      const key = `${day} ${site} ${service}`
      const total = cost + (rows.get(key)?.cost ?? 0n)
      rows.set(key, { day, site, service, cost: total, wei: `${total}` })
    }
  return [...rows.values()]
    .sort((a, b) => b.day.localeCompare(a.day) || Number(b.cost - a.cost))
    .map(({ day, site, service, wei }) => ({ day, site, service, wei }))
}

export interface AccountState {
  readonly balance: bigint
  readonly dailyMax: bigint
  /** The owner has announced the withdrawal of this amount. */
  readonly leaving: bigint
  /** The time is in seconds since the epoch. It is 0 if no withdrawal is announced. */
  readonly withdrawableAt: number
}

/** `earnings` are those of all edges in the last days, `now` is in seconds. */
export function summarizeAccount(
  payer: string,
  account: AccountState,
  earnings: readonly Earning[],
  now: number,
): AccountOverview {
  const until = fundedUntil(account, now)
  return {
    address: payer,
    balanceWei: `${account.balance}`,
    dailyMaxWei: `${account.dailyMax}`,
    fundedUntil: until === undefined ? null : until * 1000,
    warnsFrom: until === undefined ? null : (until - 7 * dayS) * 1000,
    withdrawal:
      account.withdrawableAt === 0 ? null : { wei: `${account.leaving}`, at: account.withdrawableAt * 1000 },
    spending: byDay(earnings.filter(earning => earning.payer === payer)),
  }
}

interface ReceiptQuery extends Omit<UseOfDay, 'wei'> {
  /** The account that pays, or the key of the edge that is paid. */
  readonly payer?: string | undefined
  readonly peerKey?: string | undefined
}

interface Reporter {
  readonly peerKey: string
  readonly addresses: readonly string[]
  readonly httpPort: number
}

/** First second of a day such as 2026-12-24. Fault `input/invalid`. */
export function startOfDay(day: string): number {
  const at = Date.parse(`${day}T00:00:00Z`)
  if (/^\d{4}-\d\d-\d\d$/.test(day) && Number.isFinite(at)) return at / 1000
  throw new Fault('input/invalid', `${JSON.stringify(day.slice(0, 40))} is not a day such as 2026-12-24`)
}

/** The receipts behind one row of a day. */
export function receiptsOf(
  earnings: readonly Earning[],
  edges: readonly Reporter[],
  { day, site, service, payer, peerKey }: ReceiptQuery,
): Receipt[] {
  const parts = earnings
    .filter(one => dayOf(one.start) === day && (payer ?? one.payer) === one.payer)
    .filter(one => (peerKey ?? one.peerKey) === one.peerKey)
    .flatMap(({ uses, ...one }) =>
      uses.flatMap(use => (use.site === site && use.service === service ? [{ ...one, use }] : [])),
    )
  const groups = Map.groupBy(parts, ({ peerKey: key, payer: by, use }) => `${key} ${by} ${use.unit}`)
  return [...groups.values()].map(group => {
    const [{ peerKey: key, payer: by, use }] = group as [(typeof group)[number]]
    const edge = edges.find(one => one.peerKey === key)
    const starts = group.map(({ start }) => start)
    const [address = 'not registered any more'] = edge?.addresses ?? []
    const host = address.includes(':') ? `[${address}]` : address
    const span = `from=${Math.min(...starts)}&until=${Math.max(...starts) + 1}`
    return {
      edge: address,
      payer: by,
      unit: use.unit,
      amount: group.reduce((all, part) => all + part.use.amount, 0),
      wei: `${sum(group.map(part => part.use.cost))}`,
      isConfirmed: group.every(({ isConfirmed }) => isConfirmed),
      url: edge === undefined ? '' : `http://${host}:${edge.httpPort}${paymentApi.reports.path}?${span}`,
    }
  })
}

export interface EarningSources {
  /** The time is in seconds since the epoch. */
  readonly now: number
  readonly peerKey: string
  readonly address: string
  /** The keys are the starts of the periods. */
  readonly reports: ReadonlyMap<number, readonly UsageReport[]>
  readonly earnings: readonly Earning[]
  /** The oldest payment is first. */
  readonly payments: readonly EdgePayment[]
  /** Whether an account has approvers: without them it pays nobody. */
  readonly hasApprovers: (payer: string) => Promise<boolean>
}

export async function summarizeEarnings(sources: EarningSources): Promise<EarningsOverview> {
  const { now, peerKey, address, reports, earnings, payments, hasApprovers } = sources
  const paidUntil = Math.max(0, ...payments.map(({ end }) => end))
  // Some reports of the newest period may still be on their way.
  const periods = [...reports.keys()].sort((a, b) => b - a)
  const last = reports.get(periods[1] ?? periods[0] ?? 0) ?? []
  const others = last.filter(other => other.peerKey !== peerKey)
  const week = periods.slice(1, 1 + availabilityPeriods)
  const seenIn = (start: number): boolean => availableEdges(reports.get(start)!, votingNetwork).has(peerKey)
  const due = earnings.filter(({ start }) => start >= paidUntil)
  const payers = [...new Set(due.map(({ payer }) => payer))]
  const states = await Promise.all(payers.map(hasApprovers))
  const paying = new Set(payers.filter((_, i) => states[i]))
  const totalOf = (hasAccount: boolean): bigint =>
    sum(due.filter(({ payer }) => paying.has(payer) === hasAccount).map(({ amount }) => amount))
  const dueSince = Math.min(...due.flatMap(({ payer, start }) => (paying.has(payer) ? start : [])))
  const sinceS = Math.max(dayS, now - Math.min(now, ...earnings.map(({ start }) => start)))
  const total = sum(earnings.map(({ amount }) => amount))
  return {
    peerKey,
    address,
    dueWei: `${totalOf(true)}`,
    lostWei: `${totalOf(false)}`,
    dueSince: Number.isFinite(dueSince) ? 1000 * dueSince : null,
    paidWei: `${sum(payments.map(({ amount }) => amount))}`,
    monthWei: `${(total * BigInt(daysShown * dayS)) / BigInt(sinceS)}`,
    days: byDay(earnings),
    payments: payments
      .toReversed()
      .map(({ start, end, amount }) => ({ start: start * 1000, end: end * 1000, wei: `${amount}` })),
    seen: { periods: week.filter(seenIn).length, of: week.length },
    verified: {
      by: others.filter(({ verified }) => verified.includes(peerKey)).length,
      of: others.length,
    },
  }
}

const month = '(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*'
/** Labels that spreadsheets would read as a truth value, a number or a date: true, 1e5, 2026-12, mar-1, 1-may. */
const ambiguous = new RegExp(`^(true|false|[\\d-]*\\d(e-?\\d+)?|${month}-?\\d+|\\d+-?${month}(-?\\d+)?)$`)

/** Writes one line for each day, site and service. Spreadsheets read the names of sites as text. */
export function spendingCsv(spending: readonly UseOfDay[]): string {
  const inxt = (wei: string): string => {
    const digits = wei.padStart(19, '0')
    return `${digits.slice(0, -18)}.${digits.slice(-18)}`
  }
  const text = (site: string): string => (ambiguous.test(site) ? `"=""${site}"""` : site)
  const lines = spending.map(({ day, site, service, wei }) => [day, text(site), service, inxt(wei)].join(','))
  return `${['day,site,service,INXT', ...lines].join('\r\n')}\r\n`
}
