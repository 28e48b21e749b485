// Path patterns of `_redirects` and `_headers`, such as '/blog/:year/*'.
//
// Patterns are compared segment by segment and decoded, so '/a%20b' equals '/a b'. `:name` matches one segment and the
// only `*` any text, so matching needs no backtracking and takes time proportional to the path; regular expressions
// written by publishers could backtrack. A final slash is ignored, as with Netlify.
//
// Patterns without placeholders are found by one look-up; the others are tried one by one, and their number is limited.

import { isFault } from '../../base/fault.ts'
import { MalformedTarget, parseFileTarget } from '../semantics/request-target.ts'

interface Part {
  readonly kind: 'literal' | 'name'
  readonly text: string
  /** A name may stand within its segment, as in ':name.html'. */
  readonly prefix?: string
  readonly suffix?: string
}

export interface Pattern {
  /** Segments before the one with the star; all segments if there is none. */
  readonly before: readonly Part[]
  /** Text beside the star in its segment. Without any, '/x/*' also matches '/x'. */
  readonly star: { readonly prefix: string; readonly suffix: string } | undefined
  readonly after: readonly Part[]
}

/** What a rule applies to: a path, perhaps only for visitors of one domain. */
export interface Source {
  readonly pattern: Pattern
  readonly origin?: { readonly scheme: 'http' | 'https'; readonly host: string }
}

/** The requested URL as far as rules depend on it. */
export interface Requested {
  readonly segments: readonly string[]
  /** In lower case, without a port. */
  readonly host?: string
  readonly scheme?: 'http' | 'https'
}

/** A rule that is valid elsewhere and has no meaning here: it is skipped with a warning for the publisher. */
export interface Skipped {
  readonly skipped: string
}

/** Text matched by each `:name`, and by the star as 'splat': decoded, segments joined by '/'. */
export type Captures = ReadonlyMap<string, string>

const noCaptures: Captures = new Map()

/** Reads a path or a whole URL. The result is an error text if the rule is wrong. */
export function parseSource(text: string): Source | Skipped | string {
  const [start, scheme = '', host = ''] = /^(https?):\/\/([^/?#]*)/i.exec(text) ?? []
  if (start !== undefined && /[:*]/.test(host.replace(/:\d+$/, '')))
    return { skipped: `no site here is reached as ${host}` }
  const path = start === undefined ? text : text.slice(start.length) || '/'
  if (path.includes('?'))
    return { skipped: 'paths cannot contain "?": write the query after the path, as in id=:id' }
  if (path.split('*').length > 2)
    return { skipped: 'a path has one "*" at most: Netlify accepts more, and other hosts never match them' }
  const pattern = parsePattern(path)
  if (typeof pattern === 'string') return `the path ${pattern}`
  if (start === undefined) return { pattern }
  const hostname = URL.parse(start)?.hostname
  if (hostname === undefined) return `"${text}" is not a valid URL`
  return { pattern, origin: { scheme: scheme.toLowerCase() === 'http' ? 'http' : 'https', host: hostname } }
}

/** The pattern, or an error text that continues "the path …". */
export function parsePattern(text: string): Pattern | string {
  if (!text.startsWith('/')) return 'does not begin with "/"'
  const path = text.replace(/\/+$/, '')
  const segments = path === '' ? [] : path.slice(1).split('/')
  const stars = text.split('*').length - 1
  if (stars > 1) return 'has more than one "*"'
  const at = segments.findIndex(segment => segment.includes('*'))
  const [before, rest] = at === -1 ? [segments, []] : [segments.slice(0, at), segments.slice(at + 1)]
  const beside = at === -1 ? [] : segments[at]!.split('*')
  try {
    const star = at === -1 ? undefined : { prefix: decoded(beside[0]!), suffix: decoded(beside[1]!) }
    const pattern = { before: before.map(partOf), star, after: rest.map(partOf) }
    const names = namesOf(pattern)
    return new Set(names).size === names.length ? pattern : 'has the same placeholder twice'
  } catch (error) {
    if (error instanceof MalformedTarget) return error.flaw
    if (isFault(error)) return error.message.replace(/\.$/, '')
    throw error
  }
}

/** Returns the text of a pattern that matches only this path. */
export function literalPattern(segments: readonly string[]): string {
  return `/${segments.map(encodeURIComponent).join('/').replaceAll('*', '%2A')}`
}

/** All names that a match captures. */
export function namesOf({ before, star, after }: Pattern): string[] {
  const names = [...before, ...after].filter(({ kind }) => kind === 'name').map(({ text }) => text)
  return star === undefined ? names : [...names, 'splat']
}

/** Whether it matches exactly one path. */
export function isStatic({ before, star }: Pattern): boolean {
  return star === undefined && before.every(({ kind }) => kind === 'literal')
}

export function matchPattern(pattern: Pattern, segments: readonly string[]): Captures | undefined {
  const { before, star, after } = pattern
  const between = segments.length - before.length - after.length
  if (star === undefined ? between !== 0 : between < 0) return undefined
  // Rules for file types have dozens of patterns such as '/*.jpg'.
  if (star?.suffix && !segments.at(-1 - after.length)?.endsWith(star.suffix)) return undefined
  const later = before.length + between
  if (!literalsMatch(before, segments, 0) || !literalsMatch(after, segments, later)) return undefined
  const captures = new Map<string, string>()
  capture(before, segments, 0, captures)
  capture(after, segments, later, captures)
  if (star === undefined) return captures
  const { prefix, suffix } = star
  const text = segments.slice(before.length, later).join('/')
  const trailing = prefix === '' && suffix === '' && after.length === 0
  const enough = trailing || (between > 0 && text.length >= prefix.length + suffix.length)
  if (!enough || !text.startsWith(prefix) || !text.endsWith(suffix)) return undefined
  return captures.set('splat', text.slice(prefix.length, text.length - suffix.length))
}

/** Returns what a matching pattern captures of `path`, with the visitor's own encoding and repeated slashes. */
export function capturesAsSent({ before, star, after }: Pattern, path: string): Captures {
  const segments: string[] = []
  const ends: number[] = []
  let end = -1
  for (const segment of path.split('/')) {
    end += 1 + segment.length
    if (segment === '') continue
    segments.push(segment)
    ends.push(end)
  }
  const later = segments.length - after.length
  const captures = new Map<string, string>()
  capture(before, segments, 0, captures, withoutEncodedEnds)
  capture(after, segments, later, captures, withoutEncodedEnds)
  if (star === undefined) return captures
  const { prefix, suffix } = star
  const isLast = after.length === 0 && suffix === ''
  const text = path.slice((ends[before.length - 1] ?? 0) + 1, isLast ? path.length : ends[later - 1])
  if (prefix === '' && suffix === '') return captures.set('splat', text)
  return captures.set('splat', withoutEncodedEnds(text.replace(/^\/+/, ''), prefix, suffix))
}

/** Yields matching patterns in order. A path with an empty segment matches none. */
export type Matcher = (requested: Requested) => Generator<{ index: number; captures: Captures }>

export function createMatcher(sources: readonly Source[]): Matcher {
  const byPath = new Map<string, number[]>()
  const dynamic: number[] = []
  for (const [index, { pattern }] of sources.entries()) {
    if (!isStatic(pattern)) dynamic.push(index)
    else {
      const key = pattern.before.map(({ text }) => text).join('/')
      const same = byPath.get(key)
      if (same === undefined) byPath.set(key, [index])
      else same.push(index)
    }
  }
  const isFor = (index: number, { scheme, host }: Requested): boolean => {
    const { origin } = sources[index]!
    return origin === undefined || (origin.host === host && origin.scheme === scheme)
  }
  return function* matches(requested) {
    const { segments } = requested
    if (segments.includes('')) return
    const exact = byPath.size === 0 ? undefined : byPath.get(segments.join('/'))
    const here = exact?.filter(index => isFor(index, requested)) ?? []
    let next = 0
    for (const index of dynamic) {
      while (next < here.length && here[next]! < index) yield { index: here[next++]!, captures: noCaptures }
      const captures = matchPattern(sources[index]!.pattern, segments)
      if (captures !== undefined && isFor(index, requested)) yield { index, captures }
    }
    while (next < here.length) yield { index: here[next++]!, captures: noCaptures }
  }
}

/** Fast check, because most patterns do not match. */
export function literalsMatch(parts: readonly Part[], segments: readonly string[], from: number): boolean {
  for (let i = 0; i < parts.length; i++) {
    const { kind, text, prefix = '', suffix = '' } = parts[i]!
    const segment = segments[from + i]!
    if (kind === 'literal') {
      if (segment !== text) return false
    } else if (prefix !== '' || suffix !== '') {
      const hasRoom = segment.length > prefix.length + suffix.length
      if (!hasRoom || !segment.startsWith(prefix) || !segment.endsWith(suffix)) return false
    }
  }
  return true
}

function capture(
  parts: readonly Part[],
  segments: readonly string[],
  from: number,
  captures: Map<string, string>,
  trim = withoutEnds,
): void {
  for (let i = 0; i < parts.length; i++) {
    const { kind, text, prefix = '', suffix = '' } = parts[i]!
    if (kind === 'name') captures.set(text, trim(segments[from + i]!, prefix, suffix))
  }
}

function withoutEnds(text: string, prefix: string, suffix: string): string {
  return text.slice(prefix.length, text.length - suffix.length)
}

/** `text` is percent-encoded, and the ends are not. */
function withoutEncodedEnds(text: string, prefix: string, suffix: string): string {
  if (prefix === '' && suffix === '') return text
  const octets = text.match(/%..|./g) ?? []
  return octets.slice(Buffer.byteLength(prefix), octets.length - Buffer.byteLength(suffix)).join('')
}

function partOf(segment: string): Part {
  // A colon after a letter is text, as in '/wiki/Category:Cats'.
  const [, prefix = '', name, suffix = ''] = /^([^:]*[-._])?:([A-Za-z]\w*)([-.][^:]*)?$/.exec(segment) ?? []
  if (name === undefined) return { kind: 'literal', text: decoded(segment) }
  const inner = (text: string): string => decoded(`x${text}`).slice(1)
  return { kind: 'name', text: name, prefix: inner(prefix), suffix: inner(suffix) }
}

/** Decoded like a request target. Characters that are allowed in the file but not in a URL are encoded first. */
function decoded(segment: string): string {
  if (segment === '') return ''
  return parseFileTarget(`/${encodeText(segment)}`).segments[0] ?? ''
}

/** Percent-encodes everything except printable ASCII; existing encodings stay. */
export function encodeText(text: string): string {
  return text.replace(/[^\x21-\x7e]+/g, part => encodeURIComponent(part.toWellFormed()))
}

/** Segments of a path that the pattern matches. */
export function samplePath({ before, star, after }: Pattern): string[] {
  const part = ({ kind, text, prefix, suffix }: Part): string =>
    kind === 'name' ? `${prefix}x${suffix}` : text
  const middle = star === undefined ? [] : [`${star.prefix}x${star.suffix}`]
  return [...before.map(part), ...middle, ...after.map(part)]
}
