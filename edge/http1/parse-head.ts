// Parses the start line and header fields of an HTTP/1 request (RFC 9112 §2 to §6), and rejects what is ambiguous.
//
// Request smuggling is possible where one parser repairs what another takes literally. So this one rejects folded
// lines, line feeds among other line ends, a space before a colon, a second length, transfer codings other than
// chunked, and unusual characters in names, even where the RFC allows a recipient to accept them.

import type { Field } from '../semantics/message.ts'
import { encodeOctets } from '../semantics/request-target.ts'

export interface Head {
  readonly method: string
  readonly target: string
  readonly version: '1.0' | '1.1'
  readonly fields: readonly Field[]
  /** The length of the body in bytes, 0 for none, or `chunked`. */
  readonly body: number | 'chunked'
  /** Whether the connection stays open after the response (RFC 9112 §9.3). */
  readonly persists: boolean
  /** The client waits for a 100 response before it sends the body (RFC 9110 §10.1.1). */
  readonly expectsContinue: boolean
  /** All of it as received, and the header fields alone. */
  readonly text: string
  readonly fieldText: string
}

/** Carries the status of the response (RFC 9110 §15.5). */
export class InvalidRequest extends Error {
  readonly status: number
  constructor(status: number, what: string) {
    super(what)
    this.status = status
  }
}

const requestLine = /^([!#$%&'*+\-.^_`|~0-9A-Za-z]+) ([\x21-\x7e\x80-\xff]+) HTTP\/(\d\.\d)(?:\r\n|$)/
// Without the lookahead, an invalid character after a long run of spaces would take quadratic time.
// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern excludes them
const fieldLine = /^([!#$%&'*+\-.^_`|~0-9A-Za-z]+):[ \t]*(?![ \t])([^\0-\x08\x0a-\x1f\x7f]*)$/

/**
 * `text` is latin1, without the empty line at its end. Clients repeat requests, and their header fields with each
 * request: what is equal to `previous` is not parsed again. Throws InvalidRequest.
 */
export function parseHead(text: string, fieldsMax: number, previous?: Head): Head {
  if (previous?.text === text) return previous
  const line = requestLine.exec(text)
  if (line === null) throw new InvalidRequest(400, 'The request line is not valid.')
  // Later steps compare the method often, and a literal is compared by its address.
  const method = line[1] === 'GET' ? 'GET' : line[1]!
  const target = encodeOctets(line[2]!)
  const version = versionOf(line[3]!)
  const fieldText = text.slice(line[0].length)
  // What follows a CONNECT is not meant for this server, whatever it answers (RFC 9110 §9.3.6).
  const isTunnel = method === 'CONNECT'
  if (
    previous?.fieldText === fieldText &&
    previous.version === version &&
    !isTunnel &&
    previous.method !== 'CONNECT'
  )
    return { ...previous, method, target, text }
  const fields = parseFields(fieldText, fieldsMax)
  const { body, persists, expectsContinue } = framing(fields, version)
  return {
    method,
    target,
    version,
    fields,
    body,
    persists: persists && !isTunnel,
    expectsContinue,
    text,
    fieldText,
  }
}

function versionOf(text: string): Head['version'] {
  if (text === '1.1') return '1.1'
  if (text === '1.0') return '1.0'
  throw new InvalidRequest(505, 'This version of HTTP is not supported.')
}

export const tooManyFields = (fieldsMax: number): InvalidRequest =>
  new InvalidRequest(431, `The request has more than ${fieldsMax} header fields.`)

/** Header fields in the order of the text. Throws InvalidRequest. */
export function parseFields(text: string, fieldsMax: number): Field[] {
  if (text === '') return []
  const lines = text.split('\r\n')
  if (lines.length > fieldsMax) throw tooManyFields(fieldsMax)
  return lines.map(line => {
    const parts = fieldLine.exec(line)
    if (parts === null) throw new InvalidRequest(400, 'The request has an invalid header field.')
    return [parts[1]!, trimEnd(parts[2]!)] as const
  })
}

/** A regular expression would take quadratic time for a long run of spaces. */
function trimEnd(value: string): string {
  let end = value.length
  while (end > 0 && (value[end - 1] === ' ' || value[end - 1] === '\t')) end--
  return value.slice(0, end)
}

interface RelevantFields {
  readonly lengths: string[]
  readonly codings: string[]
  readonly expects: string[]
  readonly options: string[]
  hosts: number
}

function relevantFields(fields: readonly Field[]): RelevantFields {
  const relevant: RelevantFields = { lengths: [], codings: [], expects: [], options: [], hosts: 0 }
  for (const [name, value] of fields) {
    const key = name.toLowerCase()
    if (key === 'content-length') relevant.lengths.push(value)
    else if (key === 'transfer-encoding') relevant.codings.push(value)
    else if (key === 'expect') relevant.expects.push(value)
    else if (key === 'connection')
      relevant.options.push(
        ...value
          .toLowerCase()
          .split(',')
          .map(one => one.trim()),
      )
    else if (key === 'host') relevant.hosts++
  }
  return relevant
}

/** A proxy drops the fields that Connection names, so the next server would see another request than this one. */
const neverDropped = ['host', 'content-length', 'transfer-encoding', 'trailer', 'authorization', 'cookie']

function framing(
  fields: readonly Field[],
  version: '1.0' | '1.1',
): Pick<Head, 'body' | 'persists' | 'expectsContinue'> {
  const relevant = relevantFields(fields)
  if (relevant.hosts > 1 || (relevant.hosts === 0 && version === '1.1'))
    throw new InvalidRequest(400, `The request has ${relevant.hosts} Host fields, not one.`)
  if (relevant.options.some(option => neverDropped.includes(option)))
    throw new InvalidRequest(400, 'The Connection field names a field that must not be dropped.')
  const closes = relevant.options.includes('close')
  const persists = !closes && (version === '1.1' || relevant.options.includes('keep-alive'))
  const expectsContinue = version === '1.1' && hasContinue(relevant.expects)
  return { body: lengthOf(relevant, version), persists, expectsContinue }
}

function hasContinue(expects: readonly string[]): boolean {
  if (expects.length === 0) return false
  if (expects.length > 1 || expects[0]!.toLowerCase() !== '100-continue')
    throw new InvalidRequest(417, 'The Expect field has an unknown value.')
  return true
}

/** RFC 9112 §6.3. Every ambiguity is an error. */
function lengthOf({ lengths, codings }: RelevantFields, version: '1.0' | '1.1'): Head['body'] {
  if (codings.length > 0) {
    if (lengths.length > 0 || version === '1.0')
      throw new InvalidRequest(400, 'The request has both a length and a transfer coding.')
    const coding = codings.join(',').toLowerCase()
    if (coding === 'chunked') return 'chunked'
    const named = coding.split(/,[ \t]*/)
    const known = named.every(one => /^[a-z-]+$/.test(one)) && named.indexOf('chunked') === named.length - 1
    throw new InvalidRequest(known ? 501 : 400, 'The only supported transfer coding is "chunked".')
  }
  if (lengths.length === 0) return 0
  if (lengths.length > 1 || !/^\d{1,15}$/.test(lengths[0]!))
    throw new InvalidRequest(400, 'The Content-Length field is not a single number.')
  return Number(lengths[0])
}
