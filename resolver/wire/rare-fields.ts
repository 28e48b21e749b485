// Fields of rare record types, most of which are obsolete. Zone files that servers such as BIND accept contain them.

import { concatBytes, fromHex, toHex } from '../../base/bytes.ts'
import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { parseType, typeText } from './codes.ts'
import { base64, coded, type Field, hex, nameAsIs, rest, string } from './fields.ts'
import { nameOctets, readName } from './name.ts'
import { malformed, Reader } from './reader.ts'
import { octets16 } from './writer.ts'
import { syntaxError, type Words } from './zone-file-words.ts'

const none = new Uint8Array(0)

/** The key of KEY and SINK, which may be missing. */
export const optionalBase64: Field = {
  read: rest,
  text: octets => (octets.length === 0 ? '' : base64.text(octets)),
  parse: words => (words.left === 0 ? none : base64.parse(words)),
}

/** Identifiers of Nimrod (EID, NIMLOC): hexadecimal that may contain spaces. */
export const plainHex: Field = { ...hex, read: rest, hasLossyText: true }

/** An ISDN address may have a subaddress (RFC 1183 §3.2). */
export const isdnAddress: Field = {
  read: (reader, end) =>
    reader.at + reader.bytes[reader.at]! + 1 < end
      ? concatBytes([string.read(reader, end), string.read(reader, end)])
      : string.read(reader, end),
  text(octets) {
    const first = 1 + octets[0]!
    const parts = [octets.subarray(0, first), octets.subarray(first)]
    return parts.flatMap(part => (part.length > 0 ? string.text(part) : [])).join(' ')
  },
  parse: words => concatBytes([string.parse(words), ...(words.left > 0 ? [string.parse(words)] : [])]),
}

/** An OSI address (RFC 1706 §5): `0x47.0005.80`, where dots have no meaning. */
export const nsap: Field = {
  read: rest,
  text: octets => `0x${toHex(octets)}`,
  parse: words =>
    words.parsed('an NSAP address', raw =>
      /^0x/i.test(raw) ? fromHex(raw.slice(2).replaceAll('.', '')) : undefined,
    ),
}

/** `+` and digits (E.164), or hexadecimal with optional dots (AESA). */
export const atmAddress: Field = {
  read(reader, end) {
    const octets = rest(reader, end)
    const isNumber = octets[0] === 1 && /^[0-9]+$/.test(Buffer.from(octets.subarray(1)).toString('latin1'))
    if (!isNumber && (octets[0] !== 0 || octets.length === 1))
      throw malformed('an ATM address has no valid format')
    return octets
  },
  text: octets =>
    octets[0] === 1 ? `+${Buffer.from(octets.subarray(1)).toString('latin1')}` : toHex(octets.subarray(1)),
  parse: words =>
    words.parsed('an ATM address', raw => {
      if (/^\+[0-9]+$/.test(raw)) return concatBytes([Uint8Array.of(1), Buffer.from(raw.slice(1), 'latin1')])
      const octets = fromHex(raw.replaceAll('.', ''))
      return octets && concatBytes([Uint8Array.of(0), octets])
    }),
}

/** Returns the numbers of the bits that are set, the highest bit of an octet first. */
function setBits(octets: Uint8Array): number[] {
  const all = Array.from({ length: 8 * octets.length }, (_, bit) => bit)
  return all.filter(bit => (octets[bit >>> 3]! & (0x80 >>> (bit & 7))) !== 0)
}

/** Takes all words as numbers of bits, and returns the shortest octets in which these are set. */
function parseBits(words: Words, what: string, parse: (raw: string) => number | undefined): Uint8Array {
  const octets: number[] = []
  while (words.left > 0) {
    const bit = words.parsed(what, parse)
    octets[bit >>> 3] = (octets[bit >>> 3] ?? 0) | (0x80 >>> (bit & 7))
  }
  return Uint8Array.from(octets)
}

/** NXT, the predecessor of NSEC, has one bit for each type below 128 (RFC 2535 §5.2). */
export const oldBitmap: Field = {
  hasLossyText: true,
  read: rest,
  text: octets => setBits(octets).map(typeText).join(' '),
  parse: words =>
    parseBits(words, 'a type below 128', raw => {
      const type = parseType(raw)
      return type !== undefined && type < 128 ? type : undefined
    }),
}

const protocols: Readonly<Record<string, number>> = { tcp: 6, udp: 17 }
/** Services that zone files name; all others are written as port numbers. */
const services: Readonly<Record<string, number>> = {
  echo: 7,
  discard: 9,
  daytime: 13,
  'ftp-data': 20,
  ftp: 21,
  ssh: 22,
  telnet: 23,
  smtp: 25,
  time: 37,
  domain: 53,
  tftp: 69,
  gopher: 70,
  finger: 79,
  http: 80,
  www: 80,
  pop3: 110,
  sunrpc: 111,
  nntp: 119,
  ntp: 123,
  imap: 143,
  imap2: 143,
  snmp: 161,
  https: 443,
}

/** WKS has a protocol and ports (RFC 1035 §3.4.2). */
export const wellKnownServices: Field = {
  hasLossyText: true,
  read: rest,
  text: octets => [octets[0]!, ...setBits(octets.subarray(1))].join(' '),
  parse(words) {
    const code = (table: Readonly<Record<string, number>>, max: number) => (raw: string) => {
      const value = table[raw.toLowerCase()] ?? (/^[0-9]{1,5}$/.test(raw) ? Number(raw) : undefined)
      return value !== undefined && value <= max ? value : undefined
    }
    const protocol = words.parsed('a protocol', code(protocols, 255))
    return concatBytes([Uint8Array.of(protocol), parseBits(words, 'a service', code(services, 65_535))])
  },
}

/** A6 has an IPv6 suffix and the name of its prefix (RFC 2874 §3.1). */
export const prefixedAddress: Field = {
  hasLossyText: true,
  read(reader) {
    const length = reader.u8()
    if (length > 128) throw malformed('A6 with a prefix of more than 128 bits')
    const suffix = reader.take(16 - (length >>> 3))
    return concatBytes([Uint8Array.of(length), suffix, length > 0 ? nameOctets(readName(reader)) : none])
  },
  text(octets) {
    const bytes = 16 - (octets[0]! >>> 3)
    const suffix = addressText(concatBytes([new Uint8Array(16 - bytes), octets.subarray(1, 1 + bytes)]))
    const name = octets.length > 1 + bytes ? nameAsIs.text(octets.subarray(1 + bytes)) : ''
    return [octets[0]!, bytes > 0 ? suffix : '', name].filter(text => text !== '').join(' ')
  },
  parse(words) {
    const length = words.number('a prefix length', 128)
    const suffix = length === 128 ? none : words.parsed('an IPv6 address', parseIpv6)
    const bytes = suffix.slice(length >>> 3)
    if (bytes.length > 0) bytes[0]! &= 0xff >>> (length & 7)
    return concatBytes([Uint8Array.of(length), bytes, length > 0 ? nameAsIs.parse(words) : none])
  },
}

/** Address prefixes have the form `1:192.0.2.0/24 !2:2001:db8::/32` (RFC 3123). */
export const addressPrefixes: Field = {
  hasLossyText: true,
  read(reader, end) {
    const start = reader.at
    while (reader.at < end) {
      reader.take(3)
      reader.take(reader.u8() & 0x7f)
    }
    return Uint8Array.from(reader.bytes.subarray(start, reader.at))
  },
  text(octets) {
    const reader = new Reader(octets)
    const texts: string[] = []
    while (reader.left > 0) {
      const [family, prefix, length] = [reader.u16(), reader.u8(), reader.u8()]
      const address = new Uint8Array(family === 1 ? 4 : 16)
      address.set(reader.take(length & 0x7f).subarray(0, address.length))
      texts.push(`${length > 127 ? '!' : ''}${family}:${addressText(address)}/${prefix}`)
    }
    return texts.join(' ')
  },
  parse(words) {
    const items: Uint8Array[] = []
    while (words.left > 0) items.push(words.parsed('an address prefix', parsePrefix))
    return concatBytes(items)
  },
}

function parsePrefix(raw: string): Uint8Array | undefined {
  const [, not, family, text, bits] = /^(!?)([12]):(.+)\/([0-9]{1,3})$/.exec(raw) ?? []
  const address = text && (family === '1' ? parseIpv4(text) : parseIpv6(text))
  if (!address || Number(bits) > 8 * address.length) return undefined
  const length = address.findLastIndex(octet => octet !== 0) + 1
  const head = Uint8Array.of(0, Number(family), Number(bits), length | (not === '' ? 0 : 0x80))
  return concatBytes([head, address.subarray(0, length)])
}

/** The gateway of IPSECKEY and AMTRELAY is nothing, an address or a name, depending on `type`. */
const gateway = {
  read(reader: Reader, type: number): Uint8Array {
    if (type === 0) return none
    if (type === 3) return nameOctets(readName(reader))
    if (type > 3) throw malformed(`a gateway of type ${type}`)
    return reader.take(type === 1 ? 4 : 16)
  },
  text: (octets: Uint8Array, type: number): string =>
    type === 0 ? '.' : type === 3 ? nameAsIs.text(octets) : addressText(octets),
  parse(words: Words, type: number): Uint8Array {
    if (type === 3) return nameAsIs.parse(words)
    if (type === 0) return words.parsed('"."', raw => (raw === '.' ? none : undefined))
    return words.parsed('a gateway', type === 1 ? parseIpv4 : parseIpv6)
  },
}

/** Precedence, gateway type, algorithm, gateway and key (RFC 4025 §2). */
export const ipsecKey: Field = {
  read(reader, end) {
    const head = reader.take(3)
    return concatBytes([head, gateway.read(reader, head[1]!), rest(reader, end)])
  },
  text(octets) {
    const reader = new Reader(octets)
    const head = reader.take(3)
    const host = gateway.text(gateway.read(reader, head[1]!), head[1]!)
    return `${head.join(' ')} ${host} ${optionalBase64.text(reader.take(reader.left))}`.trimEnd()
  },
  parse(words) {
    const precedence = words.number('a precedence', 255)
    const type = words.number('a gateway type', 3)
    const head = Uint8Array.of(precedence, type, words.number('an algorithm', 255))
    return concatBytes([head, gateway.parse(words, type), optionalBase64.parse(words)])
  },
}

/** Precedence, discovery bit with relay type, and relay (RFC 8777 §4). */
export const amtRelay: Field = {
  read(reader) {
    const head = reader.take(2)
    return concatBytes([head, gateway.read(reader, head[1]! & 0x7f)])
  },
  text(octets) {
    const type = octets[1]! & 0x7f
    return `${octets[0]} ${octets[1]! >>> 7} ${type} ${gateway.text(octets.subarray(2), type)}`
  },
  parse(words) {
    const precedence = words.number('a precedence', 255)
    const discovery = words.number('a discovery bit', 1)
    const type = words.number('a relay type', 3)
    return concatBytes([Uint8Array.of(precedence, (discovery << 7) | type), gateway.parse(words, type)])
  },
}

/** Algorithm, host identity tag, public key and rendezvous servers (RFC 8005 §5). */
export const hostIdentity: Field = {
  hasLossyText: true,
  read(reader, end) {
    const head = reader.take(4)
    const parts = [head, reader.take(head[0]! + ((head[2]! << 8) | head[3]!))]
    while (reader.at < end) parts.push(nameOctets(readName(reader)))
    return concatBytes(parts)
  },
  text(octets) {
    const reader = new Reader(octets)
    const [tagBytes, algorithm, keyBytes] = [reader.u8(), reader.u8(), reader.u16()]
    const texts = [
      String(algorithm),
      toHex(reader.take(tagBytes)).toUpperCase(),
      base64.text(reader.take(keyBytes)),
    ]
    while (reader.left > 0) texts.push(nameAsIs.text(nameOctets(readName(reader))))
    return texts.join(' ')
  },
  parse(words) {
    const algorithm = words.number('an algorithm', 255)
    const tag = words.parsed('a host identity tag', fromHex)
    const key = Buffer.from(words.next('a public key'), 'base64')
    if (tag.length > 255 || key.length === 0) throw syntaxError('HIP needs a tag and a public key')
    const servers: Uint8Array[] = []
    while (words.left > 0) servers.push(nameAsIs.parse(words))
    return concatBytes([Uint8Array.of(tag.length, algorithm), octets16(key.length), tag, key, ...servers])
  },
}

/** A locator or node identifier of ILNP has four groups of hexadecimal digits (RFC 6742). */
export const locator: Field = {
  read: reader => reader.take(8),
  text: octets => [0, 2, 4, 6].map(i => ((octets[i]! << 8) | octets[i + 1]!).toString(16)).join(':'),
  parse: words =>
    words.parsed('four groups of hexadecimal digits', raw => {
      const groups = raw.split(':')
      if (groups.length !== 4 || !groups.every(group => /^[0-9a-f]{1,4}$/i.test(group))) return undefined
      return concatBytes(groups.map(group => octets16(Number.parseInt(group, 16))))
    }),
}

/** DOA without data is written as `-`. */
export const dashedBase64: Field = {
  read: rest,
  text: octets => (octets.length === 0 ? '-' : base64.text(octets)),
  parse(words) {
    if (words.peek() !== '-') return base64.parse(words)
    words.next('-')
    return none
  },
}

/** RFC 9859 §2.1 defines the schemes of DSYNC. */
export const syncScheme = coded('a scheme', 1, { NOTIFY: 1 })
