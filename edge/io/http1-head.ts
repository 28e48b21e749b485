// The text of an HTTP/1 response around its body (RFC 9112 §4 to §7): status line, header fields and trailers.
//
// String concatenation written as latin1 is the fastest way for a few hundred bytes. Field values are validated before
// (header-validation.ts).

import { http } from '../../base/io/node-http.ts'
import type { Head } from '../http1/parse-head.ts'
import { kindOfName } from '../semantics/header-validation.ts'
import type { Field, IngressResponse, PreparedResponse } from '../semantics/message.ts'
import { preparedPart } from '../semantics/message.ts'
import { RecentFields } from '../semantics/recent-fields.ts'

const { STATUS_CODES } = http

const startLines: Readonly<Record<number, string>> = Object.fromEntries(
  Object.keys(STATUS_CODES).map(status => [status, startLine(Number(status))]),
)

/** `ownFields`, about the connection, replace those of `fields`. */
export function headText(
  response: Pick<IngressResponse, 'status'> & PreparedResponse,
  ownFields: string,
): string {
  const { status, fields } = response
  const prepared = preparedPart(response)
  const first =
    prepared === undefined ? '' : (prepared.derived.http1 ??= prepared.fields.map(lineOf).join(''))
  const rest = linesOf(fields, prepared?.fields.length ?? 0)
  return `${startLines[status] ?? startLine(status)}${first}${rest}${ownFields}\r\n`
}

const recentLines = new RecentFields<string>()

function linesOf(fields: readonly Field[], skipped: number): string {
  let lines = ''
  for (let i = skipped; i < fields.length; i++)
    lines += recentLines.get(fields, i) ?? recentLines.set(fields, i, lineOf(fields[i]!))
  return lines
}

function lineOf(field: Field): string {
  return kindOfName(field[0]) === 'of the connection' ? '' : `${field[0]}: ${field[1]}\r\n`
}

/** The header fields about connection and framing. */
export function connectionFields({ version, persists }: Head, isChunked: boolean, isLast: boolean): string {
  const coding = isChunked ? 'Transfer-Encoding: chunked\r\n' : ''
  if (isLast) return `${coding}Connection: close\r\n`
  return version === '1.0' && persists ? `${coding}Connection: keep-alive\r\n` : coding
}

/** Whether no other response can follow on the connection. */
export function endsConnection({ version, persists }: Head, response: IngressResponse): boolean {
  const { status, sizeBytes, body } = response
  const endsBody = version === '1.0' && sizeBytes === undefined && body !== undefined
  // After an invalid request, client and server may disagree about where the next one begins.
  return !persists || endsBody || status === 400
}

/** The last chunk, with trailers for clients that accept them (RFC 9110 §6.5.1). */
export function endText({ fields }: Head, trailers: (() => readonly Field[]) | undefined): string {
  const isWanted = fields.some(
    ([name, value]) => name.toLowerCase() === 'te' && /(^|[,\s])trailers($|[,;\s])/i.test(value),
  )
  const lines = (isWanted && trailers?.()) || []
  return `0\r\n${lines.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`
}

function startLine(status: number): string {
  return `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? 'Unknown'}\r\n`
}

/** Whether no content follows, whatever the header fields say (RFC 9112 §6.3). */
export function hasNoContent({ method }: Head, { status }: Pick<IngressResponse, 'status'>): boolean {
  return method === 'HEAD' || status === 204 || status === 304
}
