// The paths that a rule covers.
//
// Servers differ in how they read a path: some ignore letter case, decode "%2F", or drop ";parameters". A rule
// therefore applies if any such reading matches its paths, and an exception counts only if every reading matches it.
//
// A rule that keeps visitors out also covers everything below its paths, and their extensions: Rails serves /admin as
// /admin.json too, and PHP serves /admin/users as /admin.php/users. Exceptions never do.

import { literalsMatch, matchPattern, type Pattern, parsePattern, samplePath } from '../sites/path-pattern.ts'

export type Segments = readonly string[]

export class RulePaths {
  readonly #patterns: readonly Pattern[]
  readonly #exceptions: readonly Pattern[]
  readonly #keepsOut: boolean

  /** The patterns are valid. */
  constructor(paths: readonly string[] = ['/*'], exceptions: readonly string[] = [], keepsOut = false) {
    this.#patterns = paths.map(foldedPatternOf)
    this.#exceptions = exceptions.map(foldedPatternOf)
    this.#keepsOut = keepsOut
  }

  coversAny(readings: readonly Segments[]): boolean {
    return readings.some(this.#isNamed) && !readings.every(this.#isExcepted)
  }

  /** For rules that admit visitors. */
  coversAll(readings: readonly Segments[]): boolean {
    return readings.every(this.#isNamed) && !readings.some(this.#isExcepted)
  }

  /** `names` is a result of `namesOfFile`. */
  coversFile(names: readonly Segments[]): boolean {
    return names.some(this.#isNamed) && !names.some(this.#isExcepted)
  }

  /** Whether an allow rule admits a path and everything below it. */
  coversTree(readings: readonly Segments[], isDeletion: boolean): boolean {
    return readings.every(
      reading => hasTree(this.#patterns, reading) && !reachesInto(this.#exceptions, reading, isDeletion),
    )
  }

  /** Whether the rule covers a path, or could cover anything below it. */
  coversWithin(readings: readonly Segments[], isDeletion = false): boolean {
    return (
      readings.some(reading => this.#isNamed(reading) || reachesInto(this.#patterns, reading, isDeletion)) &&
      !readings.every(reading => hasTree(this.#exceptions, reading))
    )
  }

  /** Returns a text for each pattern that all its paths contain. It is empty for a pattern such as `/*`. */
  literals(): string[] {
    return this.#patterns.map(({ before, star, after }) => {
      const last = [...before, ...after].findLast(({ kind }) => kind === 'literal')
      return star?.prefix || last?.text || star?.suffix || ''
    })
  }

  readonly #isNamed = (segments: Segments): boolean => {
    if (isIn(this.#patterns, segments)) return true
    if (!this.#keepsOut) return false
    return this.#patterns.some(pattern => {
      if (isBelowMatch(pattern, segments)) return true
      const page = withoutExtension(pattern, segments)
      return page && (isIn([pattern], page) || isBelowMatch(pattern, page)) && !this.#isExcepted(page)
    })
  }
  readonly #isExcepted = (segments: Segments): boolean => isIn(this.#exceptions, segments)
}

const isIn = (patterns: readonly Pattern[], segments: Segments): boolean =>
  patterns.some(pattern => matchPattern(pattern, segments) !== undefined)

/** Whether a pattern such as `/files/*` matches the folder and everything below it. */
const hasTree = (patterns: readonly Pattern[], folder: Segments): boolean =>
  patterns.some(one => one.star?.suffix === '' && one.after.length === 0 && isIn([one], folder))

/**
 * Whether a pattern matches the folder, or could match anything below it. For a deletion, a pattern that names no
 * folder reaches only into the root. Otherwise `/*.sql` would cover every DELETE of a REST API.
 */
function reachesInto(patterns: readonly Pattern[], folder: Segments, isDeletion: boolean): boolean {
  return patterns.some(pattern => {
    if (isIn([pattern], folder)) return true
    if (isDeletion && pattern.before.length === 0 && folder.length > 0) return false
    const rest = samplePath(pattern).slice(Math.min(folder.length, pattern.before.length))
    return isIn([pattern], [...folder, ...rest])
  })
}

/** Whether the pattern matches a folder above the path. Tries only one folder, so that the time stays linear. */
function isBelowMatch(pattern: Pattern, segments: Segments): boolean {
  const { before, star, after } = pattern
  const depth =
    star === undefined
      ? before.length
      : segments.findLastIndex(
          (_, end) =>
            segments[end - after.length - 1]?.endsWith(star.suffix) &&
            literalsMatch(after, segments, end - after.length),
        )
  return depth >= 0 && depth < segments.length && isIn([pattern], segments.slice(0, depth))
}

/** Removes the extension that follows the last text of the pattern. Returns undefined if the path has none. */
function withoutExtension({ before, star, after }: Pattern, segments: Segments): Segments | undefined {
  // `/admin/*` names /admin too.
  const endsBeforeStar = star === undefined || (after.length === 0 && star.prefix + star.suffix === '')
  const last = (endsBeforeStar ? before : after).at(-1)
  const end = last?.kind === 'literal' ? last.text : (last ?? star)?.suffix
  if (!end) return undefined
  // A type of file, as in `/*.map`, must not close `jquery.map.js`.
  const isType = last?.kind !== 'literal' && end.startsWith('.')
  const extended = isType ? `${end}.html` : `${end}.`
  const first = endsBeforeStar ? before.length - 1 : before.length
  const hasExtension = (segment: string, i: number): boolean =>
    i >= first && segment.includes(extended) && !isLaterVersion(segment, end)
  if (!segments.some(hasExtension)) return undefined
  return segments.map((one, i) => (hasExtension(one, i) ? one.slice(0, one.indexOf(extended)) + end : one))
}

/** `v1.1` is no format of `v1`. */
const isLaterVersion = (segment: string, end: string): boolean =>
  /\d$/.test(end) && /^(\.\d+)+($|\.)/.test(segment.slice(segment.indexOf(`${end}.`) + end.length))

const folded = (text: string): string => text.normalize('NFC').toLowerCase()

function foldedPatternOf(path: string): Pattern {
  const { before, star, after } = parsePattern(path) as Pattern
  const ends = ({ prefix = '', suffix = '' }) => ({ prefix: folded(prefix), suffix: folded(suffix) })
  const parts = (all: Pattern['before']) =>
    all.map(part => ({ kind: part.kind, text: folded(part.text), ...ends(part) }))
  return { before: parts(before), star: star && ends(star), after: parts(after) }
}

/** A rule or its exception may name a file by its clean URL. */
export function namesOfFile(segments: Segments): readonly Segments[] {
  const folder = segments.slice(0, -1)
  const name = segments.at(-1) ?? ''
  const clean = name === 'index.html' ? folder : [...folder, name.replace(/\.html$/, '')]
  return [segments.map(folded), clean.map(folded)]
}

export function readingsOf(segments: Segments): readonly Segments[] {
  const plain = segments.filter(segment => segment !== '').map(folded)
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
