// HPACK (RFC 7541): compression of header fields, both directions, each with its bounded table.
//
// Each block must be decoded to its end, even if its fields exceed the limits, because it changes the table that later
// blocks use. So a long list is truncated and marked as truncated. Invalid bytes end the connection (§4.2, RFC 9113
// §4.3), because afterwards the tables of both sides differ.

import { type CookielessHost, needsNoCookies } from '../semantics/cookieless-host.ts'
import { memoized } from '../semantics/memoized.ts'
import {
  type Field,
  type IngressResponse,
  type PreparedResponse,
  preparedPart,
} from '../semantics/message.ts'
import { RecentFields } from '../semantics/recent-fields.ts'
import { huffmanDecode } from './huffman.ts'
import { connectionFields } from './parse-request.ts'

/** Appendix A. */
const fixed: readonly Field[] = [
  [':authority', ''],
  [':method', 'GET'],
  [':method', 'POST'],
  [':path', '/'],
  [':path', '/index.html'],
  [':scheme', 'http'],
  [':scheme', 'https'],
  ...['200', '204', '206', '304', '400', '404', '500'].map(status => [':status', status] as const),
  ['accept-charset', ''],
  ['accept-encoding', 'gzip, deflate'],
  ...['accept-language', 'accept-ranges', 'accept', 'access-control-allow-origin', 'age', 'allow'].map(bare),
  ...['authorization', 'cache-control', 'content-disposition', 'content-encoding'].map(bare),
  ...['content-language', 'content-length', 'content-location', 'content-range', 'content-type'].map(bare),
  ...['cookie', 'date', 'etag', 'expect', 'expires', 'from', 'host', 'if-match'].map(bare),
  ...['if-modified-since', 'if-none-match', 'if-range', 'if-unmodified-since', 'last-modified'].map(bare),
  ...['link', 'location', 'max-forwards', 'proxy-authenticate', 'proxy-authorization', 'range'].map(bare),
  ...['referer', 'refresh', 'retry-after', 'server', 'set-cookie', 'strict-transport-security'].map(bare),
  ...['transfer-encoding', 'user-agent', 'vary', 'via', 'www-authenticate'].map(bare),
]

function bare(name: string): Field {
  return [name, '']
}

const entryOverhead = 32 // §4.1: size of an entry beside its bytes
export const tableBytesDefault = 4096

export class CompressionError extends Error {}

function sizeOf(field: Field): number {
  return field[0].length + field[1].length + entryOverhead
}

/** The dynamic table: a queue, newest first by index (§2.3.2). */
class Table {
  bytesMax = tableBytesDefault
  #entries: Field[] = []
  #head = 0
  #bytes = 0

  /** Index 0 is the newest entry, which follows the static table. */
  at(index: number): Field | undefined {
    return index < this.length ? this.#entries[this.#entries.length - 1 - index] : undefined
  }

  get length(): number {
    return this.#entries.length - this.#head
  }

  /** An entry larger than the table empties it (§4.4). */
  add(field: Field, evicted?: (field: Field) => void): void {
    this.#shrink(this.bytesMax - sizeOf(field), evicted)
    if (sizeOf(field) > this.bytesMax) return
    this.#entries.push(field)
    this.#bytes += sizeOf(field)
  }

  resize(bytesMax: number, evicted?: (field: Field) => void): void {
    this.bytesMax = bytesMax
    this.#shrink(bytesMax, evicted)
  }

  #shrink(bytesMax: number, evicted?: (field: Field) => void): void {
    while (this.length > 0 && this.#bytes > bytesMax) {
      const oldest = this.#entries[this.#head++]!
      this.#bytes -= sizeOf(oldest)
      evicted?.(oldest)
    }
    // Removed entries are dropped in batches, so that each removal takes constant time.
    if (this.#head > 64 && this.#head * 2 > this.#entries.length) {
      this.#entries = this.#entries.slice(this.#head)
      this.#head = 0
    }
  }
}

export interface Decoded {
  readonly fields: readonly Field[]
  /** Whether fields are missing because the list exceeds a limit. */
  readonly isTruncated: boolean
  /** Size of the fields as HTTP/1 text. */
  readonly listBytes: number
}

export interface Bounds extends CookielessHost {
  /** Size of the fields as HTTP/1 text. */
  readonly listBytesMax: number
  /** Browsers split the Cookie field into one for each cookie (RFC 9113 §8.2.3). These count as one field. */
  readonly fieldsMax: number
}

const noBytes: Buffer = Buffer.alloc(0)

export class Decoder {
  readonly #table = new Table()
  readonly #bounds: Bounds
  #bytes = noBytes
  #at = 0

  constructor(bounds: Bounds) {
    this.#bounds = bounds
  }

  /** Decodes a whole header block. Throws CompressionError. */
  decode(bytes: Buffer): Decoded {
    this.#bytes = bytes
    this.#at = 0
    const { listBytesMax, fieldsMax } = this.#bounds
    const fields: Field[] = []
    let listBytes = 0
    let fieldCount = 0
    let cookieBytes = 0
    let isTruncated = false
    let isFirst = true
    while (this.#at < bytes.length) {
      const byte = bytes[this.#at]!
      if ((byte & 0xe0) === 0x20) {
        if (!isFirst) throw new CompressionError('table size update after a field (§4.2)')
        const bytesMax = this.#integer(5)
        if (bytesMax > tableBytesDefault) throw new CompressionError('table size above the limit (§6.3)')
        this.#table.resize(bytesMax)
        continue
      }
      isFirst = false
      const field = byte & 0x80 ? this.#entry(this.#integer(7)) : this.#literal(byte)
      const name = field[0]
      const value = field[1]
      const isCookie = name === 'cookie'
      const isCrumb = isCookie && cookieBytes > 0
      const fieldBytes = value.length + (isCrumb ? 2 : name.length + 4)
      listBytes += fieldBytes
      if (isCookie) cookieBytes += fieldBytes
      if (!isCrumb) fieldCount++
      isTruncated ||= listBytes - cookieBytes > listBytesMax || fieldCount > fieldsMax
      if (!isTruncated && !(isCookie && listBytes > listBytesMax)) fields.push(field)
    }
    this.#bytes = noBytes
    if (isTruncated || listBytes <= listBytesMax) return { fields, isTruncated, listBytes }
    return {
      fields: fields.filter(([name]) => name !== 'cookie'),
      isTruncated: !needsNoCookies(this.#bounds, fields),
      listBytes: listBytes - cookieBytes,
    }
  }

  #literal(byte: number): Field {
    const indexed = (byte & 0x40) !== 0
    const index = this.#integer(indexed ? 6 : 4)
    const name = index === 0 ? this.#text() : this.#entry(index)[0]
    const field = [name, this.#text()] as const
    if (indexed) this.#table.add(field)
    return field
  }

  #entry(index: number): Field {
    const field = index <= fixed.length ? fixed[index - 1] : this.#table.at(index - fixed.length - 1)
    if (field === undefined) throw new CompressionError(`no table entry ${index} (§2.3.3)`)
    return field
  }

  #byte(): number {
    const byte = this.#bytes[this.#at++]
    if (byte === undefined) throw new CompressionError('header block too short')
    return byte
  }

  /** §5.1, up to 28 bits beyond the prefix. */
  #integer(prefixBits: number): number {
    const mask = (1 << prefixBits) - 1
    let value = this.#byte() & mask
    if (value < mask) return value
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#byte()
      value += (byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
    throw new CompressionError('integer too large (§5.1)')
  }

  #text(): string {
    const coded = (this.#bytes[this.#at] ?? 0) >= 0x80
    const length = this.#integer(7)
    const end = this.#at + length
    if (end > this.#bytes.length) throw new CompressionError('string too short (§5.2)')
    const text = coded
      ? huffmanDecode(this.#bytes, this.#at, end)
      : this.#bytes.toString('latin1', this.#at, end)
    this.#at = end
    if (text === undefined) throw new CompressionError('invalid Huffman code (§5.2)')
    return text
  }
}

/** Fields that differ in nearly every response: their entries would evict others and never be reused. */
const notIndexed = new Set([
  'age',
  'content-length',
  'content-range',
  'etag',
  'expires',
  'last-modified',
  'location',
  'set-cookie',
  'x-inxt-request-id',
  'x-ipfs-path',
  'x-ipfs-roots',
  'x-request-id',
])

/** Returns how the fields of a name are sent. */
const encodingOf = memoized(text => {
  const name = text.toLowerCase()
  return {
    name,
    /** The index in the static table, or 0. */
    index: fixed.findIndex(field => field[0] === name) + 1,
    isRepeated: !notIndexed.has(name),
    isDropped: connectionFields.has(name),
  }
})

const fixedStatuses = new Map(
  fixed.flatMap(([name, value], i) => (name === ':status' ? [[Number(value), i + 1]] : [])),
)

/** The header of a response, or trailers without `status`. */
export type Head = Partial<Pick<IngressResponse, 'status'>> & PreparedResponse

/**
 * Values are not Huffman-coded. Repeated ones are in the table, and for the others the code would save some 50 bytes of
 * a response and take a tenth of its CPU time.
 */
export class Encoder {
  readonly #table = new Table()
  /** By name and value, the number of each entry, counted from the first one ever added. */
  readonly #numbers = new Map<string, Map<string, number>>()
  readonly #recentNumbers = new RecentFields<number>()
  #added = 0
  #announcedSize = tableBytesDefault
  /** The smallest size since the last block, which the next block must announce first (§4.2). */
  #smallestSize = tableBytesDefault

  /** The client's SETTINGS_HEADER_TABLE_SIZE. The encoder uses at most the default. */
  resize(bytesMax: number): void {
    const size = Math.min(bytesMax, tableBytesDefault)
    this.#smallestSize = Math.min(this.#smallestSize, size)
    this.#table.resize(size, this.#forget)
  }

  /** Writes names in lower case, and leaves out fields about the connection (RFC 9113 §8.2.2). */
  encode(head: Head): Buffer {
    const { status, fields } = head
    const prepared = preparedPart(head)
    const first = prepared === undefined ? '' : (prepared.derived.http2 ??= literals(prepared.fields))
    const skipped = prepared?.fields.length ?? 0
    const start = reserve(fields, skipped, first.length + 32)
    const { bytesMax } = this.#table
    if (this.#smallestSize < bytesMax) writeInteger(0x20, 5, this.#smallestSize)
    if (this.#smallestSize < bytesMax || this.#announcedSize !== bytesMax) writeInteger(0x20, 5, bytesMax)
    this.#announcedSize = this.#smallestSize = bytesMax
    if (status !== undefined) {
      const index = fixedStatuses.get(status)
      if (index === undefined) this.#field(':status', `${status}`)
      else writeInteger(0x80, 7, index)
    }
    if (first !== '') at += slab.write(first, at, 'latin1')
    for (let i = skipped; i < fields.length; i++) {
      const recent = this.#recentNumbers.get(fields, i)
      if (recent !== undefined && this.#added - recent <= this.#table.length) this.#indexed(recent)
      else {
        const number = this.#field(fields[i]![0], fields[i]![1])
        if (number !== undefined) this.#recentNumbers.set(fields, i, number)
      }
    }
    return slab.subarray(start, at)
  }

  #indexed(number: number): void {
    writeInteger(0x80, 7, fixed.length + this.#added - number)
  }

  /** Returns the number of the field's entry in the table, if it has one. */
  #field(text: string, value: string): number | undefined {
    const { name, index, isRepeated, isDropped } = encodingOf(text)
    if (isDropped) return undefined
    // The remaining lifetime of a cached response changes each second.
    const isIndexed = isRepeated && !(name === 'cache-status' && value.includes('ttl='))
    const number = isIndexed ? this.#numbers.get(name)?.get(value) : undefined
    if (number !== undefined) {
      this.#indexed(number)
      return number
    }
    const isAdded = isIndexed && name.length + value.length + entryOverhead <= this.#table.bytesMax / 4
    if (isAdded) writeInteger(0x40, 6, index)
    else writeInteger(0, 4, index)
    if (index === 0) writeText(name)
    writeText(value)
    if (!isAdded) return undefined
    this.#table.add([name, value], this.#forget)
    const values = this.#numbers.get(name) ?? new Map<string, number>()
    this.#numbers.set(name, values.set(value, this.#added))
    return this.#added++
  }

  readonly #forget = (field: Field): void => {
    const values = this.#numbers.get(field[0])!
    values.delete(field[1])
    if (values.size === 0) this.#numbers.delete(field[0])
  }
}

/** All encoders write their blocks one after the other into a slab, because a buffer for each one would cost more. */
const slabBytes = 16 * 1024
let slab = Buffer.alloc(0)
let at = 0

/** Makes room for the fields after the `skipped` ones and for `moreBytes`. Returns where they will begin. */
function reserve(fields: readonly Field[], skipped: number, moreBytes: number): number {
  let sizeMax = moreBytes
  for (let i = skipped; i < fields.length; i++) sizeMax += sizeOf(fields[i]!)
  if (slab.length - at < sizeMax) [slab, at] = [Buffer.allocUnsafeSlow(Math.max(slabBytes, sizeMax)), 0]
  return at
}

/** Encodes fields without the dynamic table, so the result is right for every connection. */
function literals(fields: readonly Field[]): string {
  const parts: string[] = []
  for (const field of fields) parts.push(literalNameOf(field[0]), encodedLength(field[1].length), field[1])
  return parts.join('')
}

const literalNameOf = memoized(text => {
  const { name, index } = encodingOf(text)
  const start = reserve([], 0, name.length + 16)
  writeInteger(0, 4, index)
  if (index === 0) writeText(name)
  return slab.toString('latin1', start, at)
})

function encodedLength(length: number): string {
  if (length < 0x7f) return String.fromCharCode(length)
  const start = reserve([], 0, 8)
  writeInteger(0, 7, length)
  return slab.toString('latin1', start, at)
}

function writeInteger(pattern: number, prefixBits: number, value: number): void {
  const mask = (1 << prefixBits) - 1
  slab[at++] = pattern | Math.min(value, mask)
  if (value < mask) return
  let left = value - mask
  for (; left >= 0x80; left >>>= 7) slab[at++] = (left & 0x7f) | 0x80
  slab[at++] = left
}

/** Length up to which a loop copies faster than `write`. */
const loopCharactersMax = 24

function writeText(text: string): void {
  writeInteger(0, 7, text.length)
  if (text.length > loopCharactersMax) at += slab.write(text, at, 'latin1')
  else for (let i = 0; i < text.length; i++) slab[at++] = text.charCodeAt(i)
}
