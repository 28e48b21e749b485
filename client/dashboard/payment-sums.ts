// What the dashboard shows of payments. Everybody can see the funds and the bills on the chain. The use behind them
// comes from the statements of edges, and needs the signature of the account.
//
// Amounts are INXT wei as decimal text, days are in UTC, and times are in ms since the epoch.

import { type BillingTime, type Charge, type Due, total } from '../../registry-contract/payments/bills.ts'
import { type Funds, fundedUntil, isLow } from '../../registry-contract/payments/funds.ts'
import type { SentBill } from '../../registry-contract/payments/io/read-payments.ts'

/** The use that one edge counted for one site, service and unit on a day, with its cost. */
export interface Receipt {
  /** The edge is named by its IP address. */
  readonly edge: string
  readonly unit: string
  readonly amount: number
  readonly wei: string
}

export interface UseOfDay {
  readonly day: string
  readonly site: string
  readonly service: string
  readonly wei: string
  /** Only rows from statements have receipts. */
  readonly receipts?: readonly Receipt[]
}

export interface AccountOverview {
  readonly address: string
  readonly balanceWei: string
  readonly dailyMaxWei: string
  /** The balance lasts so long even if edges take all they may. It is null if they may take nothing. */
  readonly fundedUntil: number | null
  readonly isLow: boolean
  readonly withdrawal: { readonly wei: string; readonly at: number } | null
  /** These are the bills on the chain. The newest day is first. */
  readonly spending: readonly UseOfDay[]
}

export interface AccountDetails {
  readonly spending: readonly UseOfDay[]
  readonly expectedUntil: number | null
  /** The account does not pay for these names of its owner. */
  readonly unaccepted: readonly string[]
  readonly edges: readonly {
    readonly entry: number
    readonly address: string
    readonly capWei: string
    readonly weekWei: string
    readonly remarks: readonly string[]
  }[]
}

export interface EarningsOverview {
  readonly peerKey: string
  readonly address: string
  readonly paidWei: string
  readonly payments: readonly { readonly start: number; readonly end: number; readonly wei: string }[]
}

export interface EarningsDetails {
  readonly address: string
  readonly dueWei: string
  /** No terms of an owner cover this use. */
  readonly lostWei: string
  /** The oldest use that an account could pay now began at this time. */
  readonly dueSince: number | null
  /** What owners have agreed to pay in the shown days is projected to 30 days, before the burned share. */
  readonly monthWei: string
  readonly days: readonly UseOfDay[]
}

/** Days of use that are shown. */
const daysShown = 30
const dayS = 86_400

const dayOf = (seconds: number): string => new Date(seconds * 1000).toISOString().slice(0, 10)

interface EdgeCharges {
  readonly address?: string | undefined
  readonly charges: readonly Charge[]
}

/** The newest day is first, and within a day the largest amount. `now` is in seconds. */
export function useByDay(edges: readonly EdgeCharges[], now: number): UseOfDay[] {
  const parts = edges.flatMap(({ address: edge = '', charges }) =>
    charges
      .filter(({ start }) => start >= now - daysShown * dayS)
      .flatMap(({ start, uses }) => uses.map(use => ({ ...use, edge, day: dayOf(start) }))),
  )
  const weiOf = (some: typeof parts): string => `${total(some, ({ cost }) => cost)}`
  const rows = [...Map.groupBy(parts, ({ day, site, service }) => `${day} ${site} ${service}`).values()].map(
    row => {
      const receipts = [...Map.groupBy(row, ({ edge, unit }) => `${edge} ${unit}`).values()].map(same => {
        const { edge, unit } = same[0]!
        return { edge, unit, amount: same.reduce((sum, { amount }) => sum + amount, 0), wei: weiOf(same) }
      })
      const { day, site, service } = row[0]!
      return { day, site, service, wei: weiOf(row), receipts }
    },
  )
  return rows.sort((a, b) => b.day.localeCompare(a.day) || Number(b.wei) - Number(a.wei))
}

/** `now` is in seconds. */
export function summarizeAccount(
  payer: string,
  funds: Funds,
  bills: readonly SentBill[],
  now: number,
): AccountOverview {
  const until = fundedUntil(funds, now)
  const recent = bills.filter(({ end, amount }) => amount > 0n && end >= now - daysShown * dayS)
  return {
    address: payer,
    balanceWei: `${funds.balance}`,
    dailyMaxWei: `${funds.dailyMax}`,
    fundedUntil: until === undefined ? null : until * 1000,
    isLow: isLow(funds),
    withdrawal:
      funds.withdrawableAt === 0 ? null : { wei: `${funds.leaving}`, at: funds.withdrawableAt * 1000 },
    spending: [...Map.groupBy(recent, ({ end }) => dayOf(end - 1))]
      .map(([day, ofDay]) => ({
        day,
        site: 'all sites',
        service: 'bills',
        wei: `${total(ofDay, bill => bill.amount)}`,
      }))
      .sort((a, b) => b.day.localeCompare(a.day)),
  }
}

/** `charges` are those of all periods, paid or not. */
export function detailEarnings(
  address: string,
  dues: readonly Due[],
  charges: readonly Charge[],
  { now, periodS }: BillingTime,
): EarningsDetails {
  const until = now - (now % periodS)
  const shown = charges.filter(
    ({ start, amount }) => amount > 0n && start < until && start >= now - daysShown * dayS,
  )
  const shownS = until - shown.reduce((first, { start }) => Math.min(first, start), until - periodS)
  const dueSince = dues.reduce(
    (first, due) => (due.payable > 0n ? Math.min(first, due.bills[0]!.start) : first),
    now,
  )
  return {
    address,
    dueWei: `${total(dues, ({ amount }) => amount)}`,
    lostWei: `${total(dues, due => total(due.charges, ({ uncovered }) => uncovered))}`,
    dueSince: dueSince === now ? null : 1000 * dueSince,
    monthWei: `${(total(shown, ({ amount }) => amount) * BigInt(daysShown * dayS)) / BigInt(shownS)}`,
    days: useByDay([{ address, charges }], now),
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
