// Finds lines of rule files that are valid, but cannot do what their writer meant.
//
// Edges must go on reading published versions as they always did, and a network may have edges of several releases.
// So the parsers stay tolerant, and these checks run where a file is handed in.

import { parseJsonText } from '../../base/text/json-with-comments.ts'
import { methodWarnings, ruleMistake } from '../rules/rule-mistake.ts'
import { isField } from './headers.ts'
import { pathMistake } from './path-mistake.ts'
import { parseProxyFile } from './proxy-file.ts'
import { type LineError, linesOf } from './redirects.ts'

export interface Mistake extends LineError {
  /** The line loses neither protection nor data, so it only gets a warning. */
  readonly isMinor?: boolean
  /** The line asks for a login that edges do not apply. */
  readonly isExposing?: boolean
}

const finders: Readonly<Record<string, (text: string) => Iterable<Mistake>>> = {
  _headers: inHeaders,
  _redirects: inRedirects,
  '_proxy.json': inProxyFile,
  '_routes.json': inRoutes,
  '_functions.json': text => readJson(text).repeated,
}

export const checkedFiles = Object.keys(finders)

/** `file` is one of `checkedFiles`. What its parser refuses is left to the parser. */
export const mistakesIn = (file: string, text: string): Mistake[] => [...finders[file]!(text)]

/** Returns the mistakes that stop a publication if they are new. */
export const seriousMistakes = (file: string, text: string): Mistake[] =>
  mistakesIn(file, text).filter(({ isMinor }) => !isMinor)

export function findingText(file: string, { line, what }: LineError): string {
  return line === 0 ? `${file}: ${what}` : `${file}:${line}: ${what}`
}

const otherComment = 'a comment begins with "#"'
const staysPublic = 'so these pages would be public: remove the line, and use `inxt rule add SITE password`'

/** Fields that keep a page from being framed, sniffed, indexed, stored in a cache or read by other sites. */
const protections = [
  /(^|\s)(x-[\w-]+-options|x-robots-tag|strict-[\w-]+|[\w-]+-policy|clear-site-data|content-disposition)\s*:/i,
  /(^|\s)([\w-]*cache-control\s*:.*\b(private|no-)|content-type\s*:\s*text\/plain|!\s*access-control)/i,
]

const protects = (line: string): boolean => protections.some(field => field.test(line))

function* inHeaders(text: string): Generator<Mistake> {
  const lines = linesOf(text).flatMap((whole, i) => {
    const text = whole.trim()
    return /^(#|$)/.test(text) ? [] : { line: i + 1, text, isPath: !isField(text, /^\s/.test(whole)) }
  })
  for (const [i, { line, text, isPath }] of lines.entries()) {
    let end = i + 1
    while (isPath && lines[end]?.isPath === false) end++
    const hasFields = end > i + 1
    const isMinor = !lines.slice(i, end).some(one => protects(one.text))
    const what = isPath ? pathMistake(text.replace(/^https?:\/\/[^/]*/i, '')) : fieldMistake(text)
    if (/^basic-auth\s*:/i.test(text))
      yield { line, what: `edges ignore Basic-Auth, ${staysPublic}`, isExposing: true }
    else if (isPath && /^\/\/|^\/\*.*\*\/$/.test(text) && (/\s/.test(text) || !hasFields))
      yield { line, what: `this line is read as a path: ${otherComment}`, isMinor: isMinor || !hasFields }
    else if (what !== undefined) yield { line, what: isPath ? `the path ${what}` : what, isMinor }
    else if (isPath && !hasFields)
      yield {
        line,
        what: 'the path has no effect: each path needs fields of its own below it',
        isMinor: true,
      }
  }
}

/** Browsers ignore these fields, or a part of them, after a small error. */
const strictField = /^(x-.*-options|x-robots-tag|strict-.*|(cache|access)-control.*|.*-policy.*)$/i

const isForPrograms = (name: string): boolean => strictField.test(name) || /^content-/i.test(name)

function fieldMistake(line: string): string | undefined {
  const [, name, value = ''] = /^([\w-]+)\s*:\s*(.*)/.exec(line) ?? []
  if (name === undefined) return undefined
  const unquoted = value.replace(/"[^"]*"/g, '')
  // Free text may have "#1" or "#fff".
  if (/\s(#(?!\w)|\/\/\s|\/\*.*\*\/)/.test(unquoted) || (/\s#/.test(unquoted) && isForPrograms(name)))
    return `the comment would be sent as part of ${name}: put it on a line of its own, after "#"`
  if (!strictField.test(name)) return undefined
  if (/[^\t -~]/.test(value)) return `${name} has a typographic quote, a special space or a similar character`
  if (/^["'`=]|^:\s/.test(value)) return `the value of ${name} must not begin with ${value[0]}`
  return /^(deny|sameorigin|nosniff)\W/i.test(value) ? `${name} must be a single word` : undefined
}

function* inRedirects(text: string): Generator<Mistake> {
  const earlier = new Map<string, { line: number; to: string }>()
  for (const [i, whole] of linesOf(text).entries()) {
    const line = i + 1
    const [from = '', to = '', status = ''] = whole.trim().split(/\s+/)
    if (from.startsWith('#') || to === '') continue
    const what = pathMistake(from.replace(/^https?:\/\/[^/]*/i, ''))
    const key = `${from} ${status.endsWith('!')}`
    const first = earlier.get(key)
    // A rule such as "/page, /page" repairs links that took in a punctuation mark.
    const isRepair = from.slice(0, -1).replace(/\/$/, '') === to.replace(/\/$/, '')
    // Only a forced rule or an error status hides something, and it does so whatever its target is.
    const isExposing = /[,;]$/.test(from) && !isRepair && /\s(4\d\d|\d{3}!)(\s|$)/.test(whole)
    if (/\srole=/i.test(whole.replace(/\s#.*/, '')))
      yield { line, what: `edges ignore Role, ${staysPublic}`, isExposing: true }
    else if (from === '//')
      yield { line, what: `this line is read as a rule: ${otherComment}`, isMinor: true }
    else if (/[,;]$/.test(to) || (/[,;]$/.test(from) && !isRepair))
      yield {
        line,
        what: 'only spaces separate the parts of a rule: write %2C for a comma, and %3B for a semicolon',
        isMinor: !isExposing,
      }
    else if (/["“”:\\]$|\/\/$|[\u200b\u2060]/.test(to))
      yield {
        line,
        what: 'the target may have a stray mark or an invisible character: remove it, or percent-encode it',
        isMinor: true,
      }
    else if (what !== undefined && !isRepair) yield { line, what: `the path ${what}`, isMinor: true }
    else if (first !== undefined && first.to !== to)
      yield {
        line,
        what: `the rule has no effect, because line ${first.line} has the same path`,
        isMinor: true,
      }
    // A rule with conditions leaves other requests to later rules.
    if (first === undefined && !/\s[^\s/:=]+=/.test(whole)) earlier.set(key, { line, to })
  }
}

function* inProxyFile(text: string): Generator<Mistake> {
  const { access = [], cache = [] } = parseProxyFile(text).settings ?? {}
  for (const [i, { path, except, methods, ...effects }] of access.entries()) {
    // An exception that matches nothing leaves more protected.
    yield* inPaths(text, except ?? [], true)
    const unless = { paths: except?.filter(one => !pathMistake(one)) }
    const found = ruleMistake({ when: { paths: path, methods }, unless })
    if (found) yield { line: lineOfString(text, found.text), what: `access[${i}]: ${found.what}` }
    for (const what of methodWarnings(methods))
      yield { line: 0, what: `access[${i}]: ${what}`, isMinor: true }
    if (effects.deny?.length === 0 && !(effects.allow ?? effects.rate ?? effects.passwordSecret))
      yield { line: 0, what: `access[${i}] denies nobody, because its list is empty`, isMinor: true }
  }
  for (const { path, bypass, bypassCookies, keyCookies, lifetime } of cache)
    yield* inPaths(text, path, !(bypass || bypassCookies.length || keyCookies.length || lifetime === 0))
}

function* inRoutes(text: string): Generator<Mistake> {
  const { value, repeated } = readJson(text)
  const { include } = Object(value)
  yield* repeated
  // A function may be what guards these paths.
  if (Array.isArray(include)) yield* inPaths(text, include.map(String), false)
}

function* inPaths(text: string, paths: readonly string[], isMinor: boolean): Generator<Mistake> {
  for (const path of paths) {
    const what = pathMistake(path)
    if (what)
      yield { line: lineOfString(text, path), what: `the path ${JSON.stringify(path)} ${what}`, isMinor }
  }
}

function readJson(text: string): { value?: unknown; repeated: Mistake[] } {
  const repeated: Mistake[] = []
  try {
    return { value: parseJsonText(text, mistake => repeated.push(mistake)), repeated }
  } catch {
    return { repeated }
  }
}

/** Returns 0 if the text spells the string with other escapes. */
function lineOfString(text: string, string: string): number {
  return linesOf(text).findIndex(line => line.includes(JSON.stringify(string))) + 1
}
