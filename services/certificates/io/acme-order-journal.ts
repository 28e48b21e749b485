// Orders certificates, with a journal on disk: the next run continues the orders of an earlier one, or counts them.
//
//   started → placed (URL, request and key are stored) → issued → the certificate is stored
//
// An edge may crash between any two steps. Authorities limit orders per week and failed validations per hour, so an
// edge that restarts often must neither forget nor repeat its orders: a placed order is continued with the same key,
// and one that was only started counts as a failure. A certificate that is expired by the clock of this machine counts
// as an unfinished order, and is there once the clock is right.
//
// The journal also has the pauses that authorities asked for, and the circumstances of the last failure. When these
// improve, the wait for the next order ends.

import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { within } from '../../../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { PauseFault, pauseMsMax, type Session } from '../../../edge/acme/acme-session.ts'
import type { EarlierOrder, StartOrder } from '../../../edge/acme/certificate-manager.ts'
import {
  type Challenge,
  ChallengeFault,
  type ChallengeType,
  isRejection,
  orderCertificate,
} from '../../../edge/acme/order-certificate.ts'
import { createCsr } from '../../../edge/acme/x509.ts'
import type { EncryptedFiles } from '../../io/encrypted-files.ts'
import { type Pause, pauseFault, pauseIn } from '../authority-pause.ts'
import { type HostInDns, hasImproved, type PublicDns } from './public-dns.ts'

export interface OrdersOptions {
  /** Sessions by directory URL, in order of preference. */
  readonly sessions: ReadonlyMap<string, Session>
  /** One file per host. */
  readonly journal: EncryptedFiles
  readonly thumbprint: string
  readonly prepare: (challenge: Challenge) => Promise<() => void>
  /** Challenge types for non-wildcard names, in order of preference. */
  readonly types: readonly ChallengeType[]
  /** Timeout of one order at one authority. */
  readonly totalMs: number
  /** Set only if the server knows its public addresses. */
  readonly dns?: Pick<PublicDns, 'inspect' | 'obstacleTo'> | undefined
}

/** The chain and the key are in PEM. */
export interface IssuedCertificate {
  readonly chain: string
  readonly key: string
}

interface PlacedOrder {
  readonly authority: string
  readonly orderUrl: string
  /** DER in base64url. */
  readonly csr: string
  readonly key: string
  /** Challenge types with which the order resumes. */
  readonly types?: readonly ChallengeType[]
}

interface JournalEntry {
  readonly at: number
  readonly tries: number
  readonly placed?: PlacedOrder
  readonly pauses?: readonly Pause[]
  readonly failure?: Failure
}

interface Failure {
  readonly reason: string
  /** Authorities that were reachable, and had neither refused the account nor asked for a pause. */
  readonly available: readonly string[]
  readonly dns: HostInDns | undefined
}

/** Authorities keep orders for days. Older ones are not continued. */
const orderLifetimeMs = 24 * 3_600_000
/** Minimum pause, so that an authority that always asks for one second cannot exhaust the hourly limit. */
const pauseMsMin = 60_000
/** Short, because a visitor of another edge may be waiting. */
const probeMs = 3000

export class AcmeOrders {
  readonly #options: OrdersOptions
  readonly #entries = new Map<string, JournalEntry>()
  readonly #probes = createSingleFlight<string[]>()
  /** A type that failed comes last, because the cause is usually a port that other hosts use too. */
  #types: readonly ChallengeType[]

  constructor(options: OrdersOptions) {
    this.#options = options
    this.#types = options.types
  }

  /** Returns the orders of earlier runs. Fault `config/unreadable`. */
  async open(): Promise<readonly EarlierOrder[]> {
    const { journal } = this.#options
    for (const [host, value] of await journal.read()) {
      const stored = value as JournalEntry
      // The clock may have been set back.
      const entry = { ...stored, pauses: (stored.pauses ?? []).map(bounded) }
      const isPaused = entry.pauses.some(({ endsAt }) => endsAt > Date.now())
      if (entry.tries > 0 || isPaused || entry.at > Date.now() - orderLifetimeMs)
        this.#entries.set(host, entry)
      else await journal.remove(host)
    }
    return [...this.#entries].map(([host, entry]) => ({
      host,
      at: entry.at,
      tries: entry.tries,
      isPlaced: this.#placedOf(entry) !== undefined,
      reason: entry.failure?.reason,
    }))
  }

  /**
   * Continues the order of an earlier run, or calls `begin` and tries one authority after the other. A renewal does not
   * depend on `obstacleTo`, because the earlier certificate shows that the authority reaches the host in some way.
   * Faults: `certificate/refused`, `net/unreachable`, `config/unreadable`.
   */
  async obtain(host: string, replaces: string | undefined, begin: StartOrder): Promise<IssuedCertificate> {
    const { dns } = this.#options
    const authorities = this.#unpaused(host)
    if (authorities.length === 0) throw pauseFault(this.#pausesOf(host)[0]!)
    const earlier = this.#placedOf(this.#entries.get(host))
    const inspecting = dns?.inspect(host)
    if (earlier === undefined) {
      const namesOf = (authority: string) => this.#caaNamesOf(authority)
      const obstacle =
        replaces === undefined && (await dns?.obstacleTo(host, inspecting!, authorities, namesOf))
      if (obstacle) throw obstacle
      await begin()
      const { tries = 0, pauses = [] } = this.#entries.get(host) ?? {}
      await this.#write(host, { at: Date.now(), tries: tries + 1, pauses })
    }
    let failure!: Fault
    for (const authority of earlier ? [earlier.authority] : authorities) {
      try {
        return await (earlier
          ? this.#finish(host, replaces, authority, earlier.types ?? this.#types, earlier)
          : this.#tryEachType(host, replaces, authority, inspecting))
      } catch (error) {
        if (!isFault(error)) throw error
        failure = error
        if (!(error instanceof PauseFault)) continue
        const endsAt = Math.max(error.endsAt, Date.now() + pauseMsMin)
        const pause = { authority, endsAt, reason: error.message }
        await this.#addPause(host, pause)
        failure = pauseFault(pause)
      }
    }
    const [available, seen] = await Promise.all([this.#answering(this.#unpaused(host)), inspecting])
    const noted = { reason: failure.message, available, dns: seen }
    await this.#write(host, { ...this.#entries.get(host)!, failure: noted })
    throw failure
  }

  /** Whether another authority is available than at the last failure, or DNS says something better about the host. */
  async isCauseGone(host: string): Promise<boolean> {
    const failure = this.#entries.get(host)?.failure
    const authorities = this.#unpaused(host)
    if (failure === undefined || authorities.length === 0) return false
    const [returned, seen] = await Promise.all([
      this.#answering(authorities.filter(authority => !failure.available.includes(authority))),
      this.#options.dns?.inspect(host),
    ])
    return returned.length > 0 || hasImproved(failure.dns, seen)
  }

  /**
   * Returns why this edge cannot order, although others may: all authorities refuse its account, or none answered the
   * last order and none does now.
   */
  async outageOf(host: string): Promise<string | undefined> {
    const refusals = [...this.#options.sessions.values()].map(session => session.accountRefusal())
    if (refusals.every(Boolean)) return refusals.join('; ')
    const failure = this.#entries.get(host)?.failure
    if (failure?.available.length !== 0 || this.#pausesOf(host).length > 0) return undefined
    const authorities = this.#unpaused(host)
    // Any edge can cause a probe, which may outlast this wait.
    const probe = this.#probes.join(authorities.join(), () => this.#answering(authorities))
    const answering = await within(realClock, probeMs, probe)
    return answering?.length ? undefined : failure.reason
  }

  /** Keeps a pause that another edge names as its reason, for the case that this edge has to order in its place. */
  async adoptPause(host: string, refusal: Fault): Promise<void> {
    const pause = pauseIn(refusal)
    if (pause !== undefined && pause.endsAt > Date.now() && this.#unpaused(host).includes(pause.authority))
      await this.#addPause(host, bounded(pause))
  }

  /** Returns the shortest pause, if no authority accepts an order for `host`. */
  pauseOf(host: string): Pause | undefined {
    return this.#unpaused(host).length === 0 ? this.#pausesOf(host)[0] : undefined
  }

  caaNames(): Promise<string[][]> {
    return Promise.all([...this.#options.sessions.keys()].map(authority => this.#caaNamesOf(authority)))
  }

  /** Marks an order as finished. It still counts for the hourly limit. */
  async stored(host: string): Promise<void> {
    const entry = this.#entries.get(host)
    if (entry !== undefined && entry.tries > 0) await this.#write(host, { at: entry.at, tries: 0 })
  }

  async remove(host: string): Promise<void> {
    this.#entries.delete(host)
    await this.#options.journal.remove(host)
  }

  /** Returns the running pauses of the present authorities, the shortest first. */
  #pausesOf(host: string): Pause[] {
    const { sessions } = this.#options
    const forAll = [...sessions].map(([authority, session]) => ({
      authority,
      endsAt: session.pauseEndsAt(),
      reason: 'it answered with 503',
    }))
    return [...(this.#entries.get(host)?.pauses ?? []), ...forAll]
      .filter(({ authority, endsAt }) => sessions.has(authority) && endsAt > Date.now())
      .sort((a, b) => a.endsAt - b.endsAt)
  }

  #unpaused(host: string): string[] {
    const paused = this.#pausesOf(host).map(({ authority }) => authority)
    return [...this.#options.sessions.keys()].filter(authority => !paused.includes(authority))
  }

  async #addPause(host: string, pause: Pause): Promise<void> {
    // An adopted pause does not count towards the hourly order limit.
    const entry = this.#entries.get(host) ?? { at: 0, tries: 0 }
    const others = (entry.pauses ?? []).filter(({ authority }) => authority !== pause.authority)
    await this.#write(host, { ...entry, pauses: [...others, pause] })
  }

  async #answering(authorities: readonly string[]): Promise<string[]> {
    const { sessions } = this.#options
    const answers = await Promise.all(authorities.map(url => sessions.get(url)!.get(url).catch(withoutFault)))
    return authorities.filter((url, index) => answers[index] && !sessions.get(url)!.accountRefusal())
  }

  /** Returns the names by which CAA records refer to an authority (RFC 8555 §7.1.1), or none if they are unknown. */
  async #caaNamesOf(authority: string): Promise<string[]> {
    const directory = await this.#options.sessions.get(authority)!.get(authority).catch(withoutFault)
    const names = (directory?.json['meta'] as { caaIdentities?: unknown } | null | undefined)?.caaIdentities
    return Array.isArray(names)
      ? names.flatMap(name => (typeof name === 'string' ? printableText(name).toLowerCase() : []))
      : []
  }

  #placedOf(entry: JournalEntry | undefined): PlacedOrder | undefined {
    const placed = entry?.placed
    const isKnown = placed !== undefined && this.#options.sessions.has(placed.authority)
    return isKnown && entry!.at > Date.now() - orderLifetimeMs ? placed : undefined
  }

  async #write(host: string, entry: JournalEntry): Promise<void> {
    this.#entries.set(host, entry)
    await this.#options.journal.write(host, entry)
  }

  async #tryEachType(
    host: string,
    replaces: string | undefined,
    authority: string,
    inspecting: Promise<HostInDns> | undefined,
  ): Promise<IssuedCertificate> {
    const seen = host.startsWith('*.') ? undefined : await inspecting
    if (host.startsWith('*.') || seen?.hasAlias || seen?.isExpected)
      return this.#finish(host, replaces, authority, ['dns-01'])
    const failures: string[] = []
    for (let types = this.#types; types.length > 0;) {
      try {
        return await this.#finish(host, replaces, authority, types)
      } catch (error) {
        if (!(error instanceof ChallengeFault)) {
          if (failures.length === 0 || !isRejection(error)) throw error
          failures.push(error.message)
          break
        }
        const isOther = (type: ChallengeType): boolean => type !== error.type
        types = types.filter(isOther)
        this.#types = this.#types.filter(isOther).concat(error.type)
        failures.push(error.message)
      }
    }
    throw new Fault('certificate/refused', failures.join('; '))
  }

  async #finish(
    host: string,
    replaces: string | undefined,
    authority: string,
    types: readonly ChallengeType[],
    placed?: PlacedOrder,
  ): Promise<IssuedCertificate> {
    const { sessions, thumbprint, prepare, totalMs } = this.#options
    const { csr, key } =
      placed === undefined
        ? await createCsr([host])
        : { ...placed, csr: Buffer.from(placed.csr, 'base64url') }
    try {
      const chain = await orderCertificate(sessions.get(authority)!, {
        names: [host],
        csr,
        prepare,
        thumbprint,
        types,
        ...(replaces !== undefined && { replaces }),
        ...(placed && { placedUrl: placed.orderUrl }),
        onPlaced: orderUrl => {
          const kept = { authority, orderUrl, csr: Buffer.from(csr).toString('base64url'), key, types }
          return this.#write(host, { ...this.#entries.get(host)!, placed: kept })
        },
        now: realClock.now,
        pause: delay,
        totalMs,
      })
      return { chain, key }
    } catch (error) {
      // A rejected order is over. After a network error it may continue.
      const { placed: ended, ...entry } = this.#entries.get(host)!
      if (isFault(error, 'certificate/refused') && ended) await this.#write(host, entry)
      throw error
    }
  }
}

function bounded(pause: Pause): Pause {
  return { ...pause, endsAt: Math.min(pause.endsAt, Date.now() + pauseMsMax) }
}
