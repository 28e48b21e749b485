// Signs the registrations of this machine and sends them to the edges.

import { isFault, withoutFault } from '../../../base/fault.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import type { SessionOptions } from '../../../client/publish/publication-session.ts'
import type { Identity } from '../../../overlay/io/identity.ts'
import {
  decodeRegistration,
  domainPrefix,
  encodeRegistration,
  parseRegistrationKey,
  type Registration,
  registrationKey,
} from '../../../overlay/records/dns-sd-registration.ts'
import { type SignedRecord, signRecord } from '../../../overlay/records/record.ts'
import type { ServicesResponse } from '../api.ts'
import { siteOf } from '../service/instance.ts'
import { hasHeartbeat, heartbeatMs } from '../service/instance-targets.ts'
import { parseRecordText, recordText } from '../service/record-text.ts'
import { placeholder, readerType, removalName, removalType } from '../service/removals.ts'
import { nearestEdge, sendRecord } from './edge-requests.ts'
import { hasServiceKey } from './machine-key.ts'
import { openServiceKey, type ServiceKey } from './owner-permission.ts'

export type Offer = Omit<Registration, 'admission'>

export interface ServiceKind {
  /** Domain without the suffix, such as `lab.mysite`. */
  readonly domain: string
  /** Service type, such as `_http._tcp`. */
  readonly type: string
}

const askedMax = 3
/** A removal must outlast clock skew. */
const removalMsMin = 60_000

export function recordsIn(answer: ServicesResponse | undefined): SignedRecord[] {
  return (answer?.records ?? []).map(parseRecordText)
}

/** Returns the proof with which this machine sees private services too, if the owner has admitted its key. */
export async function readerQuery(suffix: string, domain: string): Promise<{ reader?: string }> {
  const site = siteOf(domain)
  const sequence = Date.now()
  if (!hasServiceKey()) return {}
  const { identity, kept } = await openServiceKey(suffix)
  const admission = await kept(site, sequence)
  if (admission === undefined) return {}
  const registration = { ...placeholder('reader'), admission }
  const kind = { domain: site, type: readerType }
  return { reader: recordText(signRegistration(identity, kind, registration, sequence, sequence)) }
}

function signRegistration(
  { id: publisher, sign }: Identity,
  { domain, type }: ServiceKind,
  registration: Registration,
  sequence: number,
  expiresAt: number,
): SignedRecord {
  const value = encodeRegistration(registration)
  const key = registrationKey(domain, type, registration)
  return signRecord({ key, value, sequence, expiresAt, publisher }, sign)
}

export class Registrar {
  readonly #key: ServiceKey
  readonly #suffix: string
  readonly #edges: readonly NetworkEdge[]
  readonly #session: SessionOptions

  /** Expects `edges` sorted nearest first. */
  constructor(key: ServiceKey, suffix: string, edges: readonly NetworkEdge[], session: SessionOptions) {
    this.#key = key
    this.#suffix = suffix
    this.#edges = edges
    this.#session = session
  }

  isOwn({ publisher }: SignedRecord): boolean {
    return publisher === this.#key.identity.id
  }

  /** Registers, renews or changes a service. Faults: service/refused, net/*, those of the wallet. */
  async register(
    kind: ServiceKind,
    offer: Offer,
    leaseMs: number,
    sequence = Date.now(),
  ): Promise<SignedRecord> {
    const site = siteOf(kind.domain)
    const expiresAt = sequence + leaseMs
    const signed = (admission: Registration['admission']): SignedRecord =>
      signRegistration(this.#key.identity, kind, { ...offer, admission }, sequence, expiresAt)
    signed({ untilAt: expiresAt, signature: `0x${'0'.repeat(130)}` }) // finds errors before the wallet is opened
    const kept = await this.#key.kept(site, expiresAt)
    if (kept !== undefined) {
      try {
        const record = signed(kept)
        await sendRecord(this.#edges, record)
        return record
      } catch (error) {
        // The name has another owner than when the permission was given, or has expired.
        if (!isFault(error, 'service/refused') && !isFault(error, 'name/invalid')) throw error
      }
    }
    const record = signed(await this.#key.admit(site, this.#session))
    await sendRecord(this.#edges, record, true)
    return record
  }

  /**
   * Signs a registration of this machine again. A withdrawal after `readAt` still wins. A heartbeat gets a full lease,
   * because this record may override its renewal.
   */
  async rewrite(record: SignedRecord, readAt: number, changes: Partial<Offer> = {}): Promise<void> {
    const { key, value, sequence: before, expiresAt } = record
    const { admission: _, ...offer } = decodeRegistration(value, key)
    const sequence = Math.max(readAt, before + 1)
    const leaseMs = expiresAt - (hasHeartbeat(record) ? before : sequence)
    await this.register(parseRegistrationKey(key)!, { ...offer, ...changes }, leaseMs, sequence)
  }

  /** Has the owner admit this machine's key, unless that has been done. Faults of the wallet. */
  async admit(domain: string): Promise<void> {
    const site = siteOf(domain)
    if ((await this.#key.kept(site, Date.now())) === undefined) await this.#key.admit(site, this.#session)
  }

  /** Withdraws a registration of this machine. */
  async withdraw(record: SignedRecord): Promise<void> {
    const { key, sequence: before } = record
    const { id: publisher, sign } = this.#key.identity
    const sequence = Math.max(Date.now(), before + 1)
    // The withdrawal must outlast a heartbeat that another command has rewritten.
    const expiresAt = hasHeartbeat(record) ? sequence + heartbeatMs : record.expiresAt
    const withdrawal = { key, value: new Uint8Array(0), sequence, expiresAt, publisher }
    await sendRecord(this.#edges, signRecord(withdrawal, sign))
  }

  /** Takes a registration of another machine out of the catalogue. */
  async remove({ key, sequence, expiresAt }: SignedRecord): Promise<void> {
    const place = parseRegistrationKey(key)!
    const at = Math.max(Date.now(), sequence)
    const kind = { domain: siteOf(place.domain), type: removalType }
    await this.register(kind, placeholder(removalName(place)), Math.max(expiresAt - at, removalMsMin), at)
  }

  /** Returns the state of this machine's registration with that key, or undefined if there is none. */
  async stateOf(key: string): Promise<Offer['state'] | 'unanswered' | undefined> {
    const records = await this.#ownRecords(parseRegistrationKey(key)!.domain)
    if (records === undefined) return 'unanswered'
    const own = records.find(one => one.key === key)
    return own && decodeRegistration(own.value, key).state
  }

  /** Whether this machine has a service in maintenance at any address; undefined if none is registered. */
  async isInMaintenance({ domain, type }: ServiceKind, name: string): Promise<boolean | undefined> {
    const named = ((await this.#ownRecords(domain)) ?? [])
      .filter(({ key }) => key.startsWith(`${domainPrefix(domain)}${type}/`))
      .map(({ key, value }) => decodeRegistration(value, key))
      .filter(one => one.name === name)
    return named.length === 0 ? undefined : named.some(({ state }) => state === 'maintenance')
  }

  /** A renewal reaches any edge that lives, so this asks all of them if the nearest have failed. */
  async #ownRecords(domain: string): Promise<SignedRecord[] | undefined> {
    const query = { state: 'any', records: 'all', ...(await readerQuery(this.#suffix, domain)) }
    const ask = (edges: readonly NetworkEdge[]) => nearestEdge(edges, domain, query).catch(withoutFault)
    const nearest = (await ask(this.#edges.slice(0, askedMax))) ?? (await ask(this.#edges.slice(askedMax)))
    return nearest && recordsIn(nearest.answer).filter(record => this.isOwn(record))
  }
}
