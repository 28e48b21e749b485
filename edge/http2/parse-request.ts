// Turns the header fields of an HTTP/2 stream into a request as over HTTP/1 (RFC 9113 §8.2, §8.3).
//
// Malformed fields could smuggle a second request once they are written as HTTP/1.1: a line break in a value, a second
// length, a host that differs from the authority. So they are rejected, not repaired. The rest of the server sees no
// pseudo-header fields: `:authority` becomes Host, and the parts of a split Cookie field are joined (§8.2.3).

import { memoized } from '../semantics/memoized.ts'
import type { Field } from '../semantics/message.ts'
import { encodeOctets } from '../semantics/request-target.ts'

export interface RequestHead {
  readonly method: string
  readonly target: string
  readonly fields: readonly Field[]
  /** The value of Content-Length. */
  readonly sizeBytes: number | undefined
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern excludes them
const badCharacter = /[\0-\x08\x0a-\x1f\x7f]/
/** RFC 9113 §8.2.2: HTTP/2 does not allow these fields of HTTP/1.1, which are about the connection. */
export const connectionFields: ReadonlySet<string> = new Set([
  'connection',
  'proxy-connection',
  'keep-alive',
  'transfer-encoding',
  'upgrade',
])
const pseudoFields = [':method', ':scheme', ':authority', ':path']

const isAllowedName = memoized(
  name => /^[!#$%&'*+\-.^_`|~0-9a-z]+$/.test(name) && !connectionFields.has(name),
)
const isMethod = memoized(method => /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/.test(method))

function isValidValue(value: string): boolean {
  const isBlank = (code: number): boolean => code === 0x20 || code === 0x09
  if (value === '') return true
  return (
    !isBlank(value.charCodeAt(0)) && !isBlank(value.charCodeAt(value.length - 1)) && !badCharacter.test(value)
  )
}

/**
 * Returns undefined for a malformed request, a stream error of type PROTOCOL_ERROR (§8.1.1). `accepted` are the fields
 * of an earlier, valid request. HPACK gives the same object for a repeated field, which is not validated again.
 */
export function parseRequest(
  all: readonly Field[],
  accepted: readonly Field[] = [],
): RequestHead | undefined {
  const pseudo: (string | undefined)[] = [undefined, undefined, undefined, undefined]
  let at = 0
  for (; at < all.length && all[at]![0][0] === ':'; at++) {
    const field = all[at]!
    const index = pseudoFields.indexOf(field[0])
    if (index === -1 || pseudo[index] !== undefined) return undefined
    if (field !== accepted[at] && !isValidValue(field[1])) return undefined
    pseudo[index] = field[1]
  }
  const [method, scheme, authority, path] = pseudo
  if (method === undefined || !isMethod(method)) return undefined
  // §8.5: CONNECT has only an authority. A later step rejects it.
  const connected = scheme === undefined && path === undefined ? authority : undefined
  const target = method === 'CONNECT' ? connected : targetOf(method, scheme, path)
  if (target === undefined) return undefined
  const fields: Field[] = authority === undefined ? [] : [['host', authority]]
  let crumbs: string[] | undefined
  let sizeBytes: number | undefined
  for (; at < all.length; at++) {
    const field = all[at]!
    const name = field[0]
    if (field === accepted[at] ? name[0] === ':' : !isValidField(field)) return undefined
    const value = field[1]
    if (name === 'content-length') {
      if (sizeBytes !== undefined || !/^\d{1,15}$/.test(value)) return undefined
      sizeBytes = Number(value)
    }
    if (name === 'cookie') (crumbs ??= []).push(value)
    else if (name !== 'host' || authority === undefined) fields.push(field)
    else if (!isSameAuthority(value, authority, scheme)) return undefined
  }
  // Concatenated strings would keep two nodes for each crumb, many times the size of a short one.
  if (crumbs !== undefined) fields.push(['cookie', crumbs.length === 1 ? crumbs[0]! : crumbs.join('; ')])
  return { method, target, fields, sizeBytes }
}

/** Whether the name is lower case, the value valid, and the field neither a pseudo-header nor about the connection. */
export function isValidField(field: Field): boolean {
  const name = field[0]
  return (
    isAllowedName(name) && isValidValue(field[1]) && (name !== 'te' || field[1].toLowerCase() === 'trailers')
  )
}

function targetOf(method: string, scheme: string | undefined, path: string | undefined): string | undefined {
  if (scheme !== 'http' && scheme !== 'https') return undefined
  return path?.startsWith('/') || (path === '*' && method === 'OPTIONS') ? encodeOctets(path!) : undefined
}

/** §8.3.1: `:authority` and Host must name the same host and port. */
function isSameAuthority(host: string, authority: string, scheme: string | undefined): boolean {
  const normal = (text: string): string =>
    text.toLowerCase().replace(scheme === 'http' ? /:80$/ : /:443$/, '')
  return normal(host) === normal(authority)
}
