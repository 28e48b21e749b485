// Decides which certificate a server name gets: a stored one, a newly ordered one, or none. Renews stored ones.
//
// Clients choose the names in handshakes, so the first check is cheap: a name that is not served here causes no work.
// Other names are ordered once, however many handshakes wait, and each waits for a limited time. Orders are limited per
// hour, and queue for a few slots. After a failed order, a name waits longer each time, until the cause is gone. An
// attempt that started no order costs the authority nothing, and is repeated within seconds. One edge of the network
// orders a name and shares the certificate (`obtain`), because authorities count certificates by name.
//
// A wildcard that is served is used for all names below it. Only while it cannot be had do they get their own.

import { createKeyedSemaphore } from '../../base/concurrency/keyed-semaphore.ts'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { within } from '../../base/concurrency/within.ts'
import { assert, Fault, isFault } from '../../base/fault.ts'
import type { Certificate } from '../../base/io/tls-parameters.ts'
import type { Meter } from '../../base/meter.ts'
import type { Random } from '../../base/random.ts'
import { wildcardFor } from '../../base/text/wildcard-names.ts'
import type { Certificates } from '../tls/certificate-source.ts'
import { backoffMs, checkDelayMs, type RenewalProposal, renewAt, type Validity } from './renewal.ts'

export interface StoredCertificate extends Certificate, Validity {
  readonly host: string
  readonly certId: string | undefined
}

/** An order that an earlier run started. */
export interface EarlierOrder {
  readonly host: string
  /** Wall-clock time. */
  readonly at: number
  /** Consecutive orders without a certificate, including this one; 0 if it succeeded. */
  readonly tries: number
  /** Whether the authority has the order, so that it can be resumed. */
  readonly isPlaced: boolean
  /** Set only if the order failed. */
  readonly reason?: string | undefined
}

/** Waits for a slot, and counts the order. Fault certificate/refused if the hourly limit is reached. */
export type StartOrder = () => Promise<void>

export interface CertificateManagerOptions {
  /** Whether `host`, which may be a wildcard, is served here now. Must be cheap, because clients choose the name. */
  readonly isServed: (host: string) => boolean
  /**
   * Returns the certificate of the edge that ordered it, or orders one after `startOrder`. After a Fault it is called
   * again, later each time. Undefined: there is none newer than `old`.
   */
  readonly obtain: (
    host: string,
    old: StoredCertificate | undefined,
    startOrder: StartOrder,
  ) => Promise<StoredCertificate | undefined>
  /** Returns the hosts whose first certificate this edge gets without waiting for a handshake. */
  readonly hostsToOrderAhead?: () => readonly string[]
  /** Whether something has changed since the last failed order of `host`, so that the next one need not wait. */
  readonly isCauseGone: (host: string, old: StoredCertificate | undefined) => Promise<boolean>
  /** Whether an attempt ended without an order because DNS leads elsewhere. */
  readonly waitsForDns?: (error: Error) => boolean
  /** The renewal window that the authority proposes; undefined if it has none or does not answer. */
  readonly proposalFor: (certificate: StoredCertificate) => Promise<RenewalProposal | undefined>
  readonly challenge: NonNullable<Certificates['challenge']>
  readonly store: (certificate: StoredCertificate) => Promise<void>
  /** Never rejects. */
  readonly remove: (host: string) => Promise<void>
  readonly now: () => number
  /** The system clock, for the validity of certificates: ms since the epoch, may step. */
  readonly calendarNow: () => number
  readonly after: (ms: number, action: () => void) => () => void
  readonly random: Random
  readonly meter: Meter
  /** Called for each failed order, and when another attempt fails for a new reason. */
  readonly onFailed: (host: string, error: Error) => void
  readonly ordersPerHourMax: number
  /** Hosts of another team are ordered only while half of that limit is left. */
  readonly isOfPartner?: ((host: string) => boolean) | undefined
  /** How long a handshake waits for the first certificate of its name. */
  readonly handshakeWaitMs: number
}

export type Adoption = 'taken' | 'held' | 'refused'

interface ManagedHost {
  certificate: StoredCertificate | undefined
  renewAt: number
  /** Random position of the renewal within its window, in [0, 1). */
  renewalPosition: number
  /** When to fetch the renewal window again. */
  checkAt: number
  failures: number
  /** Number of the failures that were orders. */
  failedOrders: number
  failureReason: string
  retryAt: number
  /** When to start calling `isCauseGone`; infinite unless the last attempt was a failed order. */
  causeCheckAt: number
  /** End of the first order that failed in this run. */
  firstFailedAt?: number
  /** When a handshake may retry; undefined unless the host is waiting for DNS. */
  dnsCheckAt?: number | undefined
  /** When a client or another edge last asked for the missing certificate. */
  wantedAt: number
  running: Promise<void> | undefined
}

const runningMax = 8
/** Part of the hourly limit after which only hosts with visitors and without a certificate are ordered. */
const backgroundShare = 0.8
/** An order fails up to two validations, and Let's Encrypt allows five an hour for a name. Visitors need the rest. */
const aheadRetryMs = 1_800_000
const waitersMax = 256
const hostsMax = 100_000
const hourMs = 3_600_000
/** The first checks are quick, because another edge that has just learnt a new name may get its certificate. */
const causeCheckMs = { min: 500, max: 15_000 }
const dnsCheckMs = 1000
/** How long a failed first order is retried without a further handshake. */
const wantedMs = 24 * hourMs

export class CertificateManager implements Certificates {
  readonly #options: CertificateManagerOptions
  readonly #hosts = new Map<string, ManagedHost>()
  /** Times of the orders of the last hour. */
  readonly #orderedAt: number[] = []
  /** Hosts that the last check found due, the most urgent first. */
  #due: [string, ManagedHost][] = []
  #ahead: ReadonlySet<string> = new Set()
  /** Only orders take a slot. If requests to other edges did, two edges would block each other. */
  readonly #slots = createKeyedSemaphore({ takenMax: runningMax, waitingMax: waitersMax })
  #running = 0
  #waiting = 0
  #checking = 0

  constructor(options: CertificateManagerOptions) {
    this.#options = options
  }

  challenge(serverName: string): ReturnType<CertificateManagerOptions['challenge']> {
    // A challenge response costs a new key and a query to the network, so it is only for served names.
    return this.#options.isServed(serverName) ? this.#options.challenge(serverName) : undefined
  }

  /** Returns a certificate that covers the name. Each order is awaited for `handshakeWaitMs` at most. */
  find(serverName: string | undefined): Certificate | undefined | Promise<Certificate | undefined> {
    if (serverName === undefined) return this.#anyCertificate()
    const { isServed, handshakeWaitMs } = this.#options
    const wildcard = wildcardFor(serverName)
    if (!isServed(wildcard)) {
      // An edge that has left DNS keeps serving with its existing certificates.
      const kept = this.#held(wildcard)
      return kept !== undefined && !isServed(serverName) ? kept : this.findExact(serverName, handshakeWaitMs)
    }
    const own = this.#held(serverName)
    if (own !== undefined && this.#held(wildcard) === undefined) {
      this.#order(wildcard)
      return own
    }
    const hasFailed = (): boolean => (this.#hosts.get(wildcard)?.failures ?? 0) > 0
    // The next attempt for a wildcard that failed runs in the background.
    return andThen(this.findExact(wildcard, hasFailed() ? 0 : handshakeWaitMs), found =>
      found === undefined && hasFailed() ? this.findExact(serverName, handshakeWaitMs) : found,
    )
  }

  /** Whether a handshake would get a certificate at once. Orders nothing. */
  holds(host: string): boolean {
    const wildcard = wildcardFor(host)
    const { isServed } = this.#options
    const takesWildcard = isServed(wildcard) || !isServed(host)
    return this.#held(host) !== undefined || (takesWildcard && this.#held(wildcard) !== undefined)
  }

  /** Returns the certificate that was ordered for `host`. Waits at most `waitMs` for the first one. */
  findExact(host: string, waitMs: number): Certificate | undefined | Promise<Certificate | undefined> {
    const held = this.#held(host)
    if (held !== undefined) return held
    if (!this.#options.isServed(host)) {
      this.#options.meter.count('certificates.unknown')
      return undefined
    }
    const managed = this.#order(host)
    if (managed?.running === undefined || this.#waiting >= waitersMax || waitMs === 0) return undefined
    return this.#wait(managed, waitMs)
  }

  /** Takes the certificate of another edge if `host` has none, and never orders. */
  async adopt(host: string, fetch: () => Promise<StoredCertificate>): Promise<Adoption> {
    if (this.#held(host) !== undefined) return 'held'
    if (!this.#options.isServed(host) || this.#hosts.get(host)?.running !== undefined) return 'refused'
    const certificate = await fetch()
    if (this.#held(host) !== undefined) return 'held'
    const managed = this.#hostFor(host)
    if (managed === undefined || managed.running !== undefined) return 'refused'
    this.#use(managed, certificate)
    await this.#options.store(certificate).catch(error => this.#options.onFailed(host, error))
    return 'taken'
  }

  /**
   * Restores certificates and orders of earlier runs, so that an edge that restarts often orders no more than others.
   */
  restore(certificates: readonly StoredCertificate[], attempts: readonly EarlierOrder[] = []): void {
    const { now, calendarNow: date, random } = this.#options
    for (const certificate of certificates) {
      const managed = this.#hostFor(certificate.host)
      if (managed !== undefined) this.#use(managed, certificate)
    }
    for (const { host, at, tries, isPlaced, reason } of attempts) {
      // A system clock that was set back must not delay the next order for ever.
      const beganAt = now() - Math.max(0, date() - at)
      if (beganAt > now() - hourMs) this.#orderedAt.push(beganAt)
      const managed = tries === 0 ? undefined : this.#hostFor(host)
      if (managed === undefined) continue
      managed.failures = managed.failedOrders = tries
      managed.wantedAt = beganAt
      managed.failureReason = reason ?? 'the edge stopped before an order was finished'
      if (isPlaced) continue
      managed.retryAt = beganAt + backoffMs(tries, true, random)
      managed.causeCheckAt = now()
    }
    this.#orderedAt.sort((a, b) => a - b)
  }

  /** Gets the certificates that are due, and removes expired ones whose host is no longer served or has a wildcard. */
  reconcile(): void {
    const { now, hostsToOrderAhead } = this.#options
    const ahead = new Set(hostsToOrderAhead?.())
    for (const host of ahead.difference(this.#ahead)) {
      const managed = this.#hostFor(host)
      // Earlier attempts have probably waited for the delegation.
      if (managed?.failedOrders === 0) managed.retryAt = 0
    }
    this.#ahead = ahead
    const due: [string, ManagedHost][] = []
    for (const [host, managed] of this.#hosts) {
      if (managed.running !== undefined) continue
      const { certificate } = managed
      const isHeld = certificate !== undefined && this.#isCurrent(certificate)
      if (this.#needsOwn(host)) {
        if (this.#isDue(host, managed)) due.push([host, managed])
        else if (certificate && managed.checkAt <= now()) void this.#checkWindow(managed, certificate)
      } else if (!isHeld) {
        this.#hosts.delete(host)
        if (certificate !== undefined) void this.#options.remove(host)
      }
    }
    // Names that keep failing must not take all slots.
    this.#due = due.sort(([, a], [, b]) => nextAttemptAt(a) - nextAttemptAt(b))
    this.#startDue()
  }

  #isDue(host: string, managed: ManagedHost): boolean {
    const { calendarNow: date, now, ordersPerHourMax } = this.#options
    const { certificate, renewAt, wantedAt, failedOrders, retryAt, running } = managed
    if (running !== undefined || nextAttemptAt(managed) > now()) return false
    if (certificate === undefined && wantedAt > now() - wantedMs) return true
    // A renewal lets visitors go first for only half of its time, because their orders may never end.
    if (certificate !== undefined && (renewAt + certificate.notAfter) / 2 <= date()) return true
    if (this.#ordersOfLastHour() >= backgroundShare * ordersPerHourMax) return false
    if (certificate !== undefined) return renewAt <= date()
    return this.#ahead.has(host) && (failedOrders === 0 || retryAt + aheadRetryMs <= now())
  }

  /** Uses only free slots, so that no handshake queues behind these attempts. */
  #startDue(): void {
    while (this.#running < runningMax && this.#due.length > 0) {
      const [host, managed] = this.#due.shift()!
      if (this.#hosts.get(host) === managed && this.#needsOwn(host) && this.#isDue(host, managed))
        this.#start(host, managed)
    }
  }

  /** Renews this certificate now if it is in use, unless a failed order has to wait. It is served meanwhile. */
  async replace({ host, chain }: Pick<StoredCertificate, 'host' | 'chain'>): Promise<void> {
    const managed = this.#hosts.get(host)
    if (managed?.certificate?.chain !== chain || !this.#needsOwn(host)) return
    managed.renewAt = 0
    if (managed.failedOrders === 0) managed.retryAt = 0
    if (managed.running === undefined && this.#canOrder(managed)) this.#start(host, managed)
    await managed.running
  }

  /** Removes this certificate if it is still stored. */
  async discard({ host, chain }: Pick<StoredCertificate, 'host' | 'chain'>): Promise<void> {
    await this.#hosts.get(host)?.running
    if (this.#hosts.get(host)?.certificate?.chain !== chain) return
    this.#hosts.delete(host)
    await this.#options.remove(host)
  }

  all(): StoredCertificate[] {
    return [...this.#hosts.values()].flatMap(({ certificate }) => certificate ?? [])
  }

  /** `busy`: running orders and requests to the authority. */
  counts(): { certificates: number; waiting: number; failing: number; busy: number } {
    const all = [...this.#hosts.values()]
    const certificates = all.filter(({ certificate }) => certificate !== undefined).length
    return {
      certificates,
      waiting: this.#waiting,
      failing: all.filter(({ failures }) => failures > 0).length,
      busy: this.#running + this.#checking,
    }
  }

  /** Names whose last attempt failed, with the reason; at most `countMax`. */
  problems(countMax: number): readonly { readonly host: string; readonly what: string }[] {
    const failing = [...this.#hosts].filter(([, { failures }]) => failures > 0)
    return failing.slice(0, countMax).map(([host, { failureReason }]) => ({ host, what: failureReason }))
  }

  isOrdering(host: string): boolean {
    return this.#hosts.get(host)?.running !== undefined
  }

  /** Returns why the last attempt for `host` failed, if it did. */
  failureOf(host: string): string | undefined {
    const managed = this.#hosts.get(host)
    return managed?.failures ? managed.failureReason : undefined
  }

  /** Whether the last attempt for `host` failed because DNS leads elsewhere. */
  awaitsDns(host: string): boolean {
    return this.#hosts.get(host)?.dnsCheckAt !== undefined
  }

  /** Returns the certificates that visitors depend on: their hosts are served, and no wildcard replaces them. */
  inUse(): StoredCertificate[] {
    return [...this.#hosts].flatMap(([host, { certificate }]) =>
      certificate !== undefined && this.#needsOwn(host) ? certificate : [],
    )
  }

  /**
   * Returns the hosts that have never had a certificate, despite several orders. Names replace a missing wildcard. A
   * host that nobody asks for is no longer ordered, so it would stay in the list after the cause is gone.
   */
  lacking(): string[] {
    const wantedSince = this.#options.now() - wantedMs
    return [...this.#hosts].flatMap(([host, { certificate, failedOrders, wantedAt }]) => {
      const isLacking = certificate === undefined && failedOrders > 1 && wantedAt > wantedSince
      return isLacking && !host.startsWith('*.') && this.#needsOwn(host) ? host : []
    })
  }

  #needsOwn(host: string): boolean {
    const { isServed } = this.#options
    const wildcard = wildcardFor(host)
    return isServed(host) && !(wildcard !== host && isServed(wildcard) && this.#held(wildcard) !== undefined)
  }

  #held(host: string): StoredCertificate | undefined {
    const certificate = this.#hosts.get(host)?.certificate
    return certificate !== undefined && this.#isCurrent(certificate) ? certificate : undefined
  }

  /** Starts an order unless one is running or has to wait. */
  #order(host: string): ManagedHost | undefined {
    const managed = this.#hostFor(host)
    if (managed === undefined) return undefined
    managed.wantedAt = this.#options.now()
    if (managed.running !== undefined) return managed
    // The client may be the first one after a change of the name servers. Such attempts leave room for renewals.
    if (managed.dnsCheckAt !== undefined && this.#running < runningMax / 2) managed.retryAt = 0
    if (this.#canOrder(managed)) this.#start(host, managed)
    return managed
  }

  #hostFor(host: string): ManagedHost | undefined {
    const known = this.#hosts.get(host)
    if (known !== undefined || this.#hosts.size >= hostsMax) return known
    const managed: ManagedHost = {
      certificate: undefined,
      renewAt: 0,
      renewalPosition: 0,
      checkAt: 0,
      failures: 0,
      failedOrders: 0,
      failureReason: '',
      retryAt: 0,
      causeCheckAt: Number.POSITIVE_INFINITY,
      wantedAt: Number.NEGATIVE_INFINITY,
      running: undefined,
    }
    this.#hosts.set(host, managed)
    return managed
  }

  /** Health checks connect to an address without a server name, and do not check the names of the certificate. */
  #anyCertificate(): Certificate | undefined {
    for (const { certificate } of this.#hosts.values())
      if (certificate !== undefined && this.#isCurrent(certificate)) return certificate
    return undefined
  }

  #isCurrent({ notAfter }: StoredCertificate): boolean {
    return this.#options.calendarNow() < notAfter
  }

  #canOrder(managed: ManagedHost): boolean {
    return nextAttemptAt(managed) <= this.#options.now() && this.#running < waitersMax
  }

  #start(host: string, managed: ManagedHost): void {
    this.#running++
    managed.running = this.#obtain(host, managed).finally(() => {
      this.#running--
      managed.running = undefined
      // After a failure, the rest waits for the next check, so that an outage costs few orders.
      if (managed.failures === 0) this.#startDue()
    })
  }

  #ordersOfLastHour(): number {
    while ((this.#orderedAt[0] ?? Infinity) <= this.#options.now() - hourMs) this.#orderedAt.shift()
    return this.#orderedAt.length
  }

  /** Counts a new order. Returns a Fault instead if the hourly limit is reached. */
  #countOrder(host: string): Fault | undefined {
    const { now, meter, ordersPerHourMax, isOfPartner } = this.#options
    const ordersMax = isOfPartner?.(host) ? Math.ceil(ordersPerHourMax / 2) : ordersPerHourMax
    if (this.#ordersOfLastHour() >= ordersMax) {
      meter.count('certificates.limited')
      return new Fault(
        'certificate/refused',
        `the limit of ${ordersMax} certificate orders an hour is reached`,
      )
    }
    this.#orderedAt.push(now())
    meter.count('certificates.ordered')
    return undefined
  }

  /** Never rejects. */
  async #obtain(host: string, managed: ManagedHost): Promise<void> {
    const { obtain, isCauseGone, waitsForDns, store, now, after, random, meter, onFailed } = this.#options
    const restMs = (managed.dnsCheckAt ?? 0) - now()
    if (managed.dnsCheckAt !== undefined && restMs > 0)
      await new Promise<void>(resolve => after(restMs, resolve))
    managed.dnsCheckAt = undefined
    let hasBegun = false
    let limitFault: Fault | undefined
    let releaseSlot: (() => void) | undefined
    const begin = async (): Promise<void> => {
      releaseSlot = await this.#slots.take('', new AbortController().signal)
      hasBegun = true
      limitFault = this.#countOrder(host)
      if (limitFault !== undefined) throw limitFault
    }
    try {
      if (managed.retryAt > now()) {
        managed.causeCheckAt = nextCauseCheckAt(managed, now())
        if (!(await isCauseGone(host, managed.certificate))) return
        managed.retryAt = managed.failedOrders = 0
      }
      managed.causeCheckAt = Number.POSITIVE_INFINITY
      const certificate = await obtain(host, managed.certificate, begin)
      if (certificate === undefined) {
        managed.retryAt = now() + noNewerRetryMs(managed.certificate)
        return
      }
      this.#use(managed, certificate)
      await store(certificate)
      meter.count('certificates.obtained')
    } catch (error) {
      assert(error instanceof Error, 'only errors are thrown')
      // `obtain` may catch that Fault and order beyond the limit.
      if (error === limitFault) hasBegun = false
      const isRepeated = !hasBegun && this.failureOf(host) === error.message
      managed.failures++
      managed.failureReason = error.message
      managed.retryAt =
        now() + backoffMs(hasBegun ? ++managed.failedOrders : managed.failures, hasBegun, random)
      if (hasBegun) managed.firstFailedAt ??= now()
      if (hasBegun) managed.causeCheckAt = nextCauseCheckAt(managed, now())
      else if (waitsForDns?.(error)) managed.dnsCheckAt = now() + dnsCheckMs
      meter.count(isFault(error) ? 'certificates.failed' : 'certificates.bug')
      if (!isRepeated) onFailed(host, error)
    } finally {
      releaseSlot?.()
    }
  }

  #use(managed: ManagedHost, certificate: StoredCertificate): void {
    managed.renewalPosition = this.#options.random.next()
    managed.certificate = certificate
    managed.failures = managed.failedOrders = managed.retryAt = 0
    managed.renewAt = renewAt(certificate, undefined, managed.renewalPosition)
    void this.#checkWindow(managed, certificate)
  }

  /** Requests the renewal window, which the authority moves before it revokes. The last answer stays valid. */
  async #checkWindow(managed: ManagedHost, certificate: StoredCertificate): Promise<void> {
    const { now, proposalFor, meter } = this.#options
    managed.checkAt = now() + checkDelayMs(undefined)
    this.#checking++
    const proposal = await proposalFor(certificate).catch(() => meter.count('certificates.bug'))
    this.#checking--
    if (!proposal || managed.certificate !== certificate) return
    managed.checkAt = now() + checkDelayMs(proposal.checkAgainMs)
    managed.renewAt = renewAt(certificate, proposal.window, managed.renewalPosition)
  }

  /** Waits for the running order, at most `waitMs`. */
  async #wait(managed: ManagedHost, waitMs: number): Promise<Certificate | undefined> {
    this.#waiting++
    await within(this.#options, waitMs, Promise.resolve(managed.running))
    this.#waiting--
    return managed.certificate
  }
}

function nextAttemptAt({ retryAt, causeCheckAt }: ManagedHost): number {
  return Math.min(retryAt, causeCheckAt)
}

function nextCauseCheckAt({ firstFailedAt = -Infinity }: ManagedHost, now: number): number {
  return now + Math.min(causeCheckMs.max, Math.max(causeCheckMs.min, (now - firstFailedAt) / 2))
}

/** Delay before the other edges are queried again for a newer certificate: a hundredth of its validity. */
function noNewerRetryMs(certificate: StoredCertificate | undefined): number {
  return certificate === undefined
    ? 0
    : Math.min((certificate.notAfter - certificate.notBefore) / 100, 6 * hourMs)
}
