// A site's `_proxy.json` in the form that requests use. It is prepared once for each version.
//
// Servers differ in how they read a path: some ignore letter case, decode "%2F", or drop ";parameters". An access rule
// therefore applies if any such reading matches its paths, and an exception counts only if every reading matches it.

import { createMatcher, type Matcher, type Pattern, parsePattern, samplePath } from './path-pattern.ts'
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
  readonly #access: readonly {
    rule: NumberedAccessRule
    patterns: readonly Pattern[]
    paths: Matcher
    exceptions: Matcher
  }[]

  constructor(file: ProxyFile, error?: string) {
    this.file = file
    this.error = error
    this.origins = new Map(Object.entries(file.origins).map(([url, entry]) => [url, settingsOf(url, entry)]))
    this.#cacheRules = file.cache.flatMap(rule => rule.path.map(() => rule))
    this.#cachePaths = matcherOf(file.cache.flatMap(rule => rule.path).map(patternOf))
    this.#access = file.access.map((rule, i) => {
      const patterns = rule.path.map(foldedPatternOf)
      const exceptions = matcherOf((rule.except ?? []).map(foldedPatternOf))
      return { rule: { ...rule, number: i + 1 }, patterns, paths: matcherOf(patterns), exceptions }
    })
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
    return this.#access
      .filter(({ paths, exceptions }) => readings.some(isIn(paths)) && !readings.every(isIn(exceptions)))
      .map(({ rule }) => rule)
  }

  /** Returns the rules for a file, which a rule or its exception may name by its clean URL. */
  accessRulesForFile(segments: Segments): readonly NumberedAccessRule[] {
    if (this.#access.length === 0) return []
    const [folder, name] = [segments.slice(0, -1), segments.at(-1) ?? '']
    const clean = name === 'index.html' ? folder : [...folder, name.replace(/\.html$/, '')]
    const names = [segments.map(folded), clean.map(folded)]
    return this.#access
      .filter(({ paths, exceptions }) => names.some(isIn(paths)) && !names.some(isIn(exceptions)))
      .map(({ rule }) => rule)
  }

  /** Returns the rules for a path, and those that could apply to anything below it. */
  accessRulesWithin(segments: Segments): readonly NumberedAccessRule[] {
    const readings = readingsOf(segments)
    const below = this.#access.filter(({ patterns, paths, exceptions }) =>
      patterns.some(pattern =>
        readings.some(reading => {
          const depth = Math.min(reading.length, pattern.before.length)
          const sample = [...reading, ...samplePath(pattern).slice(depth)]
          return isIn(paths)(sample) && (depth < pattern.before.length || !isIn(exceptions)(sample))
        }),
      ),
    )
    return [...this.accessRulesFor(segments), ...below.map(({ rule }) => rule)]
  }
}

function settingsOf(url: string, entry: OriginEntry): OriginSettings {
  const { host, fallbacks } = entry
  const named = host === 'visitor' || host === 'origin' ? [] : [`${new URL(url).protocol}//${host}`]
  const otherNames = [...fallbacks, ...named].filter(name => URL.canParse(name))
  return { ...entry, id: JSON.stringify([url, entry]), otherNames }
}

const folded = (text: string): string => text.normalize('NFC').toLowerCase()

const isIn = (matcher: Matcher) => (segments: Segments) => !matcher({ segments }).next().done
const matcherOf = (patterns: readonly Pattern[]): Matcher =>
  createMatcher(patterns.map(pattern => ({ pattern })))

/** The path is valid. */
export const patternOf = (path: string): Pattern => parsePattern(path) as Pattern

function foldedPatternOf(path: string): Pattern {
  const { before, star, after } = patternOf(path)
  const ends = ({ prefix = '', suffix = '' }) => ({ prefix: folded(prefix), suffix: folded(suffix) })
  const parts = (all: Pattern['before']) =>
    all.map(part => ({ kind: part.kind, text: folded(part.text), ...ends(part) }))
  return { before: parts(before), star: star && ends(star), after: parts(after) }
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
