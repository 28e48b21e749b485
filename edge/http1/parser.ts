// Parses the requests on an HTTP/1 connection, one at a time, from chunks of any size.
//
// A state machine without socket and clock. After each request it keeps the following bytes until `next`: pipelined
// requests are answered one after the other, because in parallel one packet could start hundreds of fetches. The caller
// bounds the kept bytes by not reading the socket while `isWaiting`.

import { discardedCookieBytesMax } from '../../base/limits/head-sizes.ts'
import { type CookielessHost, needsNoCookies } from '../semantics/cookieless-host.ts'
import type { Field } from '../semantics/message.ts'
import { type Head, InvalidRequest, parseFields, parseHead, tooManyFields } from './parse-head.ts'

export type ParserEvent =
  | { readonly kind: 'head'; readonly head: Head }
  | { readonly kind: 'data'; readonly bytes: Buffer }
  | { readonly kind: 'ended'; readonly trailers: readonly Field[] }
  /** The connection can only be closed after this event. */
  | { readonly kind: 'invalid'; readonly error: InvalidRequest }

export interface ParserOptions extends CookielessHost {
  readonly headBytesMax: number
  readonly fieldsMax: number
}

/** The size line of a chunk (RFC 9112 §7.1): up to 4 GiB, with extensions but without spaces. */
const chunkLine =
  /^([0-9a-fA-F]{1,8})((?:;[!#$%&'*+\-.^_`|~0-9A-Za-z]+(?:=(?:[!#$%&'*+\-.^_`|~0-9A-Za-z]+|"[\x20-\x7e]*"))?)*)\r$/
/** Some servers pad sizes with zeros. */
const paddedChunkLine = new RegExp(`^0*${chunkLine.source.slice(1)}`)
/** What nginx accepts too: blanks, any extension, or no CR. Parsers disagree about an extension without the CR. */
const sloppyChunkLine = /^0*([0-9a-fA-F]{1,8})[ \t]*(|;[\t\x20-\x7e\x80-\xff]*(?=\r))\r?$/
const chunkLineBytesMax = 256
/** Maximum size of all chunk extensions of a body. None has a meaning here. */
const extensionBytesMax = 16 * 1024
const cr = 0x0d
const lf = 0x0a
const empty = Buffer.alloc(0)
const bareLine = 'A line ends without a carriage return.'
const tooLong = 'The request line or the header fields are too long.'
const endWithoutTrailers: ParserEvent = { kind: 'ended', trailers: [] }

type State =
  'head' | 'cookie' | 'length' | 'chunk size' | 'chunk' | 'chunk end' | 'trailers' | 'waiting' | 'failed'

export class Http1Parser {
  /** Whether the chunks of a response have departed from the syntax. */
  isSloppy = false
  readonly #options: ParserOptions
  #state: State = 'head'
  #rest: Buffer = empty
  #head: Head | undefined
  /** Missing bytes of the present body or chunk. */
  #missingBytes = 0
  #extensionBytes = 0
  #isForResponse = false
  /** Whether the one empty line that may precede a request was skipped. */
  #hasSkippedLine = false
  /** The Cookie line of a head that is too long: where it begins, and how much of it is discarded. */
  #cookie: { readonly at: number; bytes: number } | undefined

  constructor(options: ParserOptions) {
    this.#options = options
  }

  /** Returns a parser for the chunks and trailers of one response. */
  static forChunksOfResponse(options: ParserOptions): Http1Parser {
    const parser = new Http1Parser(options)
    parser.#state = 'chunk size'
    parser.#isForResponse = true
    return parser
  }

  /** A request is complete, and the next one is not parsed before `next`. */
  get isWaiting(): boolean {
    return this.#state === 'waiting'
  }

  /** Whether part of a request has arrived. */
  get hasBegun(): boolean {
    return this.#state !== 'head' || this.#rest.length > 0
  }

  get heldBytes(): number {
    return this.#rest.length
  }

  /** Size of the last head, which is kept until `forgetHead`. */
  get lastHeadBytes(): number {
    return this.#head?.text.length ?? 0
  }

  /** Frees the memory of the last head, which makes parsing a similar one faster. */
  forgetHead(): void {
    this.#head = undefined
  }

  receive(bytes: Buffer): ParserEvent[] {
    if (this.#state === 'failed') return []
    this.#rest = this.#rest.length === 0 ? bytes : Buffer.concat([this.#rest, bytes])
    return this.#run()
  }

  /** Continues with the next request. */
  next(): ParserEvent[] {
    if (this.#state === 'waiting') this.#state = 'head'
    return this.#run()
  }

  /** The bytes after the request. Parsing ends, because another protocol follows. */
  takeRest(): Buffer {
    const rest = this.#rest
    this.#state = 'failed'
    this.#rest = empty
    return rest
  }

  #run(): ParserEvent[] {
    const events: ParserEvent[] = []
    try {
      while (this.#step(events)) {}
    } catch (error) {
      if (!(error instanceof InvalidRequest)) throw error
      this.#state = 'failed'
      this.#rest = empty
      events.push({ kind: 'invalid', error })
    }
    return events
  }

  /** Parses one part of a request. False if more bytes are needed. */
  #step(events: ParserEvent[]): boolean {
    if (this.#state === 'head') return this.#readHead(events)
    if (this.#state === 'length' || this.#state === 'chunk') return this.#body(events)
    if (this.#state === 'chunk size') return this.#chunkSize()
    if (this.#state === 'chunk end') return this.#chunkEnd()
    if (this.#state === 'cookie') return this.#discardCookie(this.#cookie!)
    return this.#state === 'trailers' && this.#trailers(events)
  }

  #readHead(events: ParserEvent[]): boolean {
    // RFC 9112 §2.2: old clients send an empty line after a body, which is skipped before the next request.
    if (!this.#hasSkippedLine && this.#rest.length >= 2 && this.#rest[0] === cr && this.#rest[1] === lf) {
      this.#rest = this.#rest.subarray(2)
      this.#hasSkippedLine = true
    }
    if (this.#rest.length === 0) return false
    const sole = this.#soleHead()
    const firstEnd = sole === undefined ? this.#rest.indexOf(lf) : -1
    const isBare = firstEnd > 0 && this.#rest[firstEnd - 1] !== cr
    const text = sole ?? (isBare ? this.#bareBlock() : this.#block())
    if (text === undefined) return this.#state === 'cookie'
    const head = parseHead(text, this.#options.fieldsMax, this.#head)
    if (this.#cookie !== undefined) {
      if (!needsNoCookies(this.#options, head.fields)) throw new InvalidRequest(431, tooLong)
      this.#cookie = undefined
    }
    if (isBare && head.body !== 0) throw new InvalidRequest(400, bareLine)
    this.#head = head
    events.push({ kind: 'head', head })
    this.#extensionBytes = 0
    this.#hasSkippedLine = false
    if (head.body === 'chunked') this.#state = 'chunk size'
    else this.#expect(head.body, events)
    return true
  }

  /** Takes the usual input, one whole head and nothing else. Searching a string costs less than searching a buffer. */
  #soleHead(): string | undefined {
    const rest = this.#rest
    if (rest.length > this.#options.headBytesMax || rest[rest.length - 1] !== lf) return undefined
    const text = rest.toString('latin1')
    const end = text.indexOf('\r\n\r\n')
    if (end === -1 || end + 4 !== text.length || text[text.indexOf('\n') - 1] !== '\r') return undefined
    this.#rest = empty
    return text.slice(0, end)
  }

  #expect(bytes: number, events: ParserEvent[]): void {
    this.#missingBytes = bytes
    this.#state = bytes === 0 ? 'waiting' : 'length'
    if (bytes === 0) events.push(endWithoutTrailers)
  }

  #body(events: ParserEvent[]): boolean {
    const bytes = this.#rest.subarray(0, this.#missingBytes)
    if (bytes.length === 0) return false
    events.push({ kind: 'data', bytes })
    // The reader of the body may move a whole buffer to another thread.
    this.#rest = bytes.length === this.#rest.length ? empty : this.#rest.subarray(bytes.length)
    this.#missingBytes -= bytes.length
    if (this.#missingBytes > 0) return false
    if (this.#state === 'chunk') this.#state = 'chunk end'
    else this.#expect(0, events)
    return true
  }

  #chunkSize(): boolean {
    const end = this.#rest.subarray(0, chunkLineBytesMax).indexOf(lf)
    if (end === -1) {
      if (this.#rest.length >= chunkLineBytesMax) throw new InvalidRequest(400, 'A chunk has no size line.')
      return false
    }
    const text = this.#rest.toString('latin1', 0, end)
    let line = (this.#isForResponse ? paddedChunkLine : chunkLine).exec(text)
    if (line === null && this.#isForResponse) {
      this.isSloppy = true
      line = sloppyChunkLine.exec(text)
    }
    if (line === null) throw new InvalidRequest(400, 'The size line of a chunk is not valid.')
    this.#extensionBytes += line[2]!.length
    if (this.#extensionBytes > extensionBytesMax)
      throw new InvalidRequest(400, 'The chunk extensions are too long.')
    this.#missingBytes = Number.parseInt(line[1]!, 16)
    this.#rest = this.#rest.subarray(this.#missingBytes === 0 ? end - 1 : end + 1)
    this.#state = this.#missingBytes === 0 ? 'trailers' : 'chunk'
    return true
  }

  #chunkEnd(): boolean {
    if (this.#isForResponse && this.#rest[0] === lf) {
      this.isSloppy = true
      this.#rest = this.#rest.subarray(1)
      this.#state = 'chunk size'
      return true
    }
    if (this.#rest.length > 0 && this.#rest[0] !== cr)
      throw new InvalidRequest(400, 'A chunk is longer than its size.')
    if (this.#rest.length < 2) return false
    if (this.#rest[1] !== lf) throw new InvalidRequest(400, 'A chunk is longer than its size.')
    this.#rest = this.#rest.subarray(2)
    this.#state = 'chunk size'
    return true
  }

  /** The line break before the first trailer is kept, so that a missing trailer section looks like an empty one. */
  #trailers(events: ParserEvent[]): boolean {
    const text = this.#isForResponse ? this.#trailersOfResponse() : this.#block()
    if (text === undefined) return false
    const trailers = parseFields(text.slice(2), this.#options.fieldsMax)
    events.push({
      kind: 'ended',
      trailers: trailers.filter(([name]) => !forbiddenTrailers.has(name.toLowerCase())),
    })
    this.#state = 'waiting'
    return true
  }

  /** Like `#block`, with line ends of either kind. The first byte is the one before the size line's LF. */
  #trailersOfResponse(): string | undefined {
    const text = this.#rest.toString('latin1', 1, this.#options.headBytesMax)
    const found = /\r?\n\r?\n/.exec(text)
    if (found === null) {
      if (this.#rest.length < this.#options.headBytesMax) return undefined
      throw new InvalidRequest(431, 'The trailers are too long.')
    }
    const end = found.index + found[0].length
    this.isSloppy ||= /[^\r]\n/.test(text.slice(0, end))
    this.#rest = this.#rest.subarray(1 + end)
    return text.slice(0, found.index).replace(/\r?\n/g, '\r\n')
  }

  /**
   * Like `#block`, for a head whose lines all end without a carriage return, as scripts and small devices send it
   * (RFC 9112 §2.2). Mixed line ends are rejected, because another server could see another request in them.
   */
  #bareBlock(): string | undefined {
    const found = this.#rest.indexOf('\n\n')
    const end = found === -1 ? this.#rest.length : found
    if (this.#rest.subarray(0, end).includes(cr)) throw new InvalidRequest(400, bareLine)
    if (end >= this.#options.headBytesMax) throw new InvalidRequest(431, 'The header fields are too long.')
    if (found === -1) {
      this.#checkStart(this.#rest[0]!)
      return undefined
    }
    const text = this.#rest.toString('latin1', 0, found).replaceAll('\n', '\r\n')
    this.#rest = found + 2 === this.#rest.length ? empty : this.#rest.subarray(found + 2)
    return text
  }

  /** The text before the next empty line; undefined if that has not arrived. */
  #block(): string | undefined {
    if (this.#rest.length === 0) return undefined
    const found = this.#rest.indexOf('\r\n\r\n')
    if (found !== -1 && found + 4 <= this.#options.headBytesMax) {
      const text = this.#rest.toString('latin1', 0, found)
      this.#rest = found + 4 === this.#rest.length ? empty : this.#rest.subarray(found + 4)
      return text
    }
    this.#checkPartial()
    return undefined
  }

  /** Rejects early what cannot become a valid header, because its sender would wait for a response. */
  #checkPartial(): void {
    const { headBytesMax, fieldsMax } = this.#options
    const bytes = this.#rest.subarray(0, headBytesMax)
    // This loop runs for each packet, and would take milliseconds for thousands of short lines.
    for (let at = bytes.indexOf(lf), fields = 0; at !== -1; at = bytes.indexOf(lf, at + 1), fields++) {
      if (at === 0 || bytes[at - 1] !== cr) throw new InvalidRequest(400, bareLine)
      if (fields > fieldsMax) throw tooManyFields(fieldsMax)
    }
    if (this.#rest.length >= headBytesMax) {
      if (this.#findCookie(bytes)) return
      const line = bytes.indexOf('\r\n') === -1 && this.#state === 'head'
      throw new InvalidRequest(line ? 414 : 431, tooLong)
    }
    if (this.#state !== 'head' || bytes.length === 0) return
    const mayBeEmptyLine = bytes[0] === cr && bytes.length === 1 && !this.#hasSkippedLine
    if (!mayBeEmptyLine) this.#checkStart(bytes[0]!)
  }

  /** Begins to discard the Cookie line of a head that is too long. Its host may be named after that line. */
  #findCookie(head: Buffer): boolean {
    if (this.#state !== 'head' || this.#cookie !== undefined || this.#options.cookielessHost === undefined)
      return false
    const found = head.toString('latin1').search(/\r\ncookie:/i)
    if (found === -1) return false
    this.#cookie = { at: found + 2, bytes: 0 }
    this.#state = 'cookie'
    return true
  }

  #discardCookie(cookie: { readonly at: number; bytes: number }): boolean {
    const rest = this.#rest
    const end = rest.indexOf(lf, cookie.at)
    // The last byte stays, because it may be the line's carriage return.
    const next = end === -1 ? rest.length - 1 : end + 1
    cookie.bytes += next - cookie.at
    if (cookie.bytes > discardedCookieBytesMax) throw new InvalidRequest(431, tooLong)
    if (end !== -1 && rest[end - 1] !== cr) throw new InvalidRequest(400, bareLine)
    this.#rest = Buffer.concat([rest.subarray(0, cookie.at), rest.subarray(next)])
    if (end !== -1) this.#state = 'head'
    return end !== -1
  }

  #checkStart(first: number): void {
    if (first <= 0x20 || first >= 0x7f) throw new InvalidRequest(400, 'The request is not HTTP.')
  }
}

/** RFC 9110 §6.5.1: fields for framing, routing and authorization are not allowed as trailers. */
const forbiddenTrailers = new Set([
  'content-length',
  'transfer-encoding',
  'trailer',
  'host',
  'te',
  'connection',
  'content-encoding',
  'content-type',
  'content-range',
  'authorization',
  'cookie',
  'set-cookie',
  'cache-control',
  'expect',
])
