// What the dashboard shows of payments. Everybody can see the funds and the bills on the chain. The use behind them
// comes from the statements of edges, and needs the signature of the account.
//
// Amounts are INXT wei as decimal text, days are in UTC, and times are in ms since the epoch.

import { type BillingTime, type Charge, type Due, total } from '../../../registry-contract/payments/bills.ts'
import { type Funds, fundedUntil, isLow } from '../../../registry-contract/payments/funds.ts'
import type { SentBill } from '../../../registry-contract/payments/io/read-payments.ts'

/** The use that one edge counted for one site, service and unit on a day, with its cost. */
export interface Receipt {
  /** IP address of the edge. */
  readonly edge: string
  readonly payer: string
  readonly unit: string
  readonly amount: number
  readonly wei: string
}

export interface UseOfDay {
  readonly day: string
  readonly site: string
  readonly service: string
  readonly wei: string
  /** Rows of bills have no receipts. */
  readonly receipts?: readonly Receipt[]
}

export interface AccountOverview {
  readonly address: string
  readonly balanceWei: string
  readonly dailyMaxWei: string
  /** When the balance runs out if edges bill their maximum. Null if they may bill nothing. */
  readonly fundedUntil: number | null
  /** When to prompt for a deposit: a week before `fundedUntil`. */
  readonly warnsFrom: number | null
  readonly isLow: boolean
  readonly withdrawal: { readonly wei: string; readonly at: number } | null
  /** Newest day first. */
  readonly spending: readonly UseOfDay[]
  /** Why `spending` has only the on-chain bills. */
  readonly withheld?: string
  /** Why the sums may lack bills. */
  readonly missingBills?: string
}

export interface AccountDetails {
  readonly spending: readonly UseOfDay[]
  readonly debtWei: string
  readonly expectedUntil: number | null
  /** Owner's names that the account does not pay for. */
  readonly unaccepted: readonly string[]
  readonly edges: readonly {
    readonly entry: number
    readonly address: string
    readonly capWei: string
    readonly weekWei: string
    readonly remarks: readonly string[]
  }[]
}

export interface EarningsOverview extends Pick<EarningsDetails, 'monthWei' | 'days'> {
  readonly peerKey: string
  readonly address: string
  readonly paidWei: string
  /** Why `days` and `monthWei` are based only on the on-chain bills. */
  readonly withheld?: string
  /** Why the sums may lack bills. */
  readonly missingBills?: string
  readonly payments: readonly { readonly start: number; readonly end: number; readonly wei: string }[]
}

export interface EarningsDetails {
  readonly address: string
  readonly dueWei: string
  /** Usage not covered by any owner's terms. */
  readonly lostWei: string
  /** Start of the oldest usage that an account could pay for now. */
  readonly dueSince: number | null
  /** Agreed payments for the days shown, projected to 30 days, before the burned share. */
  readonly monthWei: string
  readonly days: readonly UseOfDay[]
}

/** Time span of the usage shown. */
export const shownS = 30 * 86_400
const dayS = 86_400
/** A bill on the chain does not name the sites. */
const allSites = 'all sites'

const dayOf = (seconds: number): string => new Date(seconds * 1000).toISOString().slice(0, 10)

interface EdgeCharges {
  readonly address?: string | undefined
  readonly charges: readonly Charge[]
}

/** Sorts by newest day, then by largest amount. `now` is in seconds. */
export function useByDay(edges: readonly EdgeCharges[], now: number): UseOfDay[] {
  const parts = edges.flatMap(({ address: edge = '', charges }) =>
    charges
      .filter(({ start }) => start >= now - shownS)
      .flatMap(({ start, uses, payer }) => uses.map(use => ({ ...use, edge, payer, day: dayOf(start) }))),
  )
  const weiOf = (some: typeof parts): string => `${total(some, ({ cost }) => cost)}`
  const rows = [...Map.groupBy(parts, ({ day, site, service }) => `${day} ${site} ${service}`).values()].map(
    row => {
      const receipts = [
        ...Map.groupBy(row, ({ edge, payer, unit }) => `${edge} ${payer} ${unit}`).values(),
      ].map(same => {
        const { edge, payer, unit } = same[0]!
        const amount = same.reduce((sum, part) => sum + part.amount, 0)
        return { edge, payer, unit, amount, wei: weiOf(same) }
      })
      const { day, site, service } = row[0]!
      return { day, site, service, wei: weiOf(row), receipts }
    },
  )
  return rows.sort((a, b) => b.day.localeCompare(a.day) || Number(b.wei) - Number(a.wei))
}

/** A bill counts for the day on which its span ends. */
export function chargeOfBill({ payer, end, amount }: SentBill): Charge {
  const uses = [{ site: allSites, service: 'bills', unit: 'bills', amount: 1, cost: amount }]
  return { payer, start: end - 1, amount, uncovered: 0n, uses: amount > 0n ? uses : [] }
}

/** `now` is in seconds. */
export function summarizeAccount(
  payer: string,
  funds: Funds,
  now: number,
): Omit<AccountOverview, 'spending'> {
  const until = fundedUntil(funds, now)
  return {
    address: payer,
    balanceWei: `${funds.balance}`,
    dailyMaxWei: `${funds.dailyMax}`,
    fundedUntil: until === undefined ? null : until * 1000,
    warnsFrom: until === undefined ? null : (until - 7 * dayS) * 1000,
    isLow: isLow(funds),
    withdrawal:
      funds.withdrawableAt === 0 ? null : { wei: `${funds.leaving}`, at: funds.withdrawableAt * 1000 },
  }
}

/** Projects the amounts that were earned in the shown days before `until` to 30 days. */
export function monthOf(
  amounts: readonly Pick<Charge, 'start' | 'amount'>[],
  until: number,
  spanSMin: number,
): string {
  const earned = amounts.filter(({ amount }) => amount > 0n)
  const spanS = until - earned.reduce((first, { start }) => Math.min(first, start), until - spanSMin)
  return `${(total(earned, ({ amount }) => amount) * BigInt(shownS)) / BigInt(spanS)}`
}

export interface Earned {
  readonly dues: readonly Pick<Due, 'amount' | 'payable' | 'bills'>[]
  readonly uncovered: bigint
  /** Charges of all periods, paid or not. */
  readonly charges: readonly Charge[]
}

export function detailEarnings(
  address: string,
  { dues, uncovered, charges }: Earned,
  { now, periodS }: BillingTime,
): EarningsDetails {
  const until = now - (now % periodS)
  const shown = charges.filter(({ start }) => start < until && start >= now - shownS)
  const dueSince = dues.reduce(
    (first, due) => (due.payable > 0n ? Math.min(first, due.bills[0]!.start) : first),
    now,
  )
  return {
    address,
    dueWei: `${total(dues, ({ amount }) => amount)}`,
    lostWei: `${uncovered}`,
    dueSince: dueSince === now ? null : 1000 * dueSince,
    monthWei: monthOf(shown, until, periodS),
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
