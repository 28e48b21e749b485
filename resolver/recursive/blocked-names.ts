// Names that a list blocks, allows or gives an address, and which list decides. `parse-block-lists.ts` reads the lists.

import { matchesParts } from '../../base/text/wildcard.ts'
import { labelsOf, type Name, parentOf } from '../wire/name.ts'

/** Each name is in lower case, and maps to the line of its rule. */
export interface BlockedNames {
  /** The source is the file or the URL. */
  readonly source: string
  readonly blocked: Map<Name, number>
  /** These are blocked with all names below them. */
  readonly blockedBelow: Map<Name, number>
  /** These names stay blocked even if a list allows them. */
  readonly blockedAlways: Map<Name, number>
  /** A pattern is a rule such as `ad*.example`. */
  readonly patterns: Pattern[]
  readonly expressions: { readonly line: number; readonly isAllowed: boolean }[]
  /** It has the regular expressions of `expressions`, in their order. */
  readonly matcher: Matcher | undefined
  readonly allowed: Map<Name, number>
  readonly allowedBelow: Map<Name, number>
  /** The addresses come from hosts files, and have 4 or 16 octets. */
  readonly hosts: Map<Name, Uint8Array[]>
}

export interface Pattern {
  /** The parts lie between the asterisks, which stand for any text. */
  readonly parts: readonly string[]
  /** The names below match too. */
  readonly isBelow: boolean
  readonly isAllowed: boolean
  readonly line: number
}

/** A set of regular expressions. It takes time in proportion to the text, whatever they are. */
export interface Matcher {
  /** Returns false if the expression is invalid or too large. */
  add(expression: string): boolean
  /** Returns the indexes of the expressions that match. */
  match(text: string): readonly number[]
}

export interface Decision {
  readonly isBlocked: boolean
  readonly source: string
  readonly line: number
}

/** The first layer with a rule for a name decides. */
export interface Filter {
  /** Each entry has rules that the user wrote. */
  readonly own: readonly BlockedNames[]
  /** These lists form the last layer together. */
  readonly lists: readonly BlockedNames[]
}

export function createBlockedNames(source: string, matcher?: Matcher): BlockedNames {
  return {
    source,
    blocked: new Map(),
    blockedBelow: new Map(),
    blockedAlways: new Map(),
    hosts: new Map(),
    patterns: [],
    expressions: [],
    matcher,
    allowed: new Map(),
    allowedBelow: new Map(),
  }
}

export function nameCountOf(rules: BlockedNames): number {
  const { blocked, blockedBelow, blockedAlways, allowed, allowedBelow, hosts } = rules
  return blocked.size + blockedBelow.size + blockedAlways.size + allowed.size + allowedBelow.size + hosts.size
}

/** `name` is in lower case. */
export function decide(filter: Filter, name: Name): Decision | undefined {
  return ownDecision(filter, name) ?? decisionOf(filter.lists, name)
}

export function ownDecision({ own }: Filter, name: Name): Decision | undefined {
  for (const rules of own) {
    const decision = decisionOf([rules], name)
    if (decision !== undefined) return decision
  }
  return undefined
}

/** An exception wins against a block, unless that is important. */
function decisionOf(lists: readonly BlockedNames[], name: Name): Decision | undefined {
  let block: Decision | undefined
  let exception: Decision | undefined
  for (const rules of lists) {
    const { source } = rules
    const always = lineAtOrAbove(rules.blockedAlways, name)
    if (always !== undefined) return { isBlocked: true, source, line: always }
    const matching = matchingRules(rules, name)
    const allowing =
      rules.allowed.get(name) ??
      lineAtOrAbove(rules.allowedBelow, name) ??
      matching.find(rule => rule.isAllowed)?.line
    if (allowing !== undefined) exception ??= { isBlocked: false, source, line: allowing }
    const blocking = rules.blocked.get(name) ?? lineAtOrAbove(rules.blockedBelow, name) ?? matching[0]?.line
    if (blocking !== undefined) block ??= { isBlocked: true, source, line: blocking }
  }
  return exception ?? block
}

function lineAtOrAbove(names: ReadonlyMap<Name, number>, name: Name): number | undefined {
  for (let at = name; at !== '' && names.size > 0; at = parentOf(at)) {
    const line = names.get(at)
    if (line !== undefined) return line
  }
  return undefined
}

function matchingRules(
  { patterns, expressions, matcher }: BlockedNames,
  name: Name,
): BlockedNames['expressions'] {
  if (patterns.length + expressions.length === 0) return []
  const labels = labelsOf(name)
  const whole = labels.join('.')
  const texts = labels.map((_, i) => labels.slice(i).join('.'))
  const matching = patterns.filter(({ parts, isBelow }) =>
    isBelow ? texts.some(text => matchesParts(parts, text)) : matchesParts(parts, whole),
  )
  return expressions.length === 0
    ? matching
    : [...matching, ...matcher!.match(whole).map(i => expressions[i]!)]
}
