// The text of an HTTP/1.1 request before its body (RFC 9112 §3 to §6).
//
// Framing and the fields about the connection are written here, whatever the given fields say.

import { hasConnectionLogin } from '../proxy/connection-login.ts'
import type { OriginRequest } from '../proxy/origin-messages.ts'
import { isValidValue, kindOfName } from '../semantics/header-validation.ts'
import { memoized } from '../semantics/memoized.ts'
import type { Field } from '../semantics/message.ts'
import { RecentFields } from '../semantics/recent-fields.ts'

export interface RequestHead {
  /** Latin-1, including the final empty line. */
  readonly text: string
  readonly host: string
  /** The length of the body in bytes, 0 for none, or `chunked`. */
  readonly body: number | 'chunked'
  /** Whether another request may follow on the connection. */
  readonly persists: boolean
}

const expectsContent = new Set(['POST', 'PUT', 'PATCH', 'QUERY', 'PROPFIND', 'PROPPATCH'])

const roleOf = memoized(name => {
  const key = name.toLowerCase()
  if (kindOfName(name) === 'malformed') return 'malformed'
  if (key === 'host' || key === 'content-length') return key
  return kindOfName(name) === 'of the connection' || key === 'upgrade' || key === 'expect'
    ? 'dropped'
    : 'sent'
})

const recentLines = new RecentFields<string>()

/** `join` makes a flat string, which is copied at once when the head is written. */
const lineOf = (field: Field): string => [field[0], ': ', field[1], '\r\n'].join('')

/** Returns undefined for a request that the server could read in another way than it is meant. */
export function requestHead(
  {
    method,
    path,
    fields,
    body,
    upgrade,
  }: Pick<OriginRequest, 'method' | 'path' | 'fields' | 'body' | 'upgrade'>,
  defaultHost: string,
): RequestHead | undefined {
  if (kindOfName(method) === 'malformed' || method === 'CONNECT') return undefined
  if (!/^[\x21-\x7e\x80-\xff]+$/.test(path)) return undefined
  if (upgrade !== undefined && !isValidValue(upgrade)) return undefined
  let host: string | undefined
  let length: string | undefined
  let lines = ''
  for (let i = 0; i < fields.length; i++) {
    const known = recentLines.get(fields, i)
    if (known !== undefined) {
      lines += known
      continue
    }
    const field = fields[i]!
    const role = roleOf(field[0])
    if (role === 'malformed' || !isValidValue(field[1])) return undefined
    if (role === 'sent') lines += recentLines.set(fields, i, lineOf(field))
    else if (role === 'host') {
      if (host !== undefined) return undefined
      host = field[1]
    } else if (role === 'content-length') {
      if (length !== undefined || !/^\d{1,15}$/.test(field[1])) return undefined
      length = field[1]
    }
  }
  host ??= defaultHost
  const size = body === undefined ? 0 : length === undefined ? 'chunked' : Number(length)
  const isExpected = expectsContent.has(method)
  if (size === 'chunked') lines += 'transfer-encoding: chunked\r\n'
  else if (size > 0 || isExpected) lines += `content-length: ${size}\r\n`
  const closes = method === 'HEAD' || hasConnectionLogin(fields)
  const option = upgrade !== undefined ? `upgrade\r\nupgrade: ${upgrade}` : closes ? 'close' : 'keep-alive'
  const text = `${method} ${path} HTTP/1.1\r\nhost: ${host}\r\nconnection: ${option}\r\n${lines}\r\n`
  // A server that ignores the body of a GET reads it as another request, whose response the next visitor would get.
  return { text, host, body: size, persists: option === 'keep-alive' && (size === 0 || isExpected) }
}
