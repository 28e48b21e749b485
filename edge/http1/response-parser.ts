// Parses the response to one HTTP/1 request, with the interim responses before it, from pieces of any size.
//
// A state machine without socket and clock. Chunks and trailers are read by the parser for requests. A sloppy
// response is accepted but ends its connection, so that a misread length cannot reach the next visitor.

import { headBytesMax } from '../../base/limits/head-sizes.ts'
import type { Field } from '../semantics/message.ts'
import { InvalidResponse, parseResponseHead, type ResponseHead } from './parse-response-head.ts'
import { Http1Parser } from './parser.ts'
import { repairResponseHead } from './repair-response-head.ts'

export interface ResponseEvents {
  /** Any status from 102 to 199. */
  interim(status: number, fields: readonly Field[]): void
  data(bytes: Buffer): void
}

const limits = { headBytesMax, fieldsMax: 1000 }
const empty = Buffer.alloc(0)
const emptyLine = Buffer.from('\r\n\r\n')
const noFields: readonly Field[] = []

export class ResponseParser {
  /** Head of the final response. */
  head: ResponseHead | undefined
  isComplete = false
  isSloppy = false
  trailers = noFields
  /** The beginning of a head, or what follows a complete response. */
  rest: Buffer = empty
  readonly #events: ResponseEvents
  readonly #isForHead: boolean
  #missingBytes = 0
  #chunks: Http1Parser | undefined

  constructor(method: string, events: ResponseEvents) {
    this.#events = events
    this.#isForHead = method === 'HEAD'
  }

  /** Whether the next bytes on the connection can only be the response to another request. */
  get leavesConnectionClean(): boolean {
    const { head } = this
    if (!this.isComplete || this.rest.length > 0 || !head!.persists || head!.status === 101) return false
    if (this.isSloppy) return false
    // Some servers send the content that they announce, although the method or the status forbids it.
    if (this.#isForHead) return false
    return hasNoContent(head!.status)
      ? head!.body === 0 || head!.body === 'until close'
      : head!.body !== 'until close'
  }

  /** Throws InvalidResponse, after which the connection can only be closed. */
  receive(received: Buffer): void {
    const bytes = this.rest.length === 0 ? received : Buffer.concat([this.rest, received])
    this.rest = empty
    let at = 0
    while (this.head === undefined) {
      at = this.#readHead(bytes, at)
      if (at === -1) return
    }
    if (at === bytes.length) return
    if (this.isComplete) this.rest = bytes.subarray(at)
    else if (this.#chunks !== undefined) this.#readChunks(this.#chunks, bytes.subarray(at))
    else this.#readBody(bytes, at)
  }

  /** Handles a clean close by the server. */
  end(): void {
    if (this.head?.body === 'until close') this.isComplete = true
  }

  /** Returns where the head ends, or -1 if more bytes are needed. */
  #readHead(bytes: Buffer, from: number): number {
    // RFC 9112 §2.2: some servers send an empty line after a body.
    const start = bytes[from] === 0x0d && bytes[from + 1] === 0x0a ? from + 2 : from
    const found = bytes.indexOf(emptyLine, start)
    let end = found + 4
    const fits = found !== -1 && end - start <= limits.headBytesMax
    let head = fits ? validHead(bytes.toString('latin1', start, found)) : undefined
    if (head === undefined) {
      const text = sloppyHead(bytes.toString('latin1', start, start + limits.headBytesMax))
      if (text === undefined) {
        this.rest = bytes.subarray(from)
        return -1
      }
      this.isSloppy = true
      head = parseResponseHead(repairResponseHead(text))
      end = start + text.length
    }
    if (head.status >= 200 || head.status === 101) this.#begin(head)
    else if (head.body !== 0 && head.body !== 'until close')
      throw new InvalidResponse('its interim response announces content')
    else if (head.status > 101) this.#events.interim(head.status, head.fields)
    return end
  }

  #begin(head: ResponseHead): void {
    const { status, body } = head
    this.head = head
    if (this.#isForHead || hasNoContent(status) || body === 0) this.isComplete = true
    else if (body === 'chunked') this.#chunks = Http1Parser.forChunksOfResponse(limits)
    else this.#missingBytes = body === 'until close' ? Number.POSITIVE_INFINITY : body
  }

  #readBody(bytes: Buffer, start: number): void {
    const end = Math.min(bytes.length, start + this.#missingBytes)
    this.#missingBytes -= end - start
    this.isComplete = this.#missingBytes === 0
    if (end < bytes.length) this.rest = bytes.subarray(end)
    this.#events.data(end - start === bytes.length ? bytes : bytes.subarray(start, end))
  }

  #readChunks(chunks: Http1Parser, bytes: Buffer): void {
    for (const event of chunks.receive(bytes)) {
      if (event.kind === 'data') this.#events.data(event.bytes)
      else if (event.kind !== 'ended') throw new InvalidResponse('the chunks of its response are not valid')
      else {
        this.isComplete = true
        this.isSloppy ||= chunks.isSloppy
        this.trailers = event.trailers
        this.rest = chunks.takeRest()
      }
    }
  }
}

const hasNoContent = (status: number): boolean => status === 101 || status === 204 || status === 304

function validHead(text: string): ResponseHead | undefined {
  try {
    return parseResponseHead(text)
  } catch (error) {
    if (error instanceof InvalidResponse) return undefined
    throw error
  }
}

/** Returns the text up to an empty line of any kind. Rejects early what cannot become a head. */
function sloppyHead(text: string): string | undefined {
  if (text !== '\r' && !'HTTP/'.startsWith(text.slice(0, 5)))
    throw new InvalidResponse('its response is not HTTP')
  const found = /\n\r?\n/.exec(text)
  if (found !== null) return text.slice(0, found.index + found[0].length)
  if (text.length < limits.headBytesMax) return undefined
  throw new InvalidResponse(
    `the header fields of its response are too long: more than ${headBytesMax / 1024} KiB`,
  )
}
