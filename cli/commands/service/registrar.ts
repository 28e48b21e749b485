// Signs the registrations of this machine and sends them to the edges.

import { isFault } from '../../../base/fault.ts'
import type { Network, NetworkEdge } from '../../../client/network-profile.ts'
import type { SessionOptions } from '../../../client/publish/publication-session.ts'
import {
  encodeRegistration,
  type Registration,
  registrationKey,
} from '../../../overlay/records/dns-sd-registration.ts'
import { type SignedRecord, signRecord } from '../../../overlay/records/record.ts'
import { sendRecord } from './edge-requests.ts'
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
}

export interface RegistrarOptions {
  readonly network: Network
  /** The nearest edge is first. */
  readonly edges: readonly NetworkEdge[]
  readonly session: SessionOptions
}

/** Faults: state/broken, config/unreadable. */
export async function openRegistrar(options: RegistrarOptions): Promise<Registrar> {
  const key = await openServiceKey(options.network.suffix)
  return {
    publisher: key.identity.id,
    register: (kind, offer, leaseMs) => register(options, key, kind, offer, leaseMs),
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
): Promise<SignedRecord> {
  const site = domain.slice(domain.lastIndexOf('.') + 1)
  const sequence = Date.now()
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
