// Parser for a site's `_redirects`: one rule 'from to status' per line; the first matching rule applies.
//
// Supports what Netlify, Cloudflare Pages and the IPFS "Web _redirects File" specification have in common;
// docs/publishing/sites.md has the differences. Conditions on country, language, role or cookie are not supported,
// because every visitor of a version gets the same content. A rewrite to another host makes it an HTTP origin of the
// site, as with Netlify.
//
// A rewrite is applied once, so an edge cannot loop. A redirect to the requested URL itself does not apply.

import { isFault } from '../../base/fault.ts'
import {
  formatPath,
  MalformedTarget,
  parseFileTarget,
  parseTarget,
  splitAtEncodedSlashes,
  type Target,
  targetLengthMax,
} from '../semantics/request-target.ts'
import {
  type Captures,
  capturesAsSent,
  createMatcher,
  encodeText,
  isStatic,
  namesOf,
  parseSource,
  type Requested,
  type Skipped,
  type Source,
} from './path-pattern.ts'

export interface LineError {
  /** Lines count from 1. Line 0 means the file as a whole. */
  readonly line: number
  readonly what: string
}

const statuses = [200, 301, 302, 303, 307, 308, 404, 410, 451] as const
export type RuleStatus = (typeof statuses)[number]

export interface Redirect extends Source {
  readonly line: number
  /** Required query parameters, with their value or the name that captures it. */
  readonly query: readonly { readonly key: string; readonly value: string; readonly isName: boolean }[]
  /** Percent-encoded pieces; the text captured as `name` precedes the piece. */
  readonly to: readonly { readonly name: string | undefined; readonly text: string }[]
  readonly status: RuleStatus
  /** For rewrites to another host: scheme, host and port as in URL.origin; `to` is then the path there. */
  readonly proxiedTo?: string
  /** The path at the origin is that of the request. */
  readonly keepsPath?: boolean
  /** Takes precedence over files ('!' after the status). */
  readonly isForced: boolean
}

export type Outcome =
  | { readonly kind: 'redirect'; readonly status: RuleStatus; readonly location: string }
  | { readonly kind: 'rewrite'; readonly status: 200 | 404 | 410 | 451; readonly target: Target }
  | OriginTarget

/** Target at an HTTP origin; `path` is absolute and contains the query. */
export interface OriginTarget {
  readonly kind: 'origin'
  readonly origin: string
  readonly path: string
  /** How paths of the origin appear on the site, if the rule covers a whole folder. */
  readonly paths?: { readonly here: string; readonly there: string }
  /** Tells apart the paths of the site that lead to the same one at the origin. It is empty if the path is kept. */
  readonly alias: string
  /** Whether redirects to the origin's own host stay as they are, such as that to a login portal. */
  readonly keepsUrls?: boolean
}

export interface RequestedAddress extends Pick<Target, 'directory' | 'query'>, Requested {
  /** The text that the visitor sent. Without it, captures are re-encoded. */
  readonly text?: string | undefined
  readonly unfit?: string | undefined
}

export interface Redirects {
  readonly rules: readonly Redirect[]
  /** Without duplicates. */
  readonly origins: readonly string[]
  /** Whether a rule depends on the domain or scheme of the request. */
  readonly isByDomain: boolean
  /** Whether a rule depends on the query. */
  readonly isByQuery: boolean
  /** Result of the first matching rule, forced or not as requested. Never throws. */
  find(
    requested: RequestedAddress,
    isForced: boolean,
  ): { readonly outcome: Outcome; readonly rule: Redirect } | undefined
}

/** End of the host names that stand for applications of the network. */
const applicationHost = '.app.internal'
const applicationSyntax = /^app:((?:[a-z0-9][a-z0-9-]{0,29}\.)?[a-z0-9][a-z0-9-]{0,62})$/

/** Returns the origin that stands for `app:NAME` or `app:ENTRANCE.NAME`. RFC 6762 appendix G lists `internal`. */
export function applicationOrigin(text: string): string | undefined {
  const target = applicationSyntax.exec(text)?.[1]
  return target && `http://${target}${applicationHost}`
}

/** Returns what follows `app:` for the origin of an application, and else undefined. */
export function applicationIn(origin: string): string | undefined {
  const isApplication = origin.startsWith('http://') && origin.endsWith(applicationHost)
  return isApplication ? origin.slice('http://'.length, -applicationHost.length) : undefined
}

const tunnelHost = '.tunnel.internal'
const tunnelSyntax = /^tunnel:([a-z0-9][a-z0-9-]{0,62}(?:\.[a-z0-9][a-z0-9-]{0,62}){0,4})$/
const internalScheme = /^(app|tunnel):/

/** Returns the origin that stands for `app:…` or `tunnel:NAME`. */
export function internalOrigin(text: string): string | undefined {
  const name = tunnelSyntax.exec(text)?.[1]
  return name === undefined ? applicationOrigin(text) : URL.parse(`http://${name}${tunnelHost}`)?.origin
}

/** Returns what follows `tunnel:` for the origin of a tunnel, and else undefined. */
export function tunnelIn(origin: string): string | undefined {
  const isTunnel = origin.startsWith('http://') && origin.endsWith(tunnelHost)
  return isTunnel ? origin.slice('http://'.length, -tunnelHost.length) : undefined
}

export const redirectsBytesMax = 512 * 1024
const staticMax = 10_000
const dynamicMax = 500
const lineCharactersMax = 2000
/** Limited because every origin needs connections and memory on every edge. */
const originsMax = 8

/** A rule file may have the line ends of any system. */
export const linesOf = (text: string): string[] => text.split(/\r\n|\r|\n/)

/** All errors in the order of lines; `redirects` is only valid without errors. */
export function parseRedirects(text: string): {
  redirects: Redirects
  errors: readonly LineError[]
  /** Skipped rules. */
  notes: readonly LineError[]
} {
  const rules: Redirect[] = []
  const errors: LineError[] = []
  const notes: LineError[] = []
  for (const [i, line] of linesOf(text).entries()) {
    const rule = parseLine(line, i + 1)
    if (typeof rule === 'string') errors.push({ line: i + 1, what: rule })
    else if (rule !== undefined && 'skipped' in rule)
      notes.push({ line: i + 1, what: `skipped: ${rule.skipped}` })
    else if (rule !== undefined) rules.push(rule)
  }
  const dynamic = rules.filter(({ pattern }) => !isStatic(pattern)).length
  if (dynamic > dynamicMax) errors.push(tooMany(dynamic, dynamicMax, ' with "*" or ":name"'))
  if (rules.length - dynamic > staticMax) errors.push(tooMany(rules.length - dynamic, staticMax, ''))
  const redirects = createRedirects(rules)
  const { length } = redirects.origins
  if (length > originsMax)
    errors.push({ line: 0, what: `there are ${length} other hosts to answer; ${originsMax} are allowed` })
  return { redirects, errors, notes }
}

export function createRedirects(rules: readonly Redirect[]): Redirects {
  const matches = createMatcher(rules)
  const hasForced = rules.some(({ isForced }) => isForced)
  return {
    rules,
    origins: [...new Set(rules.flatMap(({ proxiedTo }) => proxiedTo ?? []))],
    isByQuery: rules.some(({ query }) => query.length > 0),
    isByDomain: rules.some(({ origin }) => origin !== undefined),
    find(requested, isForced) {
      if (rules.length === 0 || (isForced && !hasForced)) return undefined
      for (const { index, captures } of matches(requested)) {
        const rule = rules[index]!
        if (rule.isForced !== isForced) continue
        const outcome = apply(rule, captures, requested)
        if (outcome !== undefined) return { outcome, rule }
      }
      return undefined
    },
  }
}

export const noRedirects = createRedirects([])

/**
 * Returns the outcome of the first rule, for a request that no file can answer. An origin may take an encoded slash for
 * a slash, so there is no outcome if an earlier rule matches that reading.
 */
export function firstOutcome(redirects: Redirects, requested: RequestedAddress): Outcome | undefined {
  const first = (address: RequestedAddress) => redirects.find(address, true) ?? redirects.find(address, false)
  const found = first(requested)
  if (found === undefined || requested.unfit === undefined) return found?.outcome
  const segments = splitAtEncodedSlashes(requested.segments)
  const { isForced, line } = first({ ...requested, segments, text: undefined })?.rule ?? found.rule
  const isEarlier = isForced === found.rule.isForced ? line < found.rule.line : isForced
  return isEarlier ? undefined : found.outcome
}

function sentPath({ text, query }: RequestedAddress): string | undefined {
  return text?.slice(0, text.length - query.length)
}

/** Undefined if a query condition fails or the rule leads to the requested URL. */
function apply(rule: Redirect, captures: Captures, requested: RequestedAddress): Outcome | undefined {
  const { query } = requested
  const all = rule.query.length === 0 ? captures : withQuery(rule, captures, query)
  if (all === undefined) return undefined
  if (rule.proxiedTo !== undefined) return atOrigin(rule, rule.proxiedTo, all, requested)
  // Decoding has lost what such a path means.
  const unfitPath = requested.unfit === undefined ? undefined : sentPath(requested)
  const sent = unfitPath === undefined ? undefined : capturesAsSent(rule.pattern, unfitPath)
  const pieces = rule.to.map(
    ({ name, text }) => (name === undefined ? '' : (sent?.get(name) ?? encoded(name, all))) + text,
  )
  const last = rule.to.at(-1)!
  const path = pieces.join('')
  const keepsSlash = requested.directory && last.name === 'splat' && last.text === '' && !path.endsWith('/')
  const text = keepsSlash ? `${path}/` : path
  // An empty capture could turn "/:host/x" into another host; browsers treat "/\" like "//".
  if (text.length > targetLengthMax || /^\/[/\\]/.test(text)) return undefined
  const { status } = rule
  if (isRewrite(status)) {
    const target = parseAddress(text)
    return typeof target === 'string' ? undefined : { kind: 'rewrite', status, target }
  }
  const location = rule.query.length === 0 ? passQuery(text, query) : text
  if (isSameUrl(location, requested)) return undefined
  return { kind: 'redirect', status, location }
}

/** Origins may distinguish '/a' from '/a/' and '+' from '%2B', so they get what the visitor sent. */
function atOrigin(
  rule: Redirect,
  origin: string,
  captures: Captures,
  requested: RequestedAddress,
): Outcome | undefined {
  const { text: whole, query } = requested
  if (rule.keepsPath && whole !== undefined) return { kind: 'origin', origin, path: whole, alias: '' }
  const requestedPath = sentPath(requested)
  const sent = requestedPath === undefined ? undefined : capturesAsSent(rule.pattern, requestedPath)
  let path = ''
  let prefix = ''
  for (const { name, text } of rule.to) {
    prefix = path
    if (name !== undefined)
      path += (path.includes('?') ? undefined : sent?.get(name)) ?? encoded(name, captures)
    path += text
  }
  const last = rule.to.at(-1)!
  if (requested.directory && last.text === '' && !path.endsWith('/') && !path.includes('?')) path += '/'
  if (rule.query.length === 0) path = path.includes('?') ? passQuery(path, query) : path + query
  if (path.length > targetLengthMax || typeof parseAddress(path, true) === 'string') return undefined
  if (last.name !== 'splat' || last.text !== '' || !prefix.endsWith('/') || prefix.includes('?'))
    return { kind: 'origin', origin, path, alias: requestedPath ?? '' }
  const here = formatPath(requested.segments.slice(0, rule.pattern.before.length), true)
  return { kind: 'origin', origin, path, paths: { here, there: prefix }, alias: here }
}

function withQuery({ query: conditions }: Redirect, captures: Captures, query: string): Captures | undefined {
  const present = new URLSearchParams(query)
  const all = new Map(captures)
  for (const { key, value, isName } of conditions) {
    const found = present.get(key)
    if (found === null || (!isName && found !== value)) return undefined
    if (isName) all.set(value, found.toWellFormed())
  }
  return all
}

/** Adds the visitor's query; a parameter of the rule precedes one of the same name. */
function passQuery(location: string, query: string): string {
  if (query.length < 2) return location
  const [address = '', fragment] = location.split('#', 2)
  const end = fragment === undefined ? '' : `#${fragment}`
  const mark = address.indexOf('?')
  if (mark === -1) return `${address}${query}${end}`
  const own = new URLSearchParams(address.slice(mark))
  const added = query
    .slice(1)
    .split('&')
    .filter(part => !own.has([...new URLSearchParams(part).keys()][0] ?? ''))
  return `${[address, ...added].join('&')}${end}`
}

/** Whether a redirect leads to the requested URL; a final slash makes no difference. */
function isSameUrl(location: string, { segments, query, scheme, host }: RequestedAddress): boolean {
  const path = withoutSlash(formatPath(segments, false) + query)
  if (location.startsWith('/')) return withoutSlash(location) === path
  const url = URL.parse(location)
  const isSameOrigin = url?.hostname === host && url?.protocol === `${scheme}:`
  return isSameOrigin && withoutSlash(`${url!.pathname}${url!.search}`) === path
}

/** Only the star can match several segments. */
function encoded(name: string, captures: Captures): string {
  const text = captures.get(name)!
  if (name === 'splat' && /^[\w./~-]*$/.test(text)) return text
  return name === 'splat' ? text.split('/').map(encodeURIComponent).join('/') : encodeURIComponent(text)
}

function withoutSlash(location: string): string {
  return location.replace(/#.*$/, '').replace(/\/(?=\?|$)/, '')
}

export function isRewrite(status: RuleStatus): status is 200 | 404 | 410 | 451 {
  return status === 200 || status >= 400
}

/** The rule, undefined for an empty line, or an error text. */
function parseLine(line: string, number: number): Redirect | Skipped | string | undefined {
  if (line.length > lineCharactersMax) return `the line has more than ${lineCharactersMax} characters`
  const words = line.trim().split(/\s+/)
  const comment = words.findIndex(word => word.startsWith('#'))
  const [from, ...rest] = comment === -1 ? words : words.slice(0, comment)
  if (from === undefined || from === '') return undefined
  const source = parseSource(from)
  if (typeof source === 'string' || 'skipped' in source) return source
  const conditions = rest.findIndex(word => !/^[^/:=]+=/.test(word))
  const query = (conditions === -1 ? rest : rest.slice(0, conditions)).map(parseCondition)
  const [to, code = internalScheme.test(to ?? '') ? '200' : '301', ...more] =
    conditions === -1 ? [] : rest.slice(conditions)
  if (to === undefined) return 'the target is missing: write "/from /to", separated by spaces'
  const condition = [code, ...more].find(word => /^(country|language|role|cookie|signed)=/i.test(word))
  if (condition !== undefined)
    return { skipped: `"${condition}" is not supported: all visitors get the same site` }
  if (to.startsWith('/.netlify/')) return { skipped: `${to} exists only at Netlify` }
  if (more.length > 0) return `"${more[0]}" follows the status, where nothing is expected`
  const status = statuses.find(one => String(one) === code.replace(/!$/, ''))
  if (status === undefined) return `the status "${code}" is not one of ${statuses.join(', ')}`
  const names = [
    ...namesOf(source.pattern),
    ...query.filter(({ isName }) => isName).map(({ value }) => value),
  ]
  if (new Set(names).size < names.length) return 'the same placeholder stands for two things'
  const isForced = code.endsWith('!')
  const origin = status === 200 ? (internalTargetOf(to, from) ?? originOf(to)) : undefined
  if (origin !== undefined && 'what' in origin) return origin.what
  const pieces = parseTo(origin?.path ?? to, status, names, origin !== undefined)
  if (typeof pieces === 'string') return pieces
  return {
    line: number,
    ...source,
    query,
    to: pieces,
    status,
    isForced,
    ...(origin && {
      proxiedTo: origin.name,
      keepsPath: query.length === 0 && origin.path === samePath(from),
    }),
  }
}

/** Without a path, the application or tunnel receives that of the request. */
function internalTargetOf(
  to: string,
  from: string,
): { name: string; path: string } | { what: string } | undefined {
  if (!internalScheme.test(to)) return undefined
  const [target, path] = to.split(/(?=\/)(.*)/s)
  const name = internalOrigin(target!)
  if (name === undefined)
    return { what: `"${to}" does not name an application or a tunnel: write app:NAME or tunnel:NAME` }
  return { name, path: path ?? samePath(from) }
}

/** Returns the target that leads to the path of the request. */
function samePath(from: string): string {
  return from.replace(/^https?:\/\/[^/]*/i, '').replace(/\*$/, ':splat') || '/'
}

/** Undefined if the text is not an absolute URL. */
function originOf(text: string): { name: string; path: string } | { what: string } | undefined {
  const [start, host] = /^https?:\/\/([^/?#]*)/i.exec(text) ?? []
  if (start === undefined || host === undefined) return undefined
  if (host.includes('@'))
    return { what: 'the files of a site are public: no name and password in an address' }
  if (hasPlaceholder(host)) return { what: 'a placeholder cannot be part of a host' }
  const url = URL.parse(start)
  if (url === null) return { what: `"${text}" is not a valid URL` }
  const path = text.slice(start.length)
  return { name: url.origin, path: path.startsWith('/') ? path : `/${path}` }
}

function parseCondition(word: string): Redirect['query'][number] {
  const [[key, value]] = [...new URLSearchParams(word)] as [[string, string]]
  const name = /^:([A-Za-z]\w*)$/.exec(value)?.[1]
  return name === undefined ? { key, value, isName: false } : { key, value: name, isName: true }
}

/** Colons in an IPv6 address are not placeholders. */
function hasPlaceholder(host: string): boolean {
  return /:[A-Za-z]/.test(host.replace(/^\[[^\]]*\]/, ''))
}

function parseTo(
  text: string,
  status: RuleStatus,
  names: readonly string[],
  isAtOrigin: boolean,
): Redirect['to'] | string {
  const absolute = /^https?:\/\/([^/?#]*)/i.exec(text)
  if (absolute === null && !/^\/(?![/\\])/.test(text))
    return `"${text}" is neither a path nor an http address`
  if (isRewrite(status) && absolute !== null)
    return `status ${status} answers with a file of the site itself, not with another address`
  if (isAtOrigin && text.includes('#')) return 'the part after "#" is never sent'
  if (isRewrite(status) && !isAtOrigin && /[?#]/.test(text))
    return `status ${status} answers with a file, which has no "?" or "#"`
  if (absolute !== null && hasPlaceholder(absolute[1]!)) return 'a placeholder cannot be part of a host'
  if (absolute !== null && !URL.canParse(text)) return `"${text}" is not a valid URL`
  const pieces: { name: string | undefined; text: string }[] = []
  let from = 0
  let name: string | undefined
  for (const match of text.matchAll(/:([A-Za-z]\w*)/g)) {
    if (absolute !== null && match.index < absolute[0].length) continue
    if (!names.includes(match[1]!)) {
      // A colon within a segment is text: "/wiki/Special:Search".
      if (text[match.index - 1] !== '/') continue
      return `":${match[1]}" is not part of the path (a colon is written %3A)`
    }
    pieces.push({ name, text: encodeText(text.slice(from, match.index)) })
    name = match[1]
    from = match.index + match[0].length
  }
  pieces.push({ name, text: encodeText(text.slice(from)) })
  const sample = pieces.map(({ name, text }) => (name === undefined ? '' : 'x') + text).join('')
  const target = parseAddress(sample.replace(/#.*$/, ''), isAtOrigin)
  return typeof target === 'string' ? target : pieces
}

/** The parsed URL, or an error text. */
function parseAddress(address: string, isAtOrigin = false): Target | string {
  try {
    return isAtOrigin ? parseTarget('GET', address) : parseFileTarget(address)
  } catch (error) {
    if (error instanceof MalformedTarget) return `the address to lead to ${error.flaw}`
    if (isFault(error)) return error.message.replace(/\.$/, '')
    throw error
  }
}

function tooMany(count: number, max: number, which: string): LineError {
  return { line: 0, what: `there are ${count} rules${which}; ${max} are allowed` }
}
