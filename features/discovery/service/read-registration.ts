// Reads the signed records of services: what a record says, and who admitted its publisher.

import { boundedCache } from '../../../base/cache-bound.ts'
import { isFault } from '../../../base/fault.ts'
import {
  decodeRegistration,
  parseRegistrationKey,
  type RegistrationKey,
  textStrings,
} from '../../../overlay/records/dns-sd-registration.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import { type Admission, admittedBy } from './discovery-admission.ts'
import { type Instance, siteOf } from './instance.ts'
import type { Withdrawal } from './instance-table.ts'

export interface RegisteredInstance extends Instance {
  readonly text: readonly Uint8Array[]
  readonly record: SignedRecord
}

/** A machine sends the same admission with all of its services, and the check takes about a millisecond. */
const signers = boundedCache<string, string>(5000)

/** Returns the account that admitted the publisher, or undefined for an invalid signature. */
function signerOf(site: string, publisher: string, admission: Admission): string | undefined {
  const key = `${site} ${publisher} ${admission.untilAt} ${admission.signature}`
  const signer = signers.get(key) ?? admittedBy(site, publisher, admission)
  if (signer !== undefined) signers.set(key, signer)
  return signer
}

/** Parses the key of a record. Returns undefined if it is not the key of a service. */
export function registrationPlace(record: SignedRecord): (Withdrawal & RegistrationKey) | undefined {
  const place = parseRegistrationKey(record.key)
  if (place === undefined) return undefined
  const { publisher, sequence, expiresAt } = record
  return { ...place, key: `${record.key} ${publisher}`, site: siteOf(place.domain), sequence, expiresAt }
}

/** Whether a record is a registration with an access list. */
export function isPrivate(record: SignedRecord): boolean {
  const entry = registrationEntry(record)
  return entry !== undefined && 'allow' in entry && entry.allow.length > 0
}

/** Returns undefined unless the record is a registration or a withdrawal. It does not check the record's signature. */
export function registrationEntry(record: SignedRecord): RegisteredInstance | Withdrawal | undefined {
  const place = registrationPlace(record)
  if (place === undefined || record.value.length === 0) return place
  const { site, expiresAt } = place
  const { publisher } = record
  try {
    const { admission, ...registration } = decodeRegistration(record.value, record.key)
    const signer = admission.untilAt >= expiresAt ? signerOf(site, publisher, admission) : undefined
    if (signer === undefined) return undefined
    return { ...registration, ...place, text: textStrings(registration), publisher, signer, record }
  } catch (error) {
    if (isFault(error)) return undefined
    throw error
  }
}
