// Signs the registrations of this machine and sends them to the edges.

import { isFault, withoutFault } from '../../../base/fault.ts'
import type { Network, NetworkEdge } from '../../../client/network-profile.ts'
import type { SessionOptions } from '../../../client/publish/publication-session.ts'
import {
  decodeRegistration,
  encodeRegistration,
  parseRegistrationKey,
  type Registration,
  registrationKey,
} from '../../../overlay/records/dns-sd-registration.ts'
import { decodeRecord, encodeRecord, type SignedRecord, signRecord } from '../../../overlay/records/record.ts'
import type { ServicesResponse } from '../../../services/discovery/api.ts'
import { placeholder, readerType, removalName, removalType } from '../../../services/discovery/removals.ts'
import { nearestEdge, sendRecord } from './edge-requests.ts'
import { hasServiceKey } from './machine-key.ts'
import { openServiceKey, type ServiceKey } from './owner-permission.ts'

export type Offer = Omit<Registration, 'admission'>

export interface ServiceKind {
  /** The domain has no suffix, as in `lab.mysite`. */
  readonly domain: string
  /** An example is `_http._tcp`. */
  readonly type: string
}

export interface Registrar {
  readonly publisher: string
  /** Registers, renews or changes a service. Faults: service/refused, net/*, those of the wallet. */
  register(kind: ServiceKind, offer: Offer, leaseMs: number): Promise<SignedRecord>
  /** Withdraws a registration of this machine. */
  withdraw(record: SignedRecord): Promise<void>
  /** Has the owner admit this machine's key, unless that has been done. Faults of the wallet. */
  admit(domain: string): Promise<void>
  /** Takes a registration of another machine out of the catalogue. */
  remove(record: SignedRecord): Promise<void>
  /** Returns the state of this machine's registration with that key, if an edge answers and has it. */
  stateOf(record: Pick<SignedRecord, 'key'>): Promise<Offer['state'] | undefined>
}

export interface RegistrarOptions {
  readonly network: Network
  /** The nearest edge is first. */
  readonly edges: readonly NetworkEdge[]
  readonly session: SessionOptions
}

const askedMax = 3
/** A removal must outlast the differences between clocks. */
const removalMsMin = 60_000

export const siteOf = (domain: string): string => domain.slice(domain.lastIndexOf('.') + 1)

export function recordsIn(answer: ServicesResponse | undefined): SignedRecord[] {
  return (answer?.records ?? []).map(text => decodeRecord(Buffer.from(text, 'base64url')))
}

/** Returns the proof with which this machine sees private services too, if the owner has admitted its key. */
export async function readerQuery(suffix: string, domain: string): Promise<{ reader?: string }> {
  const [site, sequence] = [siteOf(domain), Date.now()]
  if (!hasServiceKey()) return {}
  const { identity, kept } = await openServiceKey(suffix)
  const admission = await kept(site, sequence)
  if (admission === undefined) return {}
  const registration = { ...placeholder('reader'), admission }
  const fields = {
    key: registrationKey(site, readerType, registration),
    value: encodeRegistration(registration),
  }
  const record = signRecord(
    { ...fields, sequence, expiresAt: sequence, publisher: identity.id },
    identity.sign,
  )
  return { reader: Buffer.from(encodeRecord(record)).toString('base64url') }
}

/** Faults: state/broken, config/unreadable. */
export async function openRegistrar(options: RegistrarOptions): Promise<Registrar> {
  const key = await openServiceKey(options.network.suffix)
  return {
    publisher: key.identity.id,
    register: (kind, offer, leaseMs) => register(options, key, kind, offer, leaseMs),
    async admit(domain) {
      const site = siteOf(domain)
      if ((await key.kept(site, Date.now())) === undefined)
        await key.admit(site, options.session, options.edges)
    },
    async remove({ key: recordKey, sequence, expiresAt }) {
      const place = parseRegistrationKey(recordKey)!
      const at = Math.max(Date.now(), sequence)
      const kind = { domain: siteOf(place.domain), type: removalType }
      await register(
        options,
        key,
        kind,
        placeholder(removalName(place)),
        Math.max(expiresAt - at, removalMsMin),
        at,
      )
    },
    async stateOf({ key: recordKey }) {
      const { domain } = parseRegistrationKey(recordKey)!
      const query = { state: 'any', records: 'all', ...(await readerQuery(options.network.suffix, domain)) }
      const nearest = await nearestEdge(options.edges.slice(0, askedMax), domain, query).catch(withoutFault)
      const own = recordsIn(nearest?.answer).find(
        one => one.key === recordKey && one.publisher === key.identity.id,
      )
      return own && decodeRegistration(own.value, own.key).state
    },
    async withdraw({ key: recordKey, sequence: before, expiresAt }) {
      const sequence = Math.max(Date.now(), before + 1)
      const fields = { key: recordKey, value: new Uint8Array(0), sequence, expiresAt }
      await sendRecord(
        options.edges,
        signRecord({ ...fields, publisher: key.identity.id }, key.identity.sign),
      )
    },
  }
}

async function register(
  { session, edges }: RegistrarOptions,
  key: ServiceKey,
  { domain, type }: ServiceKind,
  offer: Offer,
  leaseMs: number,
  sequence = Date.now(),
): Promise<SignedRecord> {
  const site = siteOf(domain)
  const expiresAt = sequence + leaseMs
  const signed = (admission: Registration['admission']): SignedRecord => {
    const registration = { ...offer, admission }
    const fields = { sequence, expiresAt, publisher: key.identity.id }
    const value = encodeRegistration(registration)
    return signRecord(
      { key: registrationKey(domain, type, registration), value, ...fields },
      key.identity.sign,
    )
  }
  signed({ untilAt: expiresAt, signature: `0x${'0'.repeat(130)}` }) // finds errors before the wallet is opened
  const kept = await key.kept(site, expiresAt)
  if (kept !== undefined) {
    try {
      const record = signed(kept)
      await sendRecord(edges, record)
      return record
    } catch (error) {
      // The name has another owner than when the permission was given, or has expired.
      if (!isFault(error, 'service/refused') && !isFault(error, 'name/invalid')) throw error
    }
  }
  const record = signed(await key.admit(site, session, edges))
  await sendRecord(edges, record, true)
  return record
}
