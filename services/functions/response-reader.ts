// Reads HTTP/1.1 responses (RFC 9112) from chunks of any size, for runtime-client.ts.

import type { Field } from '../../edge/semantics/message.ts'

/** Bytes of the body, or how its end is found. */
type Framing = number | 'chunked' | 'until closed'

export interface ResponseHead {
  readonly status: number
  readonly fields: readonly Field[]
  readonly framing: Framing
  /** Where the body begins. */
  readonly end: number
  /** The connection ends after this response. */
  readonly isLast: boolean
}

const headBytesMax = 64 * 1024
const sizeLineMax = 1024
/** Response heads that are remembered for a site. */
const knownMax = 100
const knownBytesMax = 1024

function parseHead(text: string, method: string): ResponseHead | 'invalid' {
  const lines = text.split('\r\n')
  const status = /^HTTP\/1\.1 ([1-9]\d\d)(?: |$)/.exec(lines[0]!)?.[1]
  if (status === undefined) return 'invalid'
  const fields: Field[] = []
  let length: string | undefined
  let isChunked = false
  let isLast = false
  for (let i = 1; i < lines.length; i++) {
    const line = lines[i]!
    const colon = line.indexOf(':')
    if (colon <= 0) return 'invalid'
    const [name, value] = [line.slice(0, colon), line.slice(colon + 1).trim()]
    fields.push([name, value])
    if (colon === 14 && name.toLowerCase() === 'content-length') {
      if (length !== undefined || !/^\d{1,15}$/.test(value)) return 'invalid'
      length = value
    } else if (colon === 17 && name.toLowerCase() === 'transfer-encoding') {
      if (value.toLowerCase() !== 'chunked') return 'invalid'
      isChunked = true
    } else if (colon === 10 && name.toLowerCase() === 'connection') isLast = /close/i.test(value)
  }
  if (isChunked && length !== undefined) return 'invalid'
  const code = Number(status)
  const hasNone = method === 'HEAD' || code < 200 || code === 204 || code === 304
  const framing = hasNone ? 0 : isChunked ? 'chunked' : length === undefined ? 'until closed' : Number(length)
  return { status: code, fields, framing, end: text.length + 4, isLast }
}

/** Functions send few different headers, so those of a site are parsed once. */
export class ResponseHeads {
  readonly #known = new Map<string, ResponseHead>()
  /** Comparing its bytes takes less time than making a text of them. */
  #last: { readonly bytes: Buffer; readonly method: string; readonly head: ResponseHead } | undefined

  /** Equal headers are the same object. */
  parse(received: Buffer, method: string): ResponseHead | 'incomplete' | 'invalid' {
    if (this.#last?.method === method) {
      const { bytes, head } = this.#last
      if (received.length >= head.end && received.compare(bytes, 0, head.end, 0, head.end) === 0) return head
    }
    const head = this.#find(received, method)
    if (typeof head === 'object')
      this.#last = { bytes: Buffer.from(received.subarray(0, head.end)), method, head }
    return head
  }

  #find(received: Buffer, method: string): ResponseHead | 'incomplete' | 'invalid' {
    const length = received.indexOf('\r\n\r\n')
    if (length === -1) return received.length > headBytesMax ? 'invalid' : 'incomplete'
    const text = received.toString('latin1', 0, length)
    // A response to HEAD has no body, whatever its header says.
    const key = method === 'HEAD' ? `HEAD ${text}` : text
    const known = this.#known.get(key)
    if (known !== undefined) return known
    const head = parseHead(text, method)
    if (head === 'invalid' || length > knownBytesMax) return head
    if (this.#known.size === knownMax) this.#known.clear()
    this.#known.set(key, head)
    return head
  }
}

/** Removes the framing of a body. */
export class BodyReader {
  /** Missing bytes of the body or of a chunk. */
  #missing: number
  readonly #isChunked: boolean
  /** The beginning of a line between two chunks. */
  #line = ''
  #isAfterChunk = false
  #isLast = false
  hasEnded: boolean

  constructor(framing: Framing) {
    this.#isChunked = framing === 'chunked'
    this.#missing =
      framing === 'chunked' ? 0 : framing === 'until closed' ? Number.POSITIVE_INFINITY : framing
    this.hasEnded = framing === 0
  }

  /** The end of the connection ends only a body without another end. */
  get endsWithConnection(): boolean {
    return this.#missing === Number.POSITIVE_INFINITY
  }

  /** 'invalid' for a wrong chunk, and for bytes behind the end. */
  read(bytes: Buffer): Buffer[] | 'invalid' {
    const parts: Buffer[] = []
    for (let at = 0; at < bytes.length; ) {
      if (this.hasEnded) return 'invalid'
      if (this.#missing > 0) {
        const part = bytes.subarray(at, at + this.#missing)
        parts.push(part)
        at += part.length
        this.#missing -= part.length
        this.hasEnded = this.#missing === 0 && !this.#isChunked
        continue
      }
      const lineEnd = bytes.indexOf(10, at)
      const end = lineEnd === -1 ? bytes.length : lineEnd + 1
      this.#line += bytes.toString('latin1', at, end)
      if (this.#line.length > sizeLineMax) return 'invalid'
      at = end
      if (lineEnd !== -1 && !this.#endLine()) return 'invalid'
    }
    return parts
  }

  /** Ends a size line, the empty line after a chunk, or a trailer, which is dropped. */
  #endLine(): boolean {
    const line = this.#line
    this.#line = ''
    if (!line.endsWith('\r\n')) return false
    if (this.#isLast) {
      this.hasEnded = line === '\r\n'
      return true
    }
    if (line === '\r\n' && this.#isAfterChunk) {
      this.#isAfterChunk = false
      return true
    }
    const size = /^([0-9a-fA-F]{1,8})(?:;|\r\n$)/.exec(line)?.[1]
    if (size === undefined || this.#isAfterChunk) return false
    this.#missing = Number.parseInt(size, 16)
    this.#isLast = this.#missing === 0
    this.#isAfterChunk = !this.#isLast
    return true
  }
}
