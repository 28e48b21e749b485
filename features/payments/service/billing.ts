// What an edge with prices does by itself: it records use in its ledger, collects when that is worth the gas, and
// refuses sites beyond its credit. Times are arguments, in seconds since the epoch.

import { isDeepStrictEqual } from 'node:util'
import type { ClockHistory } from '../../../base/clock-history.ts'
import { isFault } from '../../../base/fault.ts'
import type { Log } from '../../../base/io/log.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import type { UnpaidCause } from '../../../base/text/unpaid-text.ts'
import {
  type BillingTime,
  billableSpan,
  claimsOf,
  type Due,
  dueOf,
  periodStart,
  total,
  weekPeriods,
} from '../../../registry-contract/payments/bills.ts'
import { sitesBeyondCredit, worthCollecting } from '../../../registry-contract/payments/funds.ts'
import type { EntryOnChain, PaymentContracts } from '../../../registry-contract/payments/io/read-payments.ts'
import { isLease, type Prices, pricesToJson } from '../../../registry-contract/payments/prices.ts'
import type { UsageReader } from '../../../services/usage/api/usage.ts'
import type { Ledger } from './io/ledger.ts'
import type { LedgerCopies } from './io/ledger-copies.ts'
import { newUsage } from './unreported-usage.ts'

/** Sends the edge's transactions. Amounts are in INXT wei. */
export interface Sender {
  gasPrice(): Promise<bigint>
  /** The gas must not cost more than `worth`. */
  send(call: { to: string; data: string }, worth: bigint): Promise<void>
}

export interface BillingParts {
  readonly peerKey: string
  readonly periodS: number
  readonly clockHistory: ClockHistory
  readonly prices: Prices
  readonly ledger: Ledger
  readonly copies: Pick<LedgerCopies, 'send' | 'restore'>
  readonly contracts: PaymentContracts
  readonly usage: UsageReader
  /** Undefined if the operator collects manually. */
  readonly sender: Sender | undefined
  readonly log: Pick<Log, 'info' | 'warn'>
  readonly ownerOf: (site: string) => string | undefined
  /** Returns the owner of this edge, while the edge is registered. */
  readonly registeredOwner: () => string | undefined
  readonly passesAudits: () => boolean
}

/** Reads what one account owes an edge. Faults of the chain. */
export async function readDue(
  { ledger, contracts }: Pick<BillingParts, 'ledger' | 'contracts'>,
  { entry }: EntryOnChain,
  payer: string,
  time: BillingTime,
  hasBonus = true,
): Promise<Due> {
  const standing = await contracts.standing(entry, payer, ledger.unaccepted(payer))
  return dueOf(payer, [...ledger.periodsOf(payer, standing.paidUntil)], standing, time, hasBonus)
}

export class Billing {
  readonly #parts: BillingParts
  /** The time of the last count in this run of the edge. */
  #countedAt: number | undefined
  #settledUntil = 0
  #rounds = 0
  /** Payers with usage since the last credit check; undefined before the first check. */
  #active: Set<string> | undefined
  #refused: ReadonlyMap<string, ReadonlyMap<string, UnpaidCause>> = new Map()

  constructor(parts: BillingParts) {
    this.#parts = parts
  }

  refusedSites(): string[] {
    return [...this.#refused.values()].flatMap(sites => [...sites.keys()])
  }

  causeOfRefusal(site: string, owner: string): UnpaidCause | undefined {
    return this.#refused.get(owner)?.get(site)
  }

  /**
   * Moves the new sums of the meter to the period of the count before. Call it at the start, at the stop, and right
   * after the end of each period. A count that a crash has prevented is thus made up at the next start.
   */
  count(now: number): void {
    const { ledger, usage, prices, periodS, ownerOf, registeredOwner, passesAudits } = this.#parts
    const before = ledger.reading
    if (Object.keys(prices).length === 0) {
      if (before !== undefined) ledger.add(undefined, undefined)
      return
    }
    const owner = registeredOwner()
    if (owner !== undefined) ledger.owner = owner
    const { uses, counted } = newUsage(usage, before?.counted ?? {}, ownerOf)
    const isServing = owner !== undefined && passesAudits()
    const own = ledger.owner
    const paid = uses.filter(use => use.payer !== own && (isServing || !isLease(use)))
    const servedS = isServing ? Math.max(0, now - (this.#countedAt ?? now)) : 0
    const page = before && {
      start: periodStart(before.at, periodS),
      prices: pricesToJson(prices),
      servedS,
      uses: paid,
    }
    ledger.add(page, { at: now, counted })
    this.#countedAt = now
    for (const { payer } of paid) this.#active?.add(payer)
  }

  /** Call it after each count. It copies a period at its end, and collects once a period. Faults of the chain. */
  async settle(now: number): Promise<void> {
    const { ledger, copies, periodS, prices, clockHistory, log } = this.#parts
    const { from, until } = billableSpan(now, periodS)
    // Holders appear one by one after a start, so the first rounds ask again, at growing intervals.
    if (Object.keys(prices).length > 0 && [1, 2, 4, 8, 16].includes(++this.#rounds)) {
      const periods = await copies.restore(ledger, from)
      if (periods > 0) log.info({ periods }, 'the ledger was restored from its copies at other edges')
    }
    const isCopied = await copies.send(ledger, periodStart(ledger.reading?.at ?? now, periodS))
    if (until === this.#settledUntil) return
    if (!isCopied)
      log.warn({}, 'no other edge accepted a copy of the ledger: a lost disk would lose the unpaid earnings')
    const date = clockHistory.dateForAge(1000 * (now - from + periodS))
    ledger.deleteBefore(billableSpan(Math.min(now, Math.floor(date / 1000)), periodS).from - periodS)
    await this.#collect({ now, periodS })
    this.#settledUntil = until
  }

  /** Updates the refused sites, and returns whether they have changed. Faults of the chain. */
  async checkCredit(now: number, credit: bigint): Promise<boolean> {
    const { ledger, contracts, periodS } = this.#parts
    const edge = await this.#entry()
    if (edge === undefined || !(await contracts.isOpen())) {
      // No owner could pay this edge now.
      this.#active = undefined
      return this.#refuse(new Map())
    }
    const payers = new Set([...(this.#active ?? ledger.payers()), ...this.#refused.keys()])
    const active = (this.#active = new Set<string>())
    const refused = new Map<string, ReadonlyMap<string, UnpaidCause>>()
    try {
      for (const payer of payers) {
        const standing = await contracts.standing(edge.entry, payer, ledger.unaccepted(payer))
        const periods = [
          ...ledger.periodsOf(payer, Math.min(standing.paidUntil, now - weekPeriods * periodS)),
        ]
        const sites = sitesBeyondCredit(periods, standing, credit, { now, periodS })
        if (sites.size > 0) refused.set(payer, sites)
      }
    } catch (error) {
      // Nothing has changed, and the next check begins with the same payers.
      this.#active = payers.union(active)
      throw error
    }
    return this.#refuse(refused)
  }

  #refuse(refused: ReadonlyMap<string, ReadonlyMap<string, UnpaidCause>>): boolean {
    const isChanged = !isDeepStrictEqual(refused, this.#refused)
    this.#refused = refused
    return isChanged
  }

  async #entry(): Promise<EntryOnChain | undefined> {
    const { contracts, peerKey, ledger, registeredOwner } = this.#parts
    const owner = registeredOwner() ?? ledger.owner
    const edge = owner === undefined ? undefined : await contracts.entryOf(peerKey, owner)
    return edge?.entry === 0 ? undefined : edge
  }

  async #collect(time: BillingTime): Promise<void> {
    const { ledger, contracts, sender } = this.#parts
    const payers = [...ledger.payers()]
    const edge = payers.length === 0 ? undefined : await this.#entry()
    if (edge === undefined) return
    const dues: Due[] = []
    for (const payer of payers) {
      const due = await readDue(this.#parts, edge, payer, time).catch(error => this.#skip(error, payer))
      if (due === undefined) continue
      ledger.markAccepted(payer, due.standing.acceptedFrom)
      if (due.payable > 0n) dues.push({ ...due, charges: [] })
    }
    if (sender === undefined || dues.length === 0 || !(await contracts.isOpen())) return
    const worth = worthCollecting(dues, { ...time, gasPrice: await sender.gasPrice(), hasLeft: edge.hasLeft })
    for (const claim of claimsOf(worth)) await this.#send(sender, edge, claim)
  }

  /** If the contract rejects a transaction, each of its accounts gets one of its own. */
  async #send(sender: Sender, edge: EntryOnChain, claim: readonly Due[]): Promise<void> {
    const { contracts, log } = this.#parts
    const worth = total(claim, ({ payable }) => payable)
    const bills = claim.flatMap(due => due.bills)
    try {
      await sender.send(contracts.claimCall(edge, bills), worth)
      log.info({ inxt: amountText(worth, 'down'), accounts: claim.length }, 'earnings were collected')
    } catch (error) {
      if (claim.length === 1) return this.#skip(error, claim[0]!.payer)
      if (!isFault(error, 'chain/reverted')) throw error
      for (const due of claim) await this.#send(sender, edge, [due])
    }
  }

  #skip(error: unknown, payer: string): undefined {
    if (!isFault(error)) throw error
    const { message: what, hint } = error
    this.#parts.log.warn({ payer, what, hint }, 'billing an account failed: the next period tries again')
  }
}
