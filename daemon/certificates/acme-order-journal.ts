// Orders certificates, with a journal on disk: the next run continues the orders of an earlier one, or counts them.
//
//   started → placed (URL, request and key are stored) → issued → the certificate is stored
//
// An edge may crash between any two steps. Authorities limit orders per week and failed validations per hour, so an
// edge that restarts often must neither forget nor repeat its orders: a placed order is continued with the same key,
// and one that was only started counts as a failure. A certificate that is expired by the clock of this machine counts
// as an unfinished order, and is there once the clock is right.

import { Fault, isFault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import type { Session } from '../../edge/acme/acme-session.ts'
import type { EarlierOrder } from '../../edge/acme/certificate-manager.ts'
import {
  type Challenge,
  ChallengeFault,
  type ChallengeType,
  orderCertificate,
} from '../../edge/acme/order-certificate.ts'
import { createCsr } from '../../edge/acme/x509.ts'
import type { EncryptedFiles } from '../io/encrypted-files.ts'

export interface OrdersOptions {
  /** The keys are the URLs of the directories, in the order of preference. */
  readonly sessions: ReadonlyMap<string, Session>
  /** The journal has one file for each host. */
  readonly journal: EncryptedFiles
  readonly thumbprint: string
  readonly prepare: (challenge: Challenge) => Promise<() => void>
  /** The challenges for names without a wildcard are listed best first. */
  readonly types: readonly ChallengeType[]
  /** One order at one authority may take this long. */
  readonly totalMs: number
}

/** The chain and the key are in PEM. */
export interface IssuedCertificate {
  readonly chain: string
  readonly key: string
}

interface PlacedOrder {
  readonly authority: string
  readonly orderUrl: string
  /** It is DER in base64url. */
  readonly csr: string
  readonly key: string
  /** The order continues with these challenges. Earlier versions did not record them. */
  readonly types?: readonly ChallengeType[]
}

interface JournalEntry {
  readonly at: number
  readonly tries: number
  readonly placed?: PlacedOrder
}

/** Authorities keep orders for days. Older ones are not continued. */
const orderLifetimeMs = 24 * 3_600_000

export class AcmeOrders {
  readonly #options: OrdersOptions
  readonly #entries = new Map<string, JournalEntry>()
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
      const entry = value as JournalEntry
      if (entry.tries > 0 || entry.at > Date.now() - orderLifetimeMs) this.#entries.set(host, entry)
      else await journal.remove(host)
    }
    return [...this.#entries].map(([host, entry]) => ({
      host,
      at: entry.at,
      tries: entry.tries,
      isPlaced: this.#placedOf(entry) !== undefined,
    }))
  }

  /**
   * Continues the order of an earlier run, or calls `begin` and tries one authority after the other.
   * Faults: `certificate/refused`, `net/unreachable`, `config/unreadable`.
   */
  async obtain(host: string, replaces: string | undefined, begin: () => void): Promise<IssuedCertificate> {
    const earlier = this.#placedOf(this.#entries.get(host))
    if (earlier !== undefined)
      return this.#finish(host, replaces, earlier.authority, earlier.types ?? this.#types, earlier)
    begin()
    const tries = (this.#entries.get(host)?.tries ?? 0) + 1
    await this.#write(host, { at: Date.now(), tries })
    let failure: unknown
    for (const authority of this.#options.sessions.keys()) {
      try {
        return await this.#tryEachType(host, replaces, authority)
      } catch (error) {
        if (!isFault(error)) throw error
        failure = error
      }
    }
    throw failure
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
  ): Promise<IssuedCertificate> {
    if (host.startsWith('*.')) return this.#finish(host, replaces, authority, ['dns-01'])
    const failures: string[] = []
    for (let types = this.#types; types.length > 0; ) {
      try {
        return await this.#finish(host, replaces, authority, types)
      } catch (error) {
        if (!(error instanceof ChallengeFault)) {
          if (failures.length === 0 || !isFault(error, 'certificate/refused')) throw error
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
      const entry = this.#entries.get(host)
      if (isFault(error, 'certificate/refused') && entry?.placed)
        await this.#write(host, { at: entry.at, tries: entry.tries })
      throw error
    }
  }
}
