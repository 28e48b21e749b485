// Validates a zone that an owner published, as a validating resolver would, before any server answers from it.
//
// A publication has two files: the zone as a master file, as `inxt domain zone sign` writes it, and optionally the
// presigned addresses of the site (presigned-addresses.ts). Validation takes seconds for a large zone and runs on
// its own thread (io/validation-workers.ts). The result contains the zone in a binary form in shared memory, so
// that the thread that answers DNS takes it over without a pause.

import { Fault, isFault } from '../../base/fault.ts'
import { types } from '../wire/codes.ts'
import { foldCase, type Name, nameText, parseName } from '../wire/name.ts'
import type { ResourceRecord } from '../wire/record.ts'
import type { PackedZone } from '../zone/binary-zone.ts'
import { packZone } from '../zone/build-zone.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import { firstExpirationS, type PresignedAddresses, presignedFindings } from './presigned-addresses.ts'
import { decodePresignedAddresses } from './presigned-addresses-codec.ts'
import { isBefore, type Validity } from './rrsig.ts'
import { keysOf, mostUrgent, spansOf, validateZone } from './validate-zone.ts'

/** File names in the published folder. */
export const zoneFileName = 'zone'
export const addressesFileName = 'places'

export interface PublishedFiles {
  readonly zone: Uint8Array
  /** Undefined if the owner presigned no addresses. */
  readonly addresses: Uint8Array | undefined
}

export interface ValidatedZone {
  /** In lower case. */
  readonly apex: Name
  readonly serial: number
  readonly records: number
  readonly isSigned: boolean
  /** Validity of the signatures that need attention first; empty if nothing is signed. */
  readonly spans: readonly Validity[]
  readonly packed: PackedZone
}

/** Why a publication is not served. */
export type Refusal = ValidationRefusal | 'foreign' | 'older' | 'missing'

type ValidationRefusal = 'broken' | 'expired' | 'early' | 'too large' | 'too slow'

export type ValidationResult =
  | { readonly zone: ValidatedZone }
  | {
      readonly refusal: ValidationRefusal
      readonly why: string
      /** A time at which the expired signatures were still valid. */
      readonly validAtS?: number
    }

/** Returns the name of the zone in a published file: its first word. Throws Fault `config/invalid`. */
export function publishedApex(zone: Uint8Array): Name {
  // A name has 255 octets, each written with up to four characters.
  const [word = ''] = Buffer.from(zone.subarray(0, 1024)).toString('latin1').split(/\s/, 1)
  if (/^[^;$@"()]+\.$/.test(word)) {
    try {
      return foldCase(parseName(word))
    } catch (error) {
      if (!isFault(error)) throw error
    }
  }
  throw new Fault('config/invalid', 'a published zone must begin with its full name, with a dot at the end')
}

/** Verifies every signature, about a tenth of a millisecond each. Never throws a Fault. */
export function validatePublication(
  { zone, addresses: addressBytes }: PublishedFiles,
  nowS: number,
): ValidationResult {
  try {
    const apex = publishedApex(zone)
    const text = Buffer.from(zone.buffer, zone.byteOffset, zone.byteLength).toString('latin1')
    const { records } = readZone(text, apex)
    const packed = packZone(records, apex)
    const presigned = addressBytes && decodePresignedAddresses(addressBytes)
    return validateRecords(records, packed, presigned, nowS)
  } catch (error) {
    if (!isFault(error)) throw error
    const refusal = error.code === 'bytes/too-large' ? 'too large' : 'broken'
    return { refusal, why: error.message.split('\n').slice(0, 3).join('; ') }
  }
}

function validateRecords(
  records: readonly ResourceRecord[],
  packed: PackedZone,
  presigned: PresignedAddresses | undefined,
  nowS: number,
): ValidationResult {
  const { apex } = packed
  const soa = records.find(({ type }) => type === types.SOA)?.data
  const serial = soa?.kind === 'authority' ? soa.serial : 0
  const { isSigned, findings } = validateZone(records, apex, nowS)
  const spans = [...spansOf(records)]
  const wrong = [...findings]
  if (presigned !== undefined) {
    spans.push({ inceptionAtS: presigned.inceptionAtS, expirationAtS: firstExpirationS(presigned) })
    if (presigned.zone !== apex || presigned.serial !== serial) {
      wrong.push(
        `the presigned addresses belong to ${nameText(presigned.zone)} serial ${presigned.serial}, not to this version`,
      )
    }
    wrong.push(...presignedFindings(presigned, keysOf(records, apex), nowS))
  }
  const timing = timingRefusal(spans, nowS)
  if (timing !== undefined) return timing
  if (wrong.length > 0) return { refusal: 'broken', why: wrong.slice(0, 3).join('; ') }
  return { zone: { apex, serial, records: records.length, isSigned, spans: mostUrgent(spans, nowS), packed } }
}

/**
 * Reported before other errors, because time alone may make such a version valid, or have ended its validity.
 */
function timingRefusal(spans: readonly Validity[], nowS: number): ValidationResult | undefined {
  const ended = spans.find(({ expirationAtS }) => isBefore(expirationAtS, nowS))
  if (ended !== undefined) {
    const validAtS = spans.reduce((first, { expirationAtS }) => Math.min(first, expirationAtS), nowS) - 1
    return { refusal: 'expired', why: `signatures expired at ${instant(ended.expirationAtS)}`, validAtS }
  }
  const early = spans.find(({ inceptionAtS }) => isBefore(nowS, inceptionAtS))
  if (early === undefined) return undefined
  return {
    refusal: 'early',
    why: `signatures are not valid before ${instant(early.inceptionAtS)}; check the clock`,
  }
}

function instant(atS: number): string {
  return new Date(atS * 1000).toISOString()
}
