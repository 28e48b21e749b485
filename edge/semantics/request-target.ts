// Parses the request-target (RFC 9112 §3.2) into decoded path segments.
//
// A path is split at '/', and each segment is decoded once. Dot segments (clients remove them, RFC 3986 §5.2.4), NUL
// and a stray '%' are refused. An encoded '/' and invalid UTF-8 would give a file a second spelling, so such a path is
// marked: only programs and origins may answer it.

import { fromUtf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { type Authority, parseAuthority } from './host-and-port.ts'

export interface Target {
  readonly form: 'origin' | 'absolute' | 'asterisk'
  /** Only the absolute form has one, and it replaces Host (RFC 9112 §3.2.2). */
  readonly authority: Authority | undefined
  /** Percent-decoded. Two consecutive slashes give an empty segment. */
  readonly segments: readonly string[]
  /** Whether the path ends in '/'. */
  readonly directory: boolean
  /** The raw query with its '?', or empty. */
  readonly query: string
  /** The path and the query are as they were sent. */
  readonly text: string
  /** Says why no file can have this path, as the end of "The address …". Invalid UTF-8 is decoded as Latin-1. */
  readonly unfit: string | undefined
}

/** Half of the 16 KiB for a request head; RFC 9110 §4.1 recommends at least 8000. */
export const targetLengthMax = 8 * 1024

/** Throws Fault 'bytes/too-large' (414) and 'bytes/malformed' (400). */
export function parseTarget(method: string, text: string): Target {
  if (text.length > targetLengthMax) {
    const hint = `Use a URL of at most ${targetLengthMax} characters.`
    throw new Fault('bytes/too-large', `The URL has ${text.length} characters.`, { hint })
  }
  if (!/^[\x21\x22\x24-\x7e]+$/.test(text)) throw new MalformedTarget('has a character that must be encoded')
  if (text === '*' && method === 'OPTIONS') {
    return {
      form: 'asterisk',
      authority: undefined,
      segments: [],
      directory: false,
      query: '',
      text,
      unfit: undefined,
    }
  }
  if (text.startsWith('/')) return parsePath('origin', undefined, text)
  const absolute = /^https?:\/\/([^/?]+)(.*)$/i.exec(text)
  if (!absolute) throw new MalformedTarget('is neither a path nor an http address')
  const rest = absolute[2]!
  const path = rest.startsWith('/') ? rest : `/${rest}`
  return parsePath('absolute', parseAuthority(absolute[1]!), path)
}

/** Like `parseTarget`, and refuses a path that no file can have. */
export function parseFileTarget(text: string): Target {
  const target = parseTarget('GET', text)
  if (target.unfit !== undefined) throw new MalformedTarget(target.unfit)
  return target
}

/** "/a//b" means "/a/b": many programs join paths carelessly, and nginx merges slashes too. */
export function withoutEmptySegments(target: Target): Target {
  if (!target.segments.includes('')) return target
  return { ...target, segments: target.segments.filter(segment => segment !== '') }
}

/** Returns the segments as servers read them that decode a path before they split it, such as nginx. */
export function splitAtEncodedSlashes(segments: readonly string[]): string[] {
  return segments.flatMap(segment => segment.split('/')).filter(segment => segment !== '')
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
  let path = ''
  for (const segment of segments)
    path += `/${/^[\w.~-]*$/.test(segment) ? segment : encodeURIComponent(segment)}`
  return directory ? `${path}/` : path
}

/** "/api" for "/api/items?page=2". */
export function firstSegment(path: string): string {
  let end = 1
  while (end < path.length && path[end] !== '/' && path[end] !== '?') end++
  return path.slice(0, end)
}

function parsePath(form: Target['form'], authority: Authority | undefined, text: string): Target {
  const mark = text.indexOf('?')
  const end = mark === -1 ? text.length : mark
  const segments: string[] = []
  let unfit: string | undefined
  // This takes a third of the time of `split`.
  for (let start = 1; start < end;) {
    const slash = text.indexOf('/', start)
    const next = slash === -1 || slash > end ? end : slash
    let segment = text.slice(start, next)
    if (segment.includes('%')) {
      const octets = percentDecode(segment)
      const decoded = fromUtf8(Buffer.from(octets, 'latin1'))
      if (decoded === undefined) unfit ??= 'is not UTF-8'
      if (octets.includes('/')) unfit ??= 'has an encoded slash'
      octets.split('/').forEach(refuseDots)
      segment = decoded ?? octets
    } else refuseDots(segment)
    segments.push(segment)
    start = next + 1
  }
  return { form, authority, segments, directory: text[end - 1] === '/', query: text.slice(end), text, unfit }
}

function refuseDots(segment: string): void {
  if (segment === '.' || segment === '..') throw new MalformedTarget('has a "." or ".." segment')
}

/** Returns one character for each octet. */
function percentDecode(text: string): string {
  if (/%(?![0-9a-fA-F]{2})/.test(text)) throw new MalformedTarget('has a "%" without two hexadecimal digits')
  const octets = decodeOctets(text)
  if (octets.includes('\0')) throw new MalformedTarget('has a NUL')
  return octets
}

/** Returns one character for each encoded octet. A stray '%' stays. */
export function decodeOctets(text: string): string {
  return text.replace(/%([0-9a-f]{2})/gi, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  )
}

export class MalformedTarget extends Fault {
  /** The end of the sentence "The address …". */
  readonly flaw: string

  constructor(flaw: string) {
    super('bytes/malformed', `The address ${flaw}.`, { hint: 'Check the link.' })
    this.flaw = flaw
  }
}
