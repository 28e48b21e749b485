// A site's `_proxy.json` in the form that requests use. It is prepared once for each version.
//
// Servers differ in how they read a path: some ignore letter case, decode "%2F", or drop ";parameters". An access rule
// therefore applies if any such reading matches its paths, and an exception counts only if every reading matches it.

import { createMatcher, type Matcher, type Pattern, parsePattern } from './path-pattern.ts'
import type { AccessRule, CacheRule, OriginEntry, ProxyFile } from './proxy-file.ts'

export interface OriginSettings extends OriginEntry {
  /** Equal settings of the same origin have the same text, in every version. */
  readonly id: string
  /** The origin may name itself by these URLs too. */
  readonly otherNames: readonly string[]
}

export interface NumberedAccessRule extends AccessRule {
  /** Rules count from 1. */
  readonly number: number
}

type Segments = readonly string[]

export class ProxySettings {
  readonly file: ProxyFile
  /** Says why the site is closed. */
  readonly error: string | undefined
  readonly origins: ReadonlyMap<string, OriginSettings>
  readonly #cacheRules: readonly CacheRule[]
  readonly #cachePaths: Matcher
  readonly #access: readonly { rule: NumberedAccessRule; paths: Matcher; exceptions: Matcher }[]

  constructor(file: ProxyFile, error?: string) {
    this.file = file
    this.error = error
    this.origins = new Map(Object.entries(file.origins).map(([url, entry]) => [url, settingsOf(url, entry)]))
    this.#cacheRules = file.cache.flatMap(rule => rule.path.map(() => rule))
    this.#cachePaths = matcherOf(file.cache.flatMap(rule => rule.path))
    this.#access = file.access.map((rule, i) => ({
      rule: { ...rule, number: i + 1 },
      paths: matcherOf(rule.path, folded),
      exceptions: matcherOf(rule.except ?? [], folded),
    }))
  }

  static closed(error: string): ProxySettings {
    return new ProxySettings({ httpsOnly: false, origins: {}, cache: [], access: [] }, error)
  }

  /** The first matching rule applies. */
  cacheRuleFor(segments: Segments): CacheRule | undefined {
    if (this.#cacheRules.length === 0) return undefined
    const first = this.#cachePaths({ segments }).next()
    return first.done ? undefined : this.#cacheRules[first.value.index]
  }

  /** All matching rules apply. */
  accessRulesFor(segments: Segments): readonly NumberedAccessRule[] {
    if (this.#access.length === 0) return []
    const readings = readingsOf(segments)
    const isIn = (matcher: Matcher) => (reading: Segments) => !matcher({ segments: reading }).next().done
    return this.#access
      .filter(({ paths, exceptions }) => readings.some(isIn(paths)) && !readings.every(isIn(exceptions)))
      .map(({ rule }) => rule)
  }
}

function settingsOf(url: string, entry: OriginEntry): OriginSettings {
  const { host, fallbacks } = entry
  const named = host === 'visitor' || host === 'origin' ? [] : [`${new URL(url).protocol}//${host}`]
  const otherNames = [...fallbacks, ...named].filter(name => URL.canParse(name))
  return { ...entry, id: JSON.stringify([url, entry]), otherNames }
}

const folded = (text: string): string => text.normalize('NFC').toLowerCase()

/** The paths are valid. */
function matcherOf(paths: readonly string[], change = (text: string) => text): Matcher {
  const changed = (parts: Pattern['before']) => parts.map(({ kind, text }) => ({ kind, text: change(text) }))
  return createMatcher(
    paths.map(path => {
      const { before, star, after } = parsePattern(path) as Pattern
      const beside = star && { prefix: change(star.prefix), suffix: change(star.suffix) }
      return { pattern: { before: changed(before), star: beside, after: changed(after) } }
    }),
  )
}

function readingsOf(segments: Segments): readonly Segments[] {
  const plain = segments.map(folded)
  if (!plain.some(segment => /[/\\;]/.test(segment))) return [plain]
  const path = plain.join('/')
  const spellings = [path, path.replaceAll('\\', '/')].flatMap(text => [text, text.replace(/;[^/]*/g, '')])
  return [plain, ...spellings.map(withoutDots)]
}

/** RFC 3986 §5.2.4 */
function withoutDots(path: string): Segments {
  const segments: string[] = []
  for (const segment of path.split('/')) {
    if (segment === '..') segments.pop()
    else if (segment !== '' && segment !== '.') segments.push(segment)
  }
  return segments
}
