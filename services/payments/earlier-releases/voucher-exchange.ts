// The part of an edge in a network whose payment contract is still that of release 0.2.0. It exchanges public
// reports of use with all edges, and approves their vouchers. It stops when that contract loses its power.

import type { DatabaseSync } from 'node:sqlite'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { inOneStep } from '../../../base/io/database.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import type { Log } from '../../../base/io/log.ts'
import type { Reports } from '../../../registry-contract/earlier-releases/reported-earnings.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import type { EdgeEntry } from '../../../registry-contract/names/registry-state.ts'
import { periodStart, total, withoutBonus } from '../../../registry-contract/payments/bills.ts'
import type { PaymentContracts } from '../../../registry-contract/payments/io/read-payments.ts'
import {
  nearMax,
  type UsageReport,
  usesMax,
  verifiedMax,
} from '../../../registry-contract/payments/usage-report.ts'
import type { UsageReader } from '../../usage/api/usage.ts'
import { paymentApi, type Voucher } from '../api/payments.ts'
import type { Sender } from '../billing.ts'
import { newUsage } from '../unreported-usage.ts'
import { fetchReports, VoucherContract } from './voucher-contract.ts'

export interface Neighbour extends Pick<EdgeEntry, 'peerKey' | 'address' | 'httpPort'> {
  /** Whether the neighbour has sent data that matched its hash, and is not excluded. */
  readonly isVerified: boolean
}

export interface ExchangeParts {
  readonly peerKey: string
  readonly contracts: PaymentContracts
  readonly database: DatabaseSync
  readonly usage: UsageReader
  readonly log: Pick<Log, 'info' | 'warn'>
  readonly sender: Sender | undefined
  /** Returns the time in seconds. */
  readonly now: () => number
  readonly ownerOf: (site: string) => string | undefined
  readonly registered: () => readonly EdgeEntry[]
  /** Returns the other edges that are alive, the nearest first. */
  readonly neighbours: () => readonly Neighbour[]
  /** Returns undefined while this edge is not registered. */
  readonly signReport: (facts: ReportFacts) => UsageReport | undefined
  readonly openWallet: () => Promise<Pick<Wallet, 'signTyped'>>
}

export type ReportFacts = Pick<UsageReport, 'start' | 'near' | 'verified' | 'uses'>

const keptS = 60 * 86_400
/** A page of reports ends after the period that reaches this size. */
const pageBytes = 4 * 1024 * 1024
/** Share of a period's steps in which an edge must be alive to count as present. */
const presentShare = 0.75
/** Number of the contract's last periods in which the edge collects automatically. */
const finalPeriods = 8

export class VoucherExchange {
  /** False once the contract no longer accepts vouchers. */
  isActive = true
  readonly #parts: ExchangeParts
  readonly #sql: ReturnType<DatabaseSync['createTagStore']>
  readonly #contract: VoucherContract
  /** Keys of the live edges at each step of the current period. */
  #seen: { readonly start: number; readonly steps: ReadonlySet<string>[] } | undefined

  constructor(parts: ExchangeParts) {
    this.#parts = parts
    parts.database.exec(`
      CREATE TABLE IF NOT EXISTS report1 (
        start INTEGER, peer TEXT, report TEXT, PRIMARY KEY (start, peer)
      ) STRICT, WITHOUT ROWID;
      CREATE TABLE IF NOT EXISTS counted1 (id INTEGER PRIMARY KEY, counted TEXT) STRICT`)
    this.#sql = parts.database.createTagStore()
    this.#contract = new VoucherContract(parts.contracts, (from, until) => this.#between(from, until))
  }

  /** Call it several times a period, and right after its end. Faults of the chain. */
  async step(): Promise<void> {
    const { contracts, neighbours, now, log } = this.#parts
    const periodS = await contracts.periodS()
    const isActive = await contracts.takesVouchers()
    if (this.isActive && !isActive && !contracts.hasTerms)
      log.warn({}, 'the payment contract was replaced: set chain.addresses to the new file of the network')
    this.isActive = isActive
    this.#sql.run`DELETE FROM report1 WHERE start < ${now() - keptS}`
    const start = periodStart(now(), periodS)
    const before = this.#seen
    if (before?.start !== start) this.#seen = { start, steps: [] }
    const alive = new Set(neighbours().map(({ peerKey }) => peerKey))
    // An edge knows no others right after its start.
    if (alive.size > 0) this.#seen!.steps.push(alive)
    if (!isActive || before?.start !== start - periodS) return
    await this.#report(before.start, before.steps, periodS)
    if ((await contracts.vouchersUntil()) <= start + finalPeriods * periodS) await this.#collect()
  }

  /** Returns the reports of whole periods that begin in [from, until). */
  page(from: number, until: number): { reports: UsageReport[]; next: number | null } {
    const { starts, of } = this.#between(from, until)
    const reports: UsageReport[] = []
    let bytes = 0
    for (const start of starts) {
      if (bytes >= pageBytes) return { reports, next: start }
      const ofPeriod = of(start)
      reports.push(...ofPeriod)
      bytes += JSON.stringify(ofPeriod).length
    }
    return { reports, next: null }
  }

  readonly has = (start: number, peerKey: string): boolean =>
    this.#sql.get`SELECT 1 FROM report1 WHERE start = ${start} AND peer = ${peerKey}` !== undefined

  /** Stores a signed report, and returns false if it does not fit the registry. */
  accept(report: UsageReport, periodS: number): boolean {
    const { contracts, registered, ownerOf, now } = this.#parts
    const { peerKey, owner, address, chainId, start, uses } = report
    const edge = registered().find(one => one.peerKey === peerKey)
    const ageS = now() - start
    const isValid =
      edge?.owner === owner &&
      [edge.address, edge.ipv6].includes(address) &&
      chainId === contracts.chainId &&
      start % periodS === 0 &&
      ageS >= periodS / 2 &&
      ageS <= keptS &&
      uses.every(({ site, payer }) => ownerOf(site) === payer)
    if (isValid) this.#store(report)
    return isValid
  }

  /**
   * Signs a voucher for all that is due to another edge, with or without the bonuses. Anybody may ask, and the contract
   * pays a span once, so a smaller voucher would erase earnings. Fault `payment/refused`, and those of the chain.
   */
  async approve(peerKey: string, voucher: Voucher): Promise<string> {
    const { contracts, registered, neighbours, now, openWallet, peerKey: self } = this.#parts
    const { entry, payee, start, end, bills } = voucher
    const refusal = (what: string): Fault =>
      new Fault('payment/refused', what, { hint: 'Run the same command again in a minute.' })
    if (peerKey === self) throw refusal('an edge does not approve its own voucher')
    if (end > now() || end % (await contracts.periodS()) !== 0)
      throw refusal('a voucher is for whole periods that have ended')
    const owner = registered().find(edge => edge.peerKey === peerKey)?.owner
    const edge = owner === undefined ? undefined : await contracts.entryOf(peerKey, owner)
    if (edge?.entry !== entry || edge.payout !== payee)
      throw refusal(`the entry ${entry} with the payout address ${payee} is not the current one of that edge`)
    const listing = this.#sql.get`SELECT 1 FROM report1 WHERE peer = ${self} AND instr(report, ${peerKey})`
    if (listing === undefined && !neighbours().some(one => one.peerKey === peerKey))
      throw refusal('this edge has never seen that edge run')
    const { claims } = await this.#contract.unpaid(edge, now(), { until: end })
    const amounts = new Map(bills.map(({ payer, amount }) => [payer, BigInt(amount)]))
    const isDue = claims.some(
      ({ voucher: due, dues }) =>
        due.start === start &&
        due.end === end &&
        dues.length === bills.length &&
        dues.every(({ payer, charges, amount: most }) => {
          const amount = amounts.get(payer) ?? -1n
          return amount <= most && amount >= total(charges, charge => withoutBonus(charge).amount)
        }),
    )
    if (!isDue) throw refusal('the reports show other unpaid amounts than the voucher')
    return (await openWallet()).signTyped(this.#contract.typedText(voucher))
  }

  async #report(start: number, steps: readonly ReadonlySet<string>[], periodS: number): Promise<void> {
    const { database, usage, ownerOf, neighbours, signReport } = this.#parts
    const before = JSON.parse(`${this.#sql.get`SELECT counted FROM counted1`?.['counted'] ?? '{}'}`)
    const { uses, counted } = newUsage(usage, before, ownerOf)
    const others = neighbours()
    const present = others.filter(
      ({ peerKey }) => steps.filter(keys => keys.has(peerKey)).length >= presentShare * steps.length,
    )
    const report = signReport({
      start,
      near: present.slice(0, nearMax).map(({ peerKey }) => peerKey),
      verified: present.flatMap(edge => (edge.isVerified ? edge.peerKey : [])).slice(0, verifiedMax),
      // The release knows no reservations.
      uses: uses.slice(0, usesMax).map(use => ({ ...use, unit: use.unit.replace('reserved-', '') })),
    })
    if (report === undefined) return
    inOneStep(database, () => {
      this.#store(report)
      this.#sql.run`INSERT OR REPLACE INTO counted1 VALUES (0, ${JSON.stringify(counted)})`
    })
    const body = { reports: [report] }
    await Promise.allSettled(others.map(edge => callEdge(edge, paymentApi.sendReports, { body })))
    // Some reports of the period before may not have arrived.
    const asked = others[(start / periodS) % others.length]
    const missed = asked && fetchReports(asked, { from: start - periodS, until: start }, this.has)
    for (const one of (await missed?.catch(withoutFault)) ?? []) this.accept(one, periodS)
  }

  /** The successor pays only on the terms of owners, so the edge first collects what their approvers still grant. */
  async #collect(): Promise<void> {
    const { contracts, registered, sender, peerKey, now, log } = this.#parts
    const owner = registered().find(edge => edge.peerKey === peerKey)?.owner
    if (sender === undefined || owner === undefined) return
    const edges = registered().map(edge => ({ ...edge, addresses: [edge.address || edge.ipv6] }))
    const { claims, reports } = await this.#contract.unpaid(await contracts.entryOf(peerKey, owner), now())
    for (const claim of claims)
      try {
        const worth = total(claim.dues, ({ payable }) => payable)
        if (worth > 0n) await sender.send(await this.#contract.approve(peerKey, claim, edges, reports), worth)
      } catch (error) {
        if (!isFault(error)) throw error
        log.warn({ what: error.message }, 'collecting a voucher failed: the next period tries again')
      }
  }

  #store(report: UsageReport): void {
    this.#sql
      .run`INSERT OR IGNORE INTO report1 VALUES (${report.start}, ${report.peerKey}, ${JSON.stringify(report)})`
  }

  #between(from: number, until: number): Reports {
    const rows = this.#sql
      .all`SELECT DISTINCT start FROM report1 WHERE start >= ${from} AND start < ${until} ORDER BY 1`
    return {
      starts: rows.map(row => Number(row['start'])),
      of: start =>
        this.#sql.all`SELECT report FROM report1 WHERE start = ${start}`.map(row =>
          JSON.parse(`${row['report']}`),
        ),
    }
  }
}
