// The key spaces: which records the overlay accepts, from which publisher, how long, and how much room they
// get.
//
// The table is closed. A key outside of it is rejected; otherwise the overlay would be free storage for
// everybody. The rules here check key, value and publisher only; `validate-record.ts` checks signature, proof and
// expiry.
//
// Names are proved by the chain, so anyone may publish the record of a name. All other records speak for their
// publisher only.

import { Fault } from '../../base/fault.ts'
import { dayMs } from '../../base/time-units.ts'
import { decodeMeasurement, measurementPrefix } from '../offers/measurement.ts'
import {
  decodeOffer,
  decodeOfferSummary,
  isKeyOf,
  offerPrefix,
  pricePrefix,
  summaryPrefix,
} from '../offers/offer.ts'
import { publicKeyOf } from '../peer-id.ts'
import {
  decodeRegistration,
  parseRegistrationKey,
  registrationBytesMax,
  registrationPattern,
} from './dns-sd-registration.ts'
import { type SignedRecord, valueBytesMax } from './record.ts'
import {
  decodeAddress,
  decodeCertificate,
  decodePeer,
  decodeProvider,
  decodeReport,
} from './value-formats.ts'

export type SpaceName = 'certificate' | 'holder' | 'name' | 'offer' | 'peer' | 'service' | 'trust'
/** Why a rule rejects a record. */
export type RuleViolation = 'malformed' | 'not-its-own'

export type Space = {
  /** The pattern must match the part after `space/`. */
  readonly keyPattern: RegExp
  readonly valueBytesMax: number
  /** Maximum remaining lifetime of a record. */
  readonly ttlMsMax: number
  /** Maximum number of records per key. */
  readonly perKeyMax: number
  /** Guaranteed share of a full store. The shares add up to 1. */
  readonly share: number
  /** Records need a registry proof, and can only be withdrawn on the chain. */
  readonly isProved?: true
  /**
   * `rest` is the part after `space/`; the value is not empty. Throws `bytes/malformed` for an invalid value.
   */
  readonly violation?: (rest: string, record: SignedRecord) => RuleViolation | undefined
}

const peerPattern = /^[1-9A-HJ-NP-Za-km-z]{52}$/

export const spaces: { readonly [Name in SpaceName]: Space } = {
  /**
   * `certificate/<host>`: the publisher is ordering the certificate and must show this value to the authority,
   * or it has the certificate.
   */
  certificate: {
    keyPattern: /^[a-z0-9_-]{1,63}(\.[a-z0-9_-]{1,63}){1,16}$/,
    valueBytesMax: 180,
    ttlMsMax: dayMs,
    perKeyMax: 4, // one peer orders at a time; the others replaced it when it disappeared
    share: 0.02,
    violation: (_rest, { value }) => void decodeCertificate(value),
  },
  /** `holder/<cid>`: the publisher stores this content. */
  holder: {
    keyPattern: /^[a-zA-Z0-9]{1,120}$/,
    valueBytesMax: 98, // 34 bytes and a coordinate
    ttlMsMax: 2 * dayMs, // the maximum of the setting records.ttlMs
    perKeyMax: 64, // an edge asks a few providers; more are of no use
    share: 0.3,
    violation: (_rest, { value, publisher }) =>
      decodeProvider(value).provider === publisher ? undefined : 'not-its-own',
  },
  /**
   * `name/<labels from the top>` holds the registry entry of a name with its proof. A key with dots is not stored,
   * but it is no reason to ban its sender.
   */
  name: {
    keyPattern: /^[a-z0-9.-]{1,180}(\/[a-z0-9-]{1,63}){0,90}$/,
    valueBytesMax,
    ttlMsMax: 2 * dayMs,
    perKeyMax: 1, // the registry has one state; the newest block counts
    share: 0.48,
    isProved: true,
  },
  /**
   * `offer/in/…` and `offer/machine/<peer>` describe machines for hire (offers/offer.ts), and `offer/seen/…` holds what
   * others measured of them. `offer/price/<peer>` has the prices of an edge. Further keys are free for later
   * kinds of offers.
   */
  offer: {
    keyPattern: /^[!-~]{1,250}$/,
    valueBytesMax: 256,
    ttlMsMax: dayMs,
    perKeyMax: 16,
    share: 0.04,
    violation(_rest, { key, value, publisher }) {
      if (key.startsWith(pricePrefix)) return key === pricePrefix + publisher ? undefined : 'not-its-own'
      if (key.startsWith(measurementPrefix)) decodeMeasurement(value)
      if (key.startsWith(offerPrefix)) decodeOffer(value, key)
      if (key.startsWith(summaryPrefix)) decodeOfferSummary(value)
      const isOffer = key.startsWith(offerPrefix) || key.startsWith(summaryPrefix)
      return isOffer && !isKeyOf(key, publisher) ? 'not-its-own' : undefined
    },
  },
  /** `peer/<id>` holds the address and the country of this peer. */
  peer: {
    keyPattern: peerPattern,
    valueBytesMax: 16,
    ttlMsMax: 7 * dayMs, // identities rarely move and must still be found after a week offline
    perKeyMax: 1,
    share: 0.08,
    violation(rest, { value, publisher }) {
      decodePeer(value)
      return rest === publisher ? undefined : 'not-its-own'
    },
  },
  /**
   * `service/<site>/<labels>/<type>/<id>` holds a registration (dns-sd-registration.ts). Release 0.10.0 demands
   * that `service/<type>/<domain>` with an address is accepted too: it passes such records on, and would be banned.
   */
  service: {
    keyPattern: new RegExp(
      `${/^[a-z0-9_-]{1,63}\/[a-z0-9_.-]{1,180}$/.source}|${registrationPattern.source}`,
    ),
    valueBytesMax: registrationBytesMax,
    ttlMsMax: 2 * dayMs,
    perKeyMax: 64,
    share: 0.04,
    violation: (_rest, { key, value }) =>
      void (parseRegistrationKey(key) === undefined ? decodeAddress(value) : decodeRegistration(value, key)),
  },
  /** `trust/<peer>` holds what the publisher experienced with another peer. */
  trust: {
    keyPattern: peerPattern,
    valueBytesMax: 16,
    ttlMsMax: 7 * dayMs,
    perKeyMax: 64,
    share: 0.04,
    violation(rest, { value, publisher }) {
      decodeReport(value)
      return rest === publisher ? 'not-its-own' : undefined // a peer cannot vouch for itself
    },
  },
}

/** The site `blog` below `cdn.example.org` has the key `name/org/example/cdn/blog`. */
export function nameKey(suffix: string, label: string): string {
  return ['name', ...suffix.split('.').reverse(), label].join('/')
}

/** Returns undefined for keys outside all spaces. */
export function spaceOf(key: string): SpaceName | undefined {
  const name = key.slice(0, Math.max(0, key.indexOf('/')))
  return Object.hasOwn(spaces, name) ? (name as SpaceName) : undefined
}

/** Why the rules of the space reject the record; undefined if they accept it. */
export function violationOf(name: SpaceName, record: SignedRecord): RuleViolation | undefined {
  const space = spaces[name]
  const rest = record.key.slice(name.length + 1)
  if (!space.keyPattern.test(rest) || record.value.length > space.valueBytesMax) return 'malformed'
  const isWithdrawal = record.value.length === 0
  if (isWithdrawal && name === 'peer' && rest !== record.publisher) return 'not-its-own'
  if (isWithdrawal) return space.isProved ? 'malformed' : undefined
  try {
    if (peerPattern.test(rest)) publicKeyOf(rest)
    return space.violation?.(rest, record)
  } catch (error) {
    if (error instanceof Fault) return 'malformed'
    throw error
  }
}

/** No valid record lives longer than this. */
const lifeMsMax = dayMs + Math.max(...Object.values(spaces).map(({ ttlMsMax }) => ttlMsMax))

/** A record from a time when the clocks were far ahead ends too, because its sequence would block its successors. */
export const hasEnded = ({ expiresAt }: { readonly expiresAt: number }, date: number): boolean =>
  expiresAt <= date || expiresAt > date + lifeMsMax
