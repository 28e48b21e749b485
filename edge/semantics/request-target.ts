// Parses the request-target (RFC 9112 §3.2) into decoded path segments.
//
// A path has exactly one reading: it is split at '/', and each segment is decoded once as UTF-8. Everything that would
// give a file a second spelling, unknown to the site's rules, is refused: dot segments (clients remove them, RFC 3986
// §5.2.4), an encoded '/', NUL, a stray '%', and invalid UTF-8.

import { fromUtf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { type Authority, parseAuthority } from './host-and-port.ts'

export interface Target {
  readonly form: 'origin' | 'absolute' | 'asterisk'
  /** Only the absolute form has one, and it replaces Host (RFC 9112 §3.2.2). */
  readonly authority: Authority | undefined
  /** The segments are decoded. An empty one stands between two slashes. */
  readonly segments: readonly string[]
  /** Whether the path ends in '/'. */
  readonly directory: boolean
  /** The query is as it was sent, with its '?'. It is empty if there is none. */
  readonly query: string
}

/** Half of the 16 KiB for a request head; RFC 9110 §4.1 recommends at least 8000. */
export const targetLengthMax = 8 * 1024

/** Throws Fault 'bytes/too-large' (414) and 'bytes/malformed' (400). */
export function parseTarget(method: string, text: string): Target {
  if (text.length > targetLengthMax) {
    const hint = `Use a URL of at most ${targetLengthMax} characters.`
    throw new Fault('bytes/too-large', `The URL has ${text.length} characters.`, { hint })
  }
  if (!/^[\x21\x22\x24-\x7e]+$/.test(text)) throw malformed('has a character that must be encoded')
  if (text === '*' && method === 'OPTIONS') {
    return { form: 'asterisk', authority: undefined, segments: [], directory: false, query: '' }
  }
  if (text.startsWith('/')) return parsePath('origin', undefined, text)
  const absolute = /^https?:\/\/([^/?]+)(.*)$/i.exec(text)
  if (!absolute) throw malformed('is neither a path nor an http address')
  const rest = absolute[2]!
  const path = rest.startsWith('/') ? rest : `/${rest}`
  return parsePath('absolute', parseAuthority(absolute[1]!), path)
}

/**
 * Encodes octets beyond ASCII, one per character. curl and other simple clients send a URL as it was typed; nginx
 * accepts it too.
 */
export function encodeOctets(target: string): string {
  if (!/[\x80-\xff]/.test(target)) return target
  return target.replace(/[\x80-\xff]/g, byte => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`)
}

/** The inverse of parsing. The result is an absolute path that no browser reads as another host. */
export function formatPath(segments: readonly string[], directory: boolean): string {
  if (segments.length === 0) return '/'
  return `/${segments.map(encodeURIComponent).join('/')}${directory ? '/' : ''}`
}

function parsePath(form: Target['form'], authority: Authority | undefined, text: string): Target {
  const mark = text.indexOf('?')
  const end = mark === -1 ? text.length : mark
  const segments: string[] = []
  // This takes a third of the time of `split`.
  for (let start = 1; start < end; ) {
    const slash = text.indexOf('/', start)
    const next = slash === -1 || slash > end ? end : slash
    segments.push(decodeSegment(text.slice(start, next)))
    start = next + 1
  }
  return { form, authority, segments, directory: text[end - 1] === '/', query: text.slice(end) }
}

function decodeSegment(text: string): string {
  const segment = text.includes('%') ? percentDecode(text) : text
  if (segment === '.' || segment === '..') throw malformed('has a "." or ".." segment')
  return segment
}

function percentDecode(text: string): string {
  if (/%(?![0-9a-fA-F]{2})/.test(text)) throw malformed('has a "%" without two hexadecimal digits')
  const latin1 = text.replace(/%(..)/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  )
  const decoded = fromUtf8(Buffer.from(latin1, 'latin1'))
  if (decoded === undefined) throw malformed('is not UTF-8')
  if (decoded.includes('/')) throw malformed('has an encoded slash')
  if (decoded.includes('\0')) throw malformed('has a NUL')
  return decoded
}

function malformed(what: string): Fault {
  return new Fault('bytes/malformed', `The address ${what}.`, { hint: 'Check the link.' })
}
