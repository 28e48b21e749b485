// The fields of each record type: one table for messages, zone files and the canonical form.
//
// Data of a type without an entry is opaque: zone files write it as `\# LENGTH HEX` (RFC 3597). Compressed names are
// accepted in all types although RFC 3597 §4 requires it for the old types only. Output is never compressed there, so
// nothing depends on it.

import { concatBytes, equalBytes, fromHex, toHex } from '../../base/bytes.ts'
import { unlessFault } from '../../base/fault.ts'
import { types } from './codes.ts'
import {
  algorithm,
  base64,
  bitmap,
  certificateType,
  digestType,
  eui,
  type Field,
  hash,
  hex,
  instant,
  ipv4,
  ipv6,
  location,
  longString,
  name,
  nameAsIs,
  params,
  period,
  salt,
  string,
  strings,
  tag,
  target,
  typeField,
  u8,
  u16,
  u32,
} from './fields.ts'
import { parseName } from './name.ts'
import {
  addressPrefixes,
  amtRelay,
  atmAddress,
  dashedBase64,
  hostIdentity,
  ipsecKey,
  isdnAddress,
  locator,
  nsap,
  oldBitmap,
  optionalBase64,
  plainHex,
  prefixedAddress,
  syncScheme,
  wellKnownServices,
} from './rare-fields.ts'
import { Reader } from './reader.ts'
import { shown, syntaxError, Words } from './zone-file-words.ts'

type Layout = readonly Field[]

const host: Layout = [name]
const preferred: Layout = [u16('a preference'), name]
const key: Layout = [u16('flags'), u8('a protocol'), algorithm, base64]
const digest: Layout = [u16('a key tag'), algorithm, digestType, hex]
const certificate: Layout = [u8('a usage'), u8('a selector'), u8('a matching type'), hex]
const service: Layout = [u16('a priority'), nameAsIs, params]
const hashing: Layout = [u8('a hash algorithm'), u8('flags'), u16('iterations'), salt]
const times: Layout = ['refresh', 'retry', 'expire', 'minimum'].map(period)

const signature: Layout = [
  typeField,
  algorithm,
  u8('labels'),
  u32('a TTL'),
  instant,
  instant,
  u16('a key tag'),
  name,
  base64,
]

const layouts = new Map<number, Layout>([
  [types.A, [ipv4]],
  [types.NS, host],
  [types.MD, host],
  [types.MF, host],
  [types.CNAME, host],
  [types.SOA, [name, name, u32('a serial'), ...times]],
  [types.MB, host],
  [types.MG, host],
  [types.MR, host],
  [types.WKS, [ipv4, wellKnownServices]],
  [types.PTR, host],
  [types.HINFO, [string, string]],
  [types.MINFO, [name, name]],
  [types.MX, preferred],
  [types.TXT, [strings]],
  [types.RP, [name, name]],
  [types.AFSDB, preferred],
  [types.X25, [string]],
  [types.ISDN, [isdnAddress]],
  [types.RT, preferred],
  [types.NSAP, [nsap]],
  [types['NSAP-PTR'], [nameAsIs]],
  [types.SIG, signature],
  [types.KEY, [u16('flags'), u8('a protocol'), algorithm, optionalBase64]],
  [types.PX, [u16('a preference'), name, name]],
  [types.GPOS, [string, string, string]],
  [types.AAAA, [ipv6]],
  [types.LOC, [location]],
  [types.NXT, [name, oldBitmap]],
  [types.EID, [plainHex]],
  [types.NIMLOC, [plainHex]],
  [types.ATMA, [atmAddress]],
  [types.SRV, [u16('a priority'), u16('a weight'), u16('a port'), name]],
  [types.NAPTR, [u16('an order'), u16('a preference'), string, string, string, name]],
  [types.KX, preferred],
  [types.CERT, [certificateType, u16('a key tag'), algorithm, base64]],
  [types.A6, [prefixedAddress]],
  [types.DNAME, host],
  [types.SINK, [u8('a coding'), u8('a meaning'), u8('a subcoding'), optionalBase64]],
  [types.APL, [addressPrefixes]],
  [types.DS, digest],
  [types.SSHFP, [u8('an algorithm'), u8('a fingerprint type'), hex]],
  [types.IPSECKEY, [ipsecKey]],
  [types.RRSIG, signature],
  [types.NSEC, [nameAsIs, bitmap]],
  [types.DNSKEY, key],
  [types.DHCID, [base64]],
  [types.NSEC3, [...hashing, hash, bitmap]],
  [types.NSEC3PARAM, hashing],
  [types.TLSA, certificate],
  [types.SMIMEA, certificate],
  [types.HIP, [hostIdentity]],
  [types.NINFO, [strings]],
  [types.RKEY, key],
  [types.TALINK, [nameAsIs, nameAsIs]],
  [types.CDS, digest],
  [types.CDNSKEY, key],
  [types.OPENPGPKEY, [base64]],
  [types.CSYNC, [u32('a serial'), u16('flags'), bitmap]],
  [types.ZONEMD, [u32('a serial'), u8('a scheme'), u8('a hash algorithm'), hex]],
  [types.SVCB, service],
  [types.HTTPS, service],
  [types.DSYNC, [typeField, syncScheme, u16('a port'), nameAsIs]],
  [types.HHIT, [base64]],
  [types.BRID, [base64]],
  [types.SPF, [strings]],
  [types.NID, [u16('a preference'), locator]],
  [types.L32, [u16('a preference'), ipv4]],
  [types.L64, [u16('a preference'), locator]],
  [types.LP, [u16('a preference'), nameAsIs]],
  [types.EUI48, [eui(6)]],
  [types.EUI64, [eui(8)]],
  [types.URI, [u16('a priority'), u16('a weight'), target]],
  [types.CAA, [u8('flags'), tag, longString]],
  [types.AVC, [strings]],
  [types.DOA, [u32('an enterprise'), u32('a type'), u8('a location'), string, dashedBase64]],
  [types.AMTRELAY, [amtRelay]],
  [types.RESINFO, [strings]],
  [types.WALLET, [strings]],
  [types.TA, digest],
  [types.DLV, digest],
])

/**
 * Reads the data of a record from a message: validates the fields and decompresses names. Stops after the last field,
 * which may be past `end`. Throws Fault `bytes/malformed`.
 */
export function takeOctets(reader: Reader, type: number, end: number): Uint8Array {
  const layout = layouts.get(type)
  if (layout === undefined) return reader.take(end - reader.at)
  return concatBytes(layout.map(field => field.read(reader, end)))
}

/** Splits valid `octets` into fields. */
function split(layout: Layout, octets: Uint8Array): Uint8Array[] {
  const reader = new Reader(octets)
  return layout.map(field => field.read(reader, octets.length))
}

/** Formats the data of a record of `type` for a zone file. `octets` must be valid. */
export function octetsText(octets: Uint8Array, type: number): string {
  const layout = layouts.get(type)
  if (layout === undefined) return genericText(octets)
  const fields = split(layout, octets)
  const text = layout
    .map((field, i) => field.text(fields[i]!))
    .filter(text => text !== '')
    .join(' ')
  const isExact = !layout.some(field => field.hasLossyText) || parsesTo(text, type, octets)
  return isExact ? text : genericText(octets)
}

function genericText(octets: Uint8Array): string {
  return `\\# ${octets.length}${octets.length > 0 ? ` ${toHex(octets)}` : ''}`
}

/** `text` must have no quoted strings. */
function parsesTo(text: string, type: number, octets: Uint8Array): boolean {
  const words = (text.match(/\S+/g) ?? []).map(raw => ({ raw, line: 1, column: 1 }))
  return unlessFault(() => equalBytes(parseOctets(new Words(words, parseName), type), octets)) ?? false
}

/**
 * Parses all of `words`. The generic form of RFC 3597 is accepted for every type, but not validated here. Throws
 * Fault `config/invalid` or `name/invalid`.
 */
export function parseOctets(words: Words, type: number): Uint8Array {
  const layout = layouts.get(type)
  if (words.peek() !== '\\#' && layout !== undefined) {
    const octets = concatBytes(layout.map(field => field.parse(words)))
    words.end()
    if (octets.length > 0xffff)
      throw syntaxError(`the data has ${octets.length} octets; a record may have 65535`)
    return octets
  }
  const mark = words.next('data')
  if (mark !== '\\#') throw syntaxError(`data of this type is \\# LENGTH HEX, not ${shown(mark)}`)
  const length = words.number('a length', 0xffff)
  const text = words.left > 0 ? words.joined('hexadecimal') : ''
  const octets = text.startsWith('0x') ? undefined : fromHex(text)
  if (octets?.length !== length) throw syntaxError(`${length} octets in hexadecimal are needed`)
  return octets
}

/** Returns the canonical form: names of the older types in lower case (RFC 4034 §6.2, RFC 6840 §5.1). */
export function canonicalOctets(octets: Uint8Array, type: number): Uint8Array {
  const layout = layouts.get(type)
  if (layout?.some(({ foldsCase: folds }) => folds) !== true) return octets
  const fields = split(layout, octets)
  return concatBytes(
    // Length octets are less than 'A', so folding every octet changes letters only.
    fields.map((field, i) =>
      layout[i]!.foldsCase ? field.map(o => (o >= 65 && o <= 90 ? o + 32 : o)) : field,
    ),
  )
}
