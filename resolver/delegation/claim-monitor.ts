// Decides which claimed domains are served and when each is looked up. Its inputs are claims and look-up results; time
// and randomness are arguments.
//
// A domain whose parent delegates it to a claimant is confirmed, and is looked up again when the parent's TTL ends
// (lookup-schedule.ts). One bad answer does not end it: if the parent is unreachable or its servers disagree, the
// domain stays for a grace period, and a contrary answer must be repeated. One positive answer is enough, because two
// servers of the parent agreed on a token of 128 bits.
//
// A domain that a team has added is confirmed at once and stays so. Its look-ups only learn what the parent says.
//
// Anybody can claim any domain, so unconfirmed claims must be cheap: before the first look-up only the domain is
// stored, and after a failed one only the kind of result.

import { backoffDelayMs } from '../../base/backoff.ts'
import { toHex } from '../../base/bytes.ts'
import type { Random } from '../../base/random.ts'
import {
  type Claim,
  type ClaimResult,
  type Delegation,
  evaluateClaims,
  type Finding,
} from './evaluate-claims.ts'
import { createSchedule, type Schedule, type ScheduleOptions } from './lookup-schedule.ts'
import { changedDomains, claimsTo } from './sorted-claims.ts'

export interface ClaimMonitorOptions extends Omit<ScheduleOptions, 'isDue'> {
  readonly random: Random
  /** Maximum number of confirmed domains that are served. */
  readonly countMax: number
  /** Bounds for the refresh interval, which follows the parent's TTL. */
  readonly refreshMinMs: number
  readonly refreshMaxMs: number
  /** Delay before an unexpected result is checked. */
  readonly retryMs: number
  /** How long a confirmed domain is served without a conclusive result. */
  readonly graceMs: number
  /** Whether the owner must correct a delegation. It is then looked up every `retryMs`. */
  readonly needsRepair?: ((domain: string, delegation: Delegation) => boolean) | undefined
}

/** A domain that is served, with the claim and the delegation that confirms it. */
export interface ConfirmedClaim<C extends Claim = Claim> {
  readonly claim: C
  readonly delegation: Delegation
  /** When a result last confirmed the domain. */
  readonly clearAt: number
}

/** State saved by an earlier run. Claims are on chain, so only the owner is stored. */
export interface SavedDelegation extends Omit<ConfirmedClaim, 'claim'> {
  readonly domain: string
  readonly owner: string
}

export interface ClaimStatus<C extends Claim = Claim> {
  readonly domain: string
  /** Undefined if the domain is not served. */
  readonly confirmed: ConfirmedClaim<C> | undefined
  /**
   * The latest result, which may contradict `confirmed`. Undefined before the first look-up and for results that are
   * not notable.
   */
  readonly result: ClaimResult<C> | undefined
  /** Kind of the latest result, notable or not. */
  readonly resultKind: ClaimResult['kind'] | undefined
  readonly checkedAt: number
}

/** The served state of a domain before and after a change; undefined means not served. */
export interface Change<C extends Claim = Claim> {
  readonly domain: string
  readonly before: ConfirmedClaim<C> | undefined
  readonly after: ConfirmedClaim<C> | undefined
}

interface Entry<C extends Claim> extends ClaimStatus<C> {
  confirmed: ConfirmedClaim<C> | undefined
  result: ClaimResult<C> | undefined
  resultKind: ClaimResult['kind'] | undefined
  checkedAt: number
  /** Time of the next lookup; 0 for a new claim. */
  dueAt: number
  /** Consecutive results that did not confirm the domain. */
  failures: number
  /** Consecutive results that confirmed an added domain before its delegation. */
  waits: number
  /** The last clear result contradicted the confirmed state. */
  isContradicted: boolean
}

/** Minimum interval between query-triggered lookups of an unconfirmed domain, unless `retryMs` is shorter. */
const requestIntervalMs = 10_000
/** Number of look-ups after which the interval doubles while an added domain awaits its delegation. */
const waitsPerInterval = 60

export class ClaimMonitor<C extends Claim = Claim> {
  private readonly options: ClaimMonitorOptions
  private list: readonly C[] = []
  /** Every claimed domain is a key. Its entry is undefined before the first look-up. */
  private readonly entries = new Map<string, Entry<C> | undefined>()
  /** Entries that `statuses` returns. */
  private readonly notable = new Set<Entry<C>>()
  /** Added claims that `confirmAdded` has not seen yet. */
  private readonly added = new Set<C>()
  /** Domains that `hurry` has named since their last look-up began. */
  private readonly outdated = new Set<string>()
  private readonly schedule: Schedule
  private confirmedCount = 0

  constructor(options: ClaimMonitorOptions) {
    const isDue: ScheduleOptions['isDue'] = (domain, isKept, dueAt) => {
      const one = this.entries.get(domain)
      if (one === undefined) return !isKept && !dueAt && this.entries.has(domain)
      if ((one.confirmed !== undefined) !== isKept) return false
      return dueAt === undefined || dueAt === one.dueAt
    }
    this.options = options
    this.schedule = createSchedule({ ...options, isDue })
  }

  /** Sets all claims, sorted by name and then owner. Unchanged entries must be the same objects. */
  setClaims(list: readonly C[], now: number): Change<C>[] {
    const before = this.list
    this.list = list
    return [...changedDomains(before, list)].flatMap(domain => this.#claimsChanged(domain, before, now))
  }

  /** Restores the state of an earlier run, after the first `setClaims`. */
  restore(saved: readonly SavedDelegation[], now: number): Change<C>[] {
    return saved.flatMap(one => this.#restore(one, now))
  }

  /** Confirms the domains that were added since the last call. `assume` returns undefined for one that must not be. */
  confirmAdded(assume: (claim: C) => Delegation | undefined, now: number): Change<C>[] {
    const claims = [...this.added]
    this.added.clear()
    return claims.flatMap(claim => {
      const one = this.#entryOf(claim.name)
      const hasRoom = this.confirmedCount < this.options.countMax
      const delegation = hasRoom && one?.confirmed === undefined ? assume(claim) : undefined
      if (one === undefined || delegation === undefined) return []
      const changes = this.#setConfirmed(one, { claim, delegation, clearAt: now })
      this.#plan(one, now)
      return changes
    })
  }

  /** Makes the look-up of a domain due, because its parent has changed. */
  hurry(domain: string, now: number): void {
    const one = this.#entryOf(domain)
    if (one === undefined) return
    // A look-up that is running may have missed the change.
    this.outdated.add(domain)
    this.#plan(one, now)
  }

  /** A query arrived for a name (lower case) that may belong to a claimed domain. Returns whether a look-up is due. */
  requested(name: string, now: number): boolean {
    const intervalMs = Math.min(requestIntervalMs, this.options.retryMs)
    let isDue = false
    for (let at = 0; ; at = name.indexOf('.', at) + 1) {
      const domain = name.slice(at)
      const one = this.entries.get(domain)
      if (one === undefined ? this.entries.has(domain) : now - one.checkedAt >= intervalMs) {
        if (one?.confirmed?.delegation.pending || (one && this.#needsRepair(one)))
          this.#plan(one, Math.min(now, one.dueAt))
        else this.schedule.request(domain)
        isDue = true
      }
      if (!name.includes('.', at)) return isDue
    }
  }

  /** Returns the domains to look up now; call `finish` once for each. */
  takeDue(now: number): string[] {
    const due = this.schedule.takeDue(now)
    for (const domain of due) this.outdated.delete(domain)
    return due
  }

  finish(domain: string, finding: Finding, now: number): Change<C>[] {
    this.schedule.finished(domain)
    const one = this.#entryOf(domain)
    const isOutdated = this.outdated.delete(domain)
    if (one === undefined) return []
    const changes = this.#applyResult(one, evaluateClaims(claimsTo(this.list, domain), finding), now)
    if (isOutdated) this.#plan(one, now)
    return changes
  }

  /** Returns when `takeDue` may next have a domain, or Infinity if only `finish` or new claims can change that. */
  wakeAt(): number {
    return this.schedule.wakeAt()
  }

  status(domain: string): ClaimStatus<C> | undefined {
    return this.entries.get(domain) ?? (this.entries.has(domain) ? newEntry(domain) : undefined)
  }

  /** Returns the domains that are confirmed, or whose parent names a claimant although they are not served. */
  statuses(): ClaimStatus<C>[] {
    return [...this.notable]
  }

  /** Returns whether `statuses()` contains it. */
  readonly isNotable = isNotable

  /** Returns undefined for a domain without claims. */
  #entryOf(domain: string): Entry<C> | undefined {
    const { entries } = this
    if (!entries.has(domain)) return undefined
    const one = entries.get(domain) ?? newEntry<C>(domain)
    entries.set(domain, one)
    return one
  }

  /** Returns up to a tenth less, so that edges that learned of a claim together spread their look-ups. */
  #jittered(ms: number): number {
    const { random } = this.options
    return ms * (1 - random.next() / 10)
  }

  #needsRepair({ domain, confirmed }: Entry<C>): boolean {
    return confirmed !== undefined && this.options.needsRepair?.(domain, confirmed.delegation) === true
  }

  #plan(one: Entry<C>, dueAt: number): void {
    const { schedule } = this
    one.dueAt = dueAt
    schedule.plan(one.domain, one.confirmed !== undefined, dueAt)
  }

  #applyResult(one: Entry<C>, result: ClaimResult<C>, now: number): Change<C>[] {
    const { countMax, refreshMinMs, refreshMaxMs, retryMs, graceMs } = this.options
    const { confirmed } = one
    one.result = result
    one.resultKind = result.kind
    one.checkedAt = now
    const hasRoom = confirmed === undefined ? this.confirmedCount < countMax : one.isContradicted
    const isSetback = result.kind === 'served' && result.delegation.pending && !confirmed?.delegation.pending
    if (confirmed !== undefined && isSetback && !one.isContradicted) {
      one.isContradicted = true
      this.#plan(one, now + this.#jittered(retryMs))
      return []
    }
    if (result.kind === 'served' && (hasRoom || confirmed?.claim === result.claim)) {
      const { claim, delegation } = result
      const changes = this.#setConfirmed(one, { claim, delegation, clearAt: now })
      const restMs = Math.min(refreshMaxMs, Math.max(refreshMinMs, 1000 * delegation.ttlS))
      const isAwaited = claim.isAdded && delegation.pending !== undefined
      one.waits = isAwaited ? one.waits + 1 : 0
      const waitMs = backoffDelayMs(retryMs, Math.floor(one.waits / waitsPerInterval), refreshMinMs)
      this.#plan(one, now + this.#jittered(isAwaited || this.#needsRepair(one) ? waitMs : restMs))
      return changes
    }
    const isContrary = result.kind !== 'unclear'
    const isKept =
      confirmed !== undefined &&
      (confirmed.claim.isAdded || (isContrary ? !one.isContradicted : now - confirmed.clearAt < graceMs))
    if (isKept) {
      one.isContradicted ||= isContrary
      this.#plan(one, now + this.#jittered(retryMs))
      return []
    }
    const changes = this.#setConfirmed(one, undefined)
    if (!isNotable(one)) one.result = undefined
    this.#plan(one, now + this.#jittered(backoffDelayMs(retryMs, one.failures++, refreshMaxMs)))
    return changes
  }

  /** Updates a domain whose claims differ from those in the list `before`. */
  #claimsChanged(domain: string, before: readonly C[], now: number): Change<C>[] {
    const { entries, notable } = this
    const claims = claimsTo(this.list, domain)
    const one = entries.get(domain)
    const { confirmed } = one ?? {}
    for (const claim of claims) if (claim.isAdded) this.added.add(claim)
    const own = claims.find(({ owner }) => owner === confirmed?.claim.owner)
    if (one !== undefined && confirmed !== undefined && own !== undefined) {
      if (evaluateClaims(claims, confirmed.delegation).kind === 'contested') this.#plan(one, now)
      return this.#setConfirmed(one, { ...confirmed, claim: own })
    }
    const changes = one === undefined ? [] : this.#setConfirmed(one, undefined)
    if (one !== undefined) notable.delete(one)
    if (claims.length === 0) {
      this.outdated.delete(domain)
      entries.delete(domain)
      return changes
    }
    entries.set(domain, undefined)
    // After a claim was released, the other claimants are looked up again: it may have contested them.
    const known = claimsTo(before, domain)
    const isFewer = claims.length < known.length
    for (const claim of claims) {
      if (isFewer || !known.includes(claim)) this.schedule.claim(domain, claim.owner)
    }
    return changes
  }

  #restore(saved: SavedDelegation, now: number): Change<C>[] {
    const { domain, owner, delegation, clearAt } = saved
    const result = evaluateClaims(claimsTo(this.list, domain), delegation)
    if (result.kind !== 'served' || result.claim.owner !== owner) return []
    const one = this.#entryOf(domain)
    if (one === undefined || one.confirmed !== undefined || this.confirmedCount >= this.options.countMax)
      return []
    const changes = this.#setConfirmed(one, {
      claim: result.claim,
      delegation,
      clearAt: Math.min(clearAt, now),
    })
    this.#plan(one, now + this.options.random.next() * this.options.retryMs)
    return changes
  }

  /** Sets or clears the confirmed state and returns the change. */
  #setConfirmed(one: Entry<C>, after: ConfirmedClaim<C> | undefined): Change<C>[] {
    const before = one.confirmed
    this.confirmedCount += (after === undefined ? 0 : 1) - (before === undefined ? 0 : 1)
    one.confirmed = after
    one.isContradicted = false
    if (after !== undefined) one.failures = 0
    if (isNotable(one)) this.notable.add(one)
    else this.notable.delete(one)
    const isSame = before?.claim === after?.claim && delegationText(before) === delegationText(after)
    return isSame ? [] : [{ domain: one.domain, before, after }]
  }
}

function newEntry<C extends Claim>(domain: string): Entry<C> {
  const unknown = { confirmed: undefined, result: undefined, resultKind: undefined }
  return {
    domain,
    ...unknown,
    checkedAt: Number.NEGATIVE_INFINITY,
    dueAt: 0,
    failures: 0,
    waits: 0,
    isContradicted: false,
  }
}

function isNotable({ confirmed, result }: ClaimStatus): boolean {
  return confirmed !== undefined || result?.kind === 'served' || result?.kind === 'contested'
}

/** The parts of a delegation that affect serving, in a form that can be compared. */
function delegationText(confirmed: ConfirmedClaim | undefined): string {
  if (confirmed === undefined) return ''
  const { hosts, ds, ttlS, pending } = confirmed.delegation
  return JSON.stringify([ttlS, hosts, ds?.map(toHex), pending])
}
