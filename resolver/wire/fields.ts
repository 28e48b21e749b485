// Building blocks of record data: numbers, names, strings, and octets in several notations.
//
// Each field can be read from a message (validated, names decompressed), formatted for zone files, and parsed from
// them. Record data that the server need not inspect stays encoded, because that form is sent, signed and compared;
// decoding a signature only to encode it again would cost time.

import { concatBytes, fromHex, toHex } from '../../base/bytes.ts'
import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { base32Text, parseBase32 } from './base32.ts'
import { parseType, typeText } from './codes.ts'
import { isLocation, locationText, parseLocation } from './loc-record.ts'
import { type Name, nameOctets, nameText, readName } from './name.ts'
import { bitmapTypes, typesBitmap } from './nsec-bitmap.ts'
import { malformed, type Reader } from './reader.ts'
import { paramsText, parseParams, takeParams } from './svcparams.ts'
import { quoted, shown, stringOctets, syntaxError, type Words } from './zone-file-words.ts'

export interface Field {
  /**
   * Returns the octets of the field, names decompressed. A field that extends to the end of the data stops at `end`.
   * Throws Fault `bytes/malformed`.
   */
  read(reader: Reader, end: number): Uint8Array
  /** Formats `octets`, which `read` returned before, for a zone file. */
  text(octets: Uint8Array): string
  /** Parses the zone file format. Throws Fault `config/invalid` or `name/invalid`. */
  parse(words: Words): Uint8Array
  /** Whether the canonical form lower-cases the name (RFC 4034 §6.2, RFC 6840 §5.1). */
  readonly foldsCase?: boolean
  /** `read` accepts some octets that the text cannot express, such as zeros at the end of a bitmap. */
  readonly hasLossyText?: boolean
}

export const rest = (reader: Reader, end: number): Uint8Array => reader.takeTo(end)

function someRest(reader: Reader, end: number): Uint8Array {
  const octets = rest(reader, end)
  if (octets.length === 0) throw malformed('record data ends before its last field')
  return octets
}

function numberIn(octets: Uint8Array): number {
  let sum = 0
  for (const octet of octets) sum = sum * 256 + octet
  return sum
}

function octetsOf(value: number, count: number): Uint8Array {
  const octets = new Uint8Array(count)
  for (let i = count - 1; i >= 0; i--) {
    octets[i] = value & 0xff
    value = Math.floor(value / 256)
  }
  return octets
}

function whole(what: string, count: number): Field {
  return {
    read: reader => reader.take(count),
    text: octets => String(numberIn(octets)),
    parse: words => octetsOf(words.number(what, 256 ** count - 1), count),
  }
}

export const u8 = (what: string): Field => whole(what, 1)
export const u16 = (what: string): Field => whole(what, 2)
export const u32 = (what: string): Field => whole(what, 4)

/** A number that zone files may also write as a mnemonic. It is written as a number. */
export function coded(what: string, count: number, words: Readonly<Record<string, number>>): Field {
  const number = whole(what, count)
  return {
    ...number,
    parse(from) {
      const known = words[from.peek()?.toUpperCase() ?? '']
      if (known === undefined) return number.parse(from)
      from.next(what)
      return octetsOf(known, count)
    },
  }
}

/** Mnemonics of IANA "DNS Security Algorithm Numbers" (RFC 4034 §A.1). */
export const algorithm = coded('an algorithm', 1, {
  RSAMD5: 1,
  DH: 2,
  DSA: 3,
  RSASHA1: 5,
  NSEC3DSA: 6,
  NSEC3RSASHA1: 7,
  'NSEC3-RSASHA1': 7,
  'DSA-NSEC3-SHA1': 6,
  RSASHA256: 8,
  RSASHA512: 10,
  ECCGOST: 12,
  'ECC-GOST': 12,
  ECDSAP256SHA256: 13,
  ECDSAP384SHA384: 14,
  ED25519: 15,
  ED448: 16,
  SM2SM3: 17,
  'ECC-GOST12': 23,
  INDIRECT: 252,
  PRIVATEDNS: 253,
  PRIVATEOID: 254,
})

/** Mnemonics of IANA "Digest Algorithms" of DS. */
export const digestType = coded('a digest type', 1, {
  'SHA-1': 1,
  SHA1: 1,
  'SHA-256': 2,
  SHA256: 2,
  GOST: 3,
  'SHA-384': 4,
  SHA384: 4,
  GOST12: 5,
  SM3: 6,
})

/** RFC 4398 §2.1 lists the certificate types of CERT. */
export const certificateType = coded('a certificate type', 2, {
  PKIX: 1,
  SPKI: 2,
  PGP: 3,
  IPKIX: 4,
  ISPKI: 5,
  IPGP: 6,
  ACPKIX: 7,
  IACPKIX: 8,
  URI: 253,
  OID: 254,
})

export const typeField: Field = {
  read: reader => reader.take(2),
  text: octets => typeText(numberIn(octets)),
  parse: words => octetsOf(words.parsed('a type', parseType), 2),
}

/** Parses seconds: a number, or numbers with units such as `1d12h` (a BIND extension that all servers read). */
export function secondsOf(raw: string): number | undefined {
  if (/^[0-9]{1,10}$/.test(raw)) return Number(raw) <= 0xffff_ffff ? Number(raw) : undefined
  if (!/^([0-9]{1,9}[smhdw])+$/i.test(raw)) return undefined
  const units = { s: 1, m: 60, h: 3600, d: 86_400, w: 604_800 }
  let sum = 0
  for (const [, count, unit] of raw.toLowerCase().matchAll(/([0-9]+)([smhdw])/g)) {
    sum += Number(count) * units[unit as keyof typeof units]
  }
  return sum <= 0xffff_ffff ? sum : undefined
}

export const period = (what: string): Field => ({
  ...u32(what),
  parse(words) {
    const raw = words.next(what)
    const value = secondsOf(raw)
    if (value === undefined) throw syntaxError(`${what} must be a number of seconds, not ${shown(raw)}`)
    return octetsOf(value, 4)
  },
})

/** A time in RRSIG is `YYYYMMDDHHmmSS` in UTC, or seconds since 1970 (RFC 4034 §3.2). */
export const instant: Field = {
  read: reader => reader.take(4),
  text: octets => new Date(numberIn(octets) * 1000).toISOString().replace(/[-:T]|\.000Z$/g, ''),
  parse(words) {
    const raw = words.next('a time')
    const [, year, month, day, hour, minute, second] =
      /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)$/.exec(raw) ?? []
    if (year === undefined) {
      const value = /^[0-9]{1,10}$/.test(raw) ? Number(raw) : 2 ** 32
      if (value >= 2 ** 32) throw syntaxError(`a time must be YYYYMMDDHHmmSS, not ${shown(raw)}`)
      return octetsOf(value, 4)
    }
    const parts = [year, month, day, hour, minute, second].map(Number)
    const ms = Date.UTC(parts[0]!, parts[1]! - 1, parts[2], parts[3], parts[4], parts[5])
    const octets = octetsOf(ms / 1000, 4)
    // Date.UTC carries an excess into the next field, so a wrong date gives another text.
    if (parts[2]! > 28 || parts[1]! > 12 || parts[3]! > 23 || parts[4]! > 59 || parts[5]! > 59) {
      if (instant.text(octets) !== raw) throw syntaxError(`no such time: ${shown(raw)}`)
    }
    if (ms < 0 || ms >= 2 ** 32 * 1000) throw syntaxError(`no such time: ${shown(raw)}`)
    return octets
  },
}

/** A name whose case the canonical form preserves. */
export const nameAsIs: Field = {
  read: reader => nameOctets(readName(reader)),
  text: octets => nameText(Buffer.from(octets).toString('latin1', 0, octets.length - 1) as Name),
  parse: words => nameOctets(words.name('a name')),
}
export const name: Field = { ...nameAsIs, foldsCase: true }

function lengthBefore(octets: Uint8Array): Uint8Array {
  if (octets.length > 255) throw syntaxError(`a string of ${octets.length} octets; 255 at most`)
  return concatBytes([Uint8Array.of(octets.length), octets])
}

function takeString(reader: Reader): Uint8Array {
  return lengthBefore(reader.take(reader.u8()))
}

export const string: Field = {
  read: takeString,
  text: octets => quoted(octets.subarray(1)),
  parse: words => lengthBefore(stringOctets(words.next('a string'))),
}

/** One or more strings, up to the end of the data. */
export const strings: Field = {
  read(reader, end) {
    const parts: Uint8Array[] = []
    do parts.push(takeString(reader))
    while (reader.at < end)
    return concatBytes(parts)
  },
  text(octets) {
    const texts: string[] = []
    for (let at = 0; at < octets.length; at += 1 + octets[at]!) {
      texts.push(quoted(octets.subarray(at + 1, at + 1 + octets[at]!)))
    }
    return texts.join(' ')
  },
  parse(words) {
    const parts: Uint8Array[] = []
    do parts.push(lengthBefore(stringOctets(words.next('a string'))))
    while (words.left > 0)
    return concatBytes(parts)
  },
}

/** The value of CAA is the rest of the data, as one string without a length octet. */
export const longString: Field = {
  read: rest,
  text: quoted,
  parse: words => stringOctets(words.next('a string')),
}

/** The target of URI is like `longString`, but not empty (RFC 7553 §4.4). */
export const target: Field = {
  read(reader, end) {
    const octets = rest(reader, end)
    if (octets.length === 0) throw malformed('a URI without a target')
    return octets
  },
  text: quoted,
  parse(words) {
    const octets = stringOctets(words.next('a target'))
    if (octets.length === 0) throw syntaxError('a URI without a target')
    return octets
  },
}

/** The property tag of CAA has letters and digits (RFC 8659 §4.1). */
export const tag: Field = {
  read(reader) {
    const octets = takeString(reader)
    if (!isTag(octets)) throw malformed('a CAA property is letters and digits')
    return octets
  },
  text: octets => Buffer.from(octets.subarray(1)).toString('latin1'),
  parse(words) {
    const octets = lengthBefore(stringOctets(words.next('a property')))
    if (!isTag(octets)) throw syntaxError('a CAA property is letters and digits')
    return octets
  },
}

function isTag(octets: Uint8Array): boolean {
  return /^[a-zA-Z0-9]+$/.test(tag.text(octets))
}

function parseHex(text: string): Uint8Array {
  const octets = text.startsWith('0x') ? undefined : fromHex(text)
  if (octets === undefined) throw syntaxError(`not hexadecimal: ${shown(text)}`)
  return octets
}

export const hex: Field = {
  read: someRest,
  text: octets => toHex(octets).toUpperCase(),
  parse: words => parseHex(words.joined('hexadecimal')),
}

export const base64: Field = {
  read: someRest,
  text: octets => Buffer.from(octets).toString('base64'),
  parse(words) {
    const text = words.joined('base64')
    const octets = Uint8Array.from(Buffer.from(text, 'base64'))
    if (base64.text(octets) !== text) throw syntaxError(`not base64: ${shown(text)}`)
    return octets
  },
}

/** An empty salt of NSEC3 is written as `-` (RFC 5155 §3.3). */
export const salt: Field = {
  read: takeString,
  text: octets => (octets.length === 1 ? '-' : toHex(octets.subarray(1)).toUpperCase()),
  parse(words) {
    const raw = words.next('a salt')
    return lengthBefore(raw === '-' ? new Uint8Array(0) : parseHex(raw))
  },
}

export const hash: Field = {
  read(reader) {
    const octets = takeString(reader)
    if (octets.length === 1) throw malformed('a hash of no octets')
    return octets
  },
  text: octets => base32Text(octets.subarray(1)),
  parse(words) {
    const raw = words.next('a hash')
    const octets = parseBase32(raw)
    if (octets === undefined || octets.length === 0) throw syntaxError(`not base32 of a hash: ${shown(raw)}`)
    return lengthBefore(octets)
  },
}

export const bitmap: Field = {
  read(reader, end) {
    const octets = rest(reader, end)
    bitmapTypes(octets)
    return octets
  },
  text: octets => bitmapTypes(octets).map(typeText).join(' '),
  parse(words) {
    const found: number[] = []
    while (words.left > 0) found.push(numberIn(typeField.parse(words)))
    return typesBitmap(found)
  },
}

function address(count: number, what: string, parse: (text: string) => Uint8Array | undefined): Field {
  return {
    read: reader => reader.take(count),
    text: addressText,
    parse: words => words.parsed(what, parse),
  }
}

export const ipv4 = address(4, 'an IPv4 address', parseIpv4)
export const ipv6 = address(16, 'an IPv6 address', parseIpv6)

/** Returns a field written like `00-00-5e-00-53-2a` (RFC 7043). */
export const eui = (count: number): Field => ({
  read: reader => reader.take(count),
  text: octets => [...octets].map(octet => octet.toString(16).padStart(2, '0')).join('-'),
  parse(words) {
    const raw = words.next('an EUI')
    const octets = /^[0-9a-f]{2}(-[0-9a-f]{2})*$/i.test(raw) ? fromHex(raw.replaceAll('-', '')) : undefined
    if (octets?.length !== count) throw syntaxError(`not an EUI of ${count} octets: ${shown(raw)}`)
    return octets
  },
})

export const location: Field = {
  read(reader) {
    const octets = reader.take(16)
    if (!isLocation(octets)) throw malformed('LOC outside the limits of RFC 1876')
    return octets
  },
  text: locationText,
  parse: parseLocation,
}

export const params: Field = { read: takeParams, text: paramsText, parse: parseParams }
