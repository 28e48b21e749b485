// Names that a list blocks, allows or gives an address, and which list decides. `parse-block-lists.ts` reads the lists.

import { matchesParts } from '../../base/text/wildcard.ts'
import { isWithin, labelsOf, type Name, parentOf } from '../wire/name.ts'
import { leadsElsewhere, type Rewrite } from './rewrite-rules.ts'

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
  readonly rewrites: Map<Name, RewriteRule>
  readonly rewritesBelow: Map<Name, RewriteRule>
  /** The rules that `$badfilter` switches off in all lists, each as its `ruleKey`. */
  readonly cancelled: Set<string>
}

export type RewriteRule = Rewrite & { readonly line: number }
export type RuleTable = 'blocked' | 'blockedBelow' | 'blockedAlways' | 'allowed' | 'allowedBelow'

export function ruleKey(rule: Pattern | readonly [table: RuleTable, name: Name]): string {
  return JSON.stringify('parts' in rule ? [rule.parts, rule.isBelow, rule.isAllowed, rule.exceptions] : rule)
}

export interface Pattern {
  /** The parts lie between the asterisks, which stand for any text. */
  readonly parts: readonly string[]
  /** The names below match too. */
  readonly isBelow: boolean
  readonly isAllowed: boolean
  /** The rule does not apply within these domains (`$denyallow`). */
  readonly exceptions: readonly Name[]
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
    rewrites: new Map(),
    rewritesBelow: new Map(),
    cancelled: new Set(),
  }
}

export function nameCountOf(rules: BlockedNames): number {
  const { allowed, allowedBelow, hosts, cancelled } = rules
  return changedCountOf(rules) + allowed.size + allowedBelow.size + hosts.size + cancelled.size
}

function changedCountOf({
  blocked,
  blockedBelow,
  blockedAlways,
  rewrites,
  rewritesBelow,
}: BlockedNames): number {
  return blocked.size + blockedBelow.size + blockedAlways.size + rewrites.size + rewritesBelow.size
}

export function blocksAnything({ own, lists }: Filter): boolean {
  return [...own, ...lists].some(
    rules =>
      changedCountOf(rules) > 0 || [...rules.patterns, ...rules.expressions].some(one => !one.isAllowed),
  )
}

/** `name` is in lower case. */
export function decide(filter: Filter, name: Name): Decision | undefined {
  return ownDecision(filter, name) ?? decisionOf(filter, filter.lists, name)
}

export function ownDecision(filter: Filter, name: Name): Decision | undefined {
  for (const rules of filter.own) {
    const decision = decisionOf(filter, [rules], name)
    if (decision !== undefined) return decision
  }
  return undefined
}

/** A rewrite wins against all other rules. An exception wins against a block, unless that is important. */
function decisionOf(filter: Filter, lists: readonly BlockedNames[], name: Name): Decision | undefined {
  for (const rules of lists) {
    const rewrite = rewriteOf(rules, name)
    if (rewrite !== undefined)
      return { isBlocked: !leadsElsewhere(rewrite), source: rules.source, line: rewrite.line, rewrite }
  }
  let block: Decision | undefined
  let exception: Decision | undefined
  for (const rules of lists) {
    const { source } = rules
    const always = lineIn(filter, rules, 'blockedAlways', name)
    if (always !== undefined) return { isBlocked: true, source, line: always }
    const matching = matchingRules(filter, rules, name)
    const allowing =
      lineIn(filter, rules, 'allowed', name) ??
      lineIn(filter, rules, 'allowedBelow', name) ??
      matching.find(rule => rule.isAllowed)?.line
    if (allowing !== undefined) exception ??= { isBlocked: false, source, line: allowing }
    const blocking =
      lineIn(filter, rules, 'blocked', name) ??
      lineIn(filter, rules, 'blockedBelow', name) ??
      matching[0]?.line
    if (blocking !== undefined) block ??= { isBlocked: true, source, line: blocking }
  }
  return exception ?? block
}

function lineIn(filter: Filter, rules: BlockedNames, table: RuleTable, name: Name): number | undefined {
  const names = rules[table]
  for (let at = name; at !== '' && names.size > 0; at = parentOf(at)) {
    const line = names.get(at)
    if (line !== undefined && !isCancelled(filter, [table, at])) return line
    if (table === 'blocked' || table === 'allowed') break
  }
  return undefined
}

function isCancelled({ own, lists }: Filter, rule: Parameters<typeof ruleKey>[0]): boolean {
  const cancels = ({ cancelled }: BlockedNames): boolean => cancelled.size > 0 && cancelled.has(ruleKey(rule))
  return own.some(cancels) || lists.some(cancels)
}

/** A rule does not apply to its own target, as with a search engine's host for safe search. */
function rewriteOf({ rewrites, rewritesBelow }: BlockedNames, name: Name): RewriteRule | undefined {
  let found = rewrites.size > 0 ? rewrites.get(name) : undefined
  for (let at = name; found === undefined && at !== '' && rewritesBelow.size > 0; at = parentOf(at))
    found = rewritesBelow.get(at)
  return found?.alias === name ? undefined : found
}

function matchingRules(
  filter: Filter,
  { patterns, expressions, matcher }: BlockedNames,
  name: Name,
): BlockedNames['expressions'] {
  if (patterns.length + expressions.length === 0) return []
  const labels = labelsOf(name)
  const whole = labels.join('.')
  const texts = labels.map((_, i) => labels.slice(i).join('.'))
  const matching = patterns
    .filter(({ parts, isBelow }) =>
      isBelow ? texts.some(text => matchesParts(parts, text)) : matchesParts(parts, whole),
    )
    .filter(one => !one.exceptions.some(domain => isWithin(name, domain)) && !isCancelled(filter, one))
  return expressions.length === 0
    ? matching
    : [...matching, ...matcher!.match(whole).map(i => expressions[i]!)]
}
