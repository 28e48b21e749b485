// Parses the status line and header fields of an HTTP/1 response (RFC 9112 §4 to §6), and rejects what is ambiguous.
//
// A wrong idea of where a response ends would give its rest to the next visitor. So folded lines, single line feeds, a
// space before a colon and a second length are errors, as in requests (parse-head.ts). The harmless cases get a second
// chance in repair-response-head.ts.

import { detachedString } from '../semantics/detached-string.ts'
import { isValidValue, kindOfName } from '../semantics/header-validation.ts'
import { memoized } from '../semantics/memoized.ts'
import type { Field } from '../semantics/message.ts'

export interface ResponseHead {
  readonly status: number
  readonly fields: readonly Field[]
  /** What the header fields announce: a length in bytes, chunks, or nothing. */
  readonly body: number | 'chunked' | 'until close'
  /** Whether the server keeps the connection open (RFC 9112 §9.3). */
  readonly persists: boolean
  /** The server's idle timeout, if it announces one. */
  readonly keepAliveS: number | undefined
}

/** The message continues "the origin server failed:". */
export class InvalidResponse extends Error {}

const statusLine = /^HTTP\/(?:1\.[01]|2\.0) [1-9]\d\d(?: [\t\x20-\x7e\x80-\xff]*)?(?:\r\n|$)/

const framingNames = ['content-length', 'transfer-encoding', 'connection', 'keep-alive'] as const

interface KnownName {
  readonly name: string
  readonly key: (typeof framingNames)[number] | undefined
  last: Field | undefined
}

const knownNameOf = memoized((name): KnownName => {
  if (kindOfName(name) === 'malformed') throw invalidField()
  return { name, key: framingNames.find(one => one === name.toLowerCase()), last: undefined }
})

/** An origin sends its fields in one order, and comparing a new string takes a quarter of the time of a look-up. */
const lastNames = new Array<KnownName | undefined>(32).fill(undefined)

function nameAt(place: number, name: string): KnownName {
  if (place >= lastNames.length) return knownNameOf(name)
  const last = lastNames[place]
  return last?.name === name ? last : (lastNames[place] = knownNameOf(name))
}

const repeatedCharactersMax = 256

/** Most fields equal those of the last response. Later steps know the same object, and do not encode it again. */
function fieldOf(known: KnownName, value: string): Field {
  if (known.last?.[1] === value) return known.last
  if (!isValidValue(value)) throw invalidField()
  if (value.length > repeatedCharactersMax) return [known.name, value]
  return (known.last = [known.name, detachedString(value)])
}

/** `text` is latin1, without the empty line at its end. Throws InvalidResponse. */
export function parseResponseHead(text: string): ResponseHead {
  if (!statusLine.test(text)) throw new InvalidResponse('its response is not HTTP')
  const fields: Field[] = []
  let length: string | undefined
  let codings: string | undefined
  let options = ''
  let keepAlive: string | undefined
  for (let end = endOfLine(text, 0); end < text.length;) {
    const start = end + 2
    const colon = text.indexOf(':', start)
    end = endOfLine(text, start)
    if (colon === -1 || colon > end) throw invalidField()
    const known = nameAt(fields.length, text.slice(start, colon))
    const field = fieldOf(known, trimmed(text, colon + 1, end))
    const { key } = known
    const value = field[1]
    if (key === 'content-length') {
      if (length !== undefined) throw twoLengths()
      length = value
    } else if (key === 'transfer-encoding') codings = codings === undefined ? value : `${codings},${value}`
    else if (key === 'connection') options = options === '' ? value : `${options},${value}`
    else if (key === 'keep-alive') keepAlive = value
    fields.push(field)
  }
  const { closes, keepsAlive } = optionsOf(options)
  // RFC 9112 §6.1: HTTP/1.0 has no transfer codings, so its connection ends after a response with one.
  const persists = !closes && (text.startsWith('HTTP/1.1') || (keepsAlive && codings === undefined))
  const seconds = keepAlive && /\btimeout=(\d+)/i.exec(keepAlive)?.[1]
  const keepAliveS = seconds ? Number(seconds) : undefined
  return { status: Number(text.slice(9, 12)), fields, body: bodyOf(length, codings), persists, keepAliveS }
}

const optionsOf = memoized(text => {
  const options = listOf(text)
  return { closes: options.includes('close'), keepsAlive: options.includes('keep-alive') }
})

/** RFC 9112 §6.3 */
function bodyOf(length: string | undefined, codings: string | undefined): ResponseHead['body'] {
  if (codings === undefined) {
    if (length === undefined) return 'until close'
    if (!/^\d{1,15}$/.test(length)) throw new InvalidResponse('the length of its response is not a number')
    return Number(length)
  }
  if (length !== undefined) throw twoLengths()
  if (codings === 'chunked') return 'chunked'
  const named = listOf(codings)
  if (named.some(coding => kindOfName(coding) === 'malformed')) throw invalidField()
  // The field is not passed on, so the visitor would take compressed bytes for the content.
  if (/gzip|deflate|compress|\bbr\b|zstd/i.test(codings))
    throw new InvalidResponse('its response has a transfer coding that was not requested')
  return named.at(-1) === 'chunked' ? 'chunked' : 'until close'
}

const listOf = (text: string): string[] =>
  text.split(',').map(member => trimmed(member, 0, member.length).toLowerCase())

function endOfLine(text: string, start: number): number {
  const end = text.indexOf('\r', start)
  if (end !== -1 && text[end + 1] !== '\n') throw invalidField()
  return end === -1 ? text.length : end
}

function trimmed(text: string, start: number, end: number): string {
  while (start < end && isBlank(text.charCodeAt(start))) start++
  while (end > start && isBlank(text.charCodeAt(end - 1))) end--
  return text.slice(start, end)
}

const isBlank = (code: number): boolean => code === 0x20 || code === 0x09
const invalidField = () => new InvalidResponse('its response has an invalid header field')
const twoLengths = () => new InvalidResponse('its response has two lengths')
