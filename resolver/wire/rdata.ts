// Record data: structured for the few types that the server creates or follows, octets for all others.
// `record-layouts.ts` validates and decompresses known types; data of unknown types stays as received (RFC 3597).
//
// A `kind` is a structure, not a type: NS and CNAME both have kind `host`. Only these types, MX and SOA contain names
// that may be compressed on the wire (RFC 3597 §4); names in other types stay within their octets.

import { concatBytes, equalBytes } from '../../base/bytes.ts'
import { assert, isFault } from '../../base/fault.ts'
import { classes, types } from './codes.ts'
import { type Name, nameOctets, readName } from './name.ts'
import { malformed, Reader } from './reader.ts'
import { canonicalOctets, parseOctets, takeOctets } from './record-layouts.ts'
import { octets16, type Writer } from './writer.ts'
import { syntaxError, type Words } from './zone-file-words.ts'

export interface EdnsOption {
  readonly code: number
  readonly bytes: Uint8Array
}

/** SOA data (RFC 1035 §3.3.13). */
export interface Authority {
  readonly kind: 'authority'
  readonly primary: Name
  readonly mailbox: Name
  readonly serial: number
  readonly refreshS: number
  readonly retryS: number
  readonly expireS: number
  /** Negative caching TTL (RFC 2308 §4). */
  readonly negativeS: number
}

export type RecordData =
  | { readonly kind: 'address'; readonly bytes: Uint8Array }
  | { readonly kind: 'host'; readonly host: Name }
  | { readonly kind: 'exchange'; readonly preference: number; readonly host: Name }
  | Authority
  | { readonly kind: 'text'; readonly strings: readonly Uint8Array[] }
  | { readonly kind: 'options'; readonly options: readonly EdnsOption[] }
  | { readonly kind: 'raw'; readonly bytes: Uint8Array }

/** Reads exactly the `length` octets that the record announced. Throws a Fault. */
export function readData(reader: Reader, type: number, classCode: number, length: number): RecordData {
  const end = reader.at + length
  if (length > reader.left) throw malformed('record data runs past the end')
  const data = readKind(reader, type, classCode, end)
  if (reader.at !== end) throw malformed('record data does not have the length it claims')
  return data
}

function readKind(reader: Reader, type: number, classCode: number, end: number): RecordData {
  switch (type) {
    case types.A:
    case types.AAAA:
      // RFC 1035 §3.4.1 defines addresses for class IN only.
      if (classCode !== classes.IN) break
      return { kind: 'address', bytes: reader.take(type === types.A ? 4 : 16) }
    case types.NS:
    case types.CNAME:
    case types.PTR:
      return { kind: 'host', host: readName(reader) }
    case types.MX:
      return { kind: 'exchange', preference: reader.u16(), host: readName(reader) }
    case types.SOA:
      return readAuthority(reader)
    case types.TXT:
      return { kind: 'text', strings: readStrings(reader, end) }
    case types.OPT:
      return { kind: 'options', options: readOptions(reader, end) }
  }
  const known = type !== types.A && type !== types.AAAA
  return { kind: 'raw', bytes: known ? takeOctets(reader, type, end) : reader.take(end - reader.at) }
}

function readAuthority(reader: Reader): Authority {
  return {
    kind: 'authority',
    primary: readName(reader),
    mailbox: readName(reader),
    serial: reader.u32(),
    refreshS: reader.u32(),
    retryS: reader.u32(),
    expireS: reader.u32(),
    negativeS: reader.u32(),
  }
}

function readStrings(reader: Reader, end: number): Uint8Array[] {
  const strings: Uint8Array[] = []
  while (reader.at < end) strings.push(reader.take(reader.u8()))
  if (strings.length === 0) throw malformed('TXT without a string')
  return strings
}

/** Reads the options of an OPT record up to `end`. Throws a Fault. */
export function readOptions(reader: Reader, end: number): EdnsOption[] {
  if (reader.at >= end) return []
  // Most queries have one option, and an array that begins empty grows to room for 17.
  const options = [readOption(reader)]
  while (reader.at < end) options.push(readOption(reader))
  return options
}

function readOption(reader: Reader): EdnsOption {
  return { code: reader.u16(), bytes: reader.take(reader.u16()) }
}

/** Returns the uncompressed wire form, with the case of names kept. */
export function dataOctets(data: RecordData): Uint8Array {
  switch (data.kind) {
    case 'address':
    case 'raw':
      return data.bytes
    case 'host':
      return nameOctets(data.host)
    case 'exchange':
      return concatBytes([octets16(data.preference), nameOctets(data.host)])
    case 'authority': {
      const { primary, mailbox, serial, refreshS, retryS, expireS, negativeS } = data
      const numbers = Buffer.alloc(20)
      for (const [i, number] of [serial, refreshS, retryS, expireS, negativeS].entries()) {
        numbers.writeUInt32BE(number, 4 * i)
      }
      return concatBytes([nameOctets(primary), nameOctets(mailbox), numbers])
    }
    case 'text':
      return concatBytes(data.strings.flatMap(string => [Uint8Array.of(string.length), string]))
    case 'options':
      return concatBytes(
        data.options.flatMap(({ code, bytes }) => [octets16(code), octets16(bytes.length), bytes]),
      )
  }
}

/** The canonical form, which is signed and compared (RFC 4034 §6.2). */
export function canonicalData(data: RecordData, type: number): Uint8Array {
  return canonicalOctets(dataOctets(data), type)
}

/** Types whose data is structured in class IN. */
const structured = new Set<number>([
  types.A,
  types.AAAA,
  types.NS,
  types.CNAME,
  types.PTR,
  types.MX,
  types.SOA,
  types.TXT,
])

/** Parses data of class IN from a zone file. Throws Fault `config/invalid` or `name/invalid`. */
export function parseData(words: Words, type: number): RecordData {
  const generic = words.peek() === '\\#'
  const octets = parseOctets(words, type)
  if (!generic && !structured.has(type)) return { kind: 'raw', bytes: octets }
  try {
    const data = readData(new Reader(octets), type, classes.IN, octets.length)
    if (equalBytes(dataOctets(data), octets)) return data
  } catch (error) {
    if (!isFault(error, 'bytes/malformed')) throw error
    throw syntaxError(error.message.replace('DNS message: ', ''))
  }
  throw syntaxError('a name in the data is compressed')
}

/** Writes the length and the data. */
export function writeData(writer: Writer, data: RecordData): void {
  const lengthAt = writer.at
  writer.u16(0)
  writeKind(writer, data)
  writer.patch16(lengthAt, writer.at - lengthAt - 2)
}

function writeKind(writer: Writer, data: RecordData): void {
  switch (data.kind) {
    case 'address':
    case 'raw':
      writer.put(data.bytes)
      return
    case 'host':
      writer.name(data.host)
      return
    case 'exchange':
      writer.u16(data.preference)
      writer.name(data.host)
      return
    case 'authority':
      writer.name(data.primary)
      writer.name(data.mailbox)
      writer.u32(data.serial)
      writer.u32(data.refreshS)
      writer.u32(data.retryS)
      writer.u32(data.expireS)
      writer.u32(data.negativeS)
      return
    case 'text':
      for (const string of data.strings) {
        assert(string.length <= 255, 'a TXT string has at most 255 octets')
        writer.u8(string.length)
        writer.put(string)
      }
      return
    case 'options':
      for (const option of data.options) {
        writer.u16(option.code)
        writer.u16(option.bytes.length)
        writer.put(option.bytes)
      }
  }
}
