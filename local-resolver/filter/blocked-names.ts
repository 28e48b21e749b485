// Names that a list blocks, allows or gives an address, and which list decides. `parse-block-lists.ts` reads the lists.

import { matchesParts } from '../../base/text/wildcard.ts'
import { isWithin, labelsOf, type Name, parentOf } from '../../resolver/wire/name.ts'
import { type NameRule, type NameRuleKind, NameTable } from './name-table.ts'
import { combineRewrites, leadsElsewhere, type Rewrite } from './rewrite-rules.ts'

/** Rules of one source. Names are in lower case. */
export interface BlockedNames {
  /** File or URL. */
  readonly source: string
  /** Rules that block or allow one name or domain, which are nearly all. */
  readonly names: NameTable
  /** Wildcard rules such as `ad*.example`. */
  readonly patterns: Pattern[]
  readonly expressions: Expression[]
  /** Matcher for `expressions`, in the same order. */
  readonly matcher: Matcher | undefined
  /** Addresses from hosts files, of 4 or 16 octets. */
  readonly hosts: Map<Name, Uint8Array[]>
  readonly rewrites: Map<Name, RewriteRule[]>
  readonly rewritesBelow: Map<Name, RewriteRule[]>
  /** The rules that `$badfilter` switches off, each as its `ruleKey`. */
  readonly cancelled: Set<string>
}

export interface RewriteRule {
  readonly rewrite: Rewrite
  readonly line: number
}

export interface Expression {
  readonly text: string
  readonly isAllowed: boolean
  readonly line: number
}

type AnyRule =
  | Pattern
  | Expression
  | readonly [kind: NameRuleKind, name: Name]
  | readonly [table: 'rewrites' | 'rewritesBelow', name: Name, rewrite: Rewrite]

export function ruleKey(rule: AnyRule): string {
  return JSON.stringify('line' in rule ? { ...rule, line: 0, isPolicy: undefined } : rule)
}

export interface Pattern {
  /** Literal parts between the wildcards. */
  readonly parts: readonly string[]
  /** Whether subdomains match too. */
  readonly isBelow: boolean
  readonly isAllowed: boolean
  readonly isImportant: boolean
  /** With `isAllowed`, the rule only removes this rewrite, or all. */
  readonly rewrite: Rewrite | 'all' | undefined
  /** Domains exempt from the rule (`$denyallow`). */
  readonly exceptions: readonly Name[]
  /** The wildcard of a whole policy zone, which yields to the zone's other policies. */
  readonly isPolicy?: boolean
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
  readonly rewrite?: Rewrite
}

/** The first layer with a rule for a name decides. */
export interface Filter {
  /** Rules written by the user. */
  readonly own: readonly BlockedNames[]
  /** Lists that together form the last layer. */
  readonly lists: readonly BlockedNames[]
}

/** `seed` is that of the `NameTable`. */
export function createBlockedNames(source: string, matcher?: Matcher, seed = 0): BlockedNames {
  return {
    source,
    names: new NameTable(seed),
    hosts: new Map(),
    patterns: [],
    expressions: [],
    matcher,
    rewrites: new Map(),
    rewritesBelow: new Map(),
    cancelled: new Set(),
  }
}

export function blocksAnything({ own, lists }: Filter): boolean {
  return [...own, ...lists].some(
    ({ names, rewrites, rewritesBelow, patterns, expressions }) =>
      names.hasBlocks ||
      rewrites.size + rewritesBelow.size > 0 ||
      [...patterns, ...expressions].some(one => !one.isAllowed),
  )
}

export function hasRewrites({ rewrites, rewritesBelow, patterns }: BlockedNames): boolean {
  return rewrites.size + rewritesBelow.size > 0 || patterns.some(({ rewrite }) => rewrite !== undefined)
}

/** `name` is in lower case. */
export function decide(filter: Filter, name: Name): Decision | undefined {
  return ownDecision(filter, name) ?? decisionOf(filter.lists, filter.own, name)
}

export function ownDecision({ own }: Filter, name: Name): Decision | undefined {
  for (let i = 0; i < own.length; i++) {
    const decision = decisionOf([own[i]!], own.slice(0, i), name)
    if (decision !== undefined) return decision
  }
  return undefined
}

type IsOff = (rule: AnyRule) => boolean

const none: readonly never[] = []
const neverOff: IsOff = () => false
const hasCancelled = ({ cancelled }: BlockedNames): boolean => cancelled.size > 0

/** Only this layer and those `above` can switch a rule off, so that no downloaded list undoes a rule of the user. */
function isOffIn(layer: readonly BlockedNames[], above: readonly BlockedNames[]): IsOff {
  if (!layer.some(hasCancelled) && !above.some(hasCancelled)) return neverOff
  return rule => {
    const key = ruleKey(rule)
    const cancels = ({ cancelled }: BlockedNames): boolean => cancelled.has(key)
    return layer.some(cancels) || above.some(cancels)
  }
}

/** The order is that of AdGuard: rewrites, important exceptions, important blocks, exceptions, blocks. */
function decisionOf(
  layer: readonly BlockedNames[],
  above: readonly BlockedNames[],
  name: Name,
): Decision | undefined {
  const isOff = isOffIn(layer, above)
  let best: Decision | undefined
  let bestRank = 0
  const take = (source: string, line: number, isAllowed: boolean, isImportant: boolean): void => {
    const rank = 1 + Number(isAllowed) + 2 * Number(isImportant)
    if (rank <= bestRank) return
    best = { isBlocked: !isAllowed, source, line }
    bestRank = rank
  }
  const rewrites: (RewriteRule & { source: string })[] = []
  for (const rules of layer) {
    const { source } = rules
    const named = namedRules(rules, name, isOff)
    for (const { kind, line } of named)
      take(source, line, kind.startsWith('allowed'), kind.startsWith('blockedAlways'))
    for (const rule of rewritesOf(rules, name, isOff)) rewrites.push({ ...rule, source })
    for (const { line, isAllowed, isImportant, isPolicy, rewrite } of matchingPatterns(rules, name, isOff)) {
      if (isPolicy && named.some(isOfZone)) continue
      if (rewrite === undefined) take(source, line, isAllowed, isImportant)
      else if (!isAllowed && rewrite !== 'all') rewrites.push({ rewrite, line, source })
    }
    for (const { line, isAllowed } of matchingExpressions(rules, name, isOff))
      take(source, line, isAllowed, false)
  }
  if (rewrites.length === 0) return best
  const exceptions = [...above, ...layer].flatMap(rules => matchingPatterns(rules, name, isOff))
  const removed = exceptions.flatMap(one => (one.isAllowed && one.rewrite ? JSON.stringify(one.rewrite) : []))
  if (removed.includes('"all"')) return best
  // A rule does not apply to its own target, as with a search engine's host for safe search.
  const rule = combineRewrites(
    rewrites.filter(({ rewrite }) => rewrite.alias !== name && !removed.includes(JSON.stringify(rewrite))),
  )
  return rule === undefined ? best : { ...rule, isBlocked: !leadsElsewhere(rule.rewrite) }
}

const isOfZone = ({ kind }: NameRule): boolean => kind.includes('ByZone')

/** Of a policy zone, only the closest owner counts, and a wildcard does not cover its parent (RFC 4592 §3.3.1). */
function namedRules({ names }: BlockedNames, name: Name, isOff: IsOff): readonly NameRule[] {
  const matching = names.match(name)
  if (matching.length === 0) return none
  const applying = matching
    .filter(rule => !(rule.kind.endsWith('ByZoneBelow') && rule.name === name))
    .filter(rule => !isOff([rule.kind.replace('ByZone', '') as NameRuleKind, rule.name]))
  const closest = applying.find(isOfZone)?.name
  return applying.filter(rule => !isOfZone(rule) || rule.name === closest)
}

/** Returns the rules for the closest name first. */
function rewritesOf(rules: BlockedNames, name: Name, isOff: IsOff): readonly RewriteRule[] {
  if (rules.rewrites.size + rules.rewritesBelow.size === 0) return none
  const rulesAt = (table: 'rewrites' | 'rewritesBelow', at: Name): RewriteRule[] =>
    rules[table].get(at)?.filter(({ rewrite }) => !isOff([table, at, rewrite])) ?? []
  const found = rulesAt('rewrites', name)
  for (let at = name; at !== ''; at = parentOf(at)) found.push(...rulesAt('rewritesBelow', at))
  return found
}

function matchingPatterns({ patterns }: BlockedNames, name: Name, isOff: IsOff): readonly Pattern[] {
  if (patterns.length === 0) return none
  const text = labelsOf(name).join('.')
  return patterns.filter(
    pattern =>
      hasParts(text, pattern.parts) &&
      matchesPattern(pattern, name) &&
      !pattern.exceptions.some(domain => isWithin(name, domain)) &&
      !isOff(pattern),
  )
}

/** Rules out nearly all patterns without an allocation. */
function hasParts(text: string, parts: readonly string[]): boolean {
  for (const part of parts) if (!text.includes(part)) return false
  return true
}

function matchesPattern({ parts, isBelow }: Pattern, name: Name): boolean {
  const labels = labelsOf(name)
  if (!isBelow) return matchesParts(parts, labels.join('.'))
  return labels.some((_, i) => matchesParts(parts, labels.slice(i).join('.')))
}

function matchingExpressions(
  { expressions, matcher }: BlockedNames,
  name: Name,
  isOff: IsOff,
): readonly Expression[] {
  if (expressions.length === 0) return none
  const matching = matcher!.match(labelsOf(name).join('.')).map(i => expressions[i]!)
  return matching.filter(one => !isOff(one))
}
