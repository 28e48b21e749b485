// Names that the user's lists block, allow or give an address. `parse-block-lists.ts` reads the lists.

import { matchesParts } from '../../base/text/wildcard.ts'
import { labelsOf, type Name, parentOf } from '../wire/name.ts'

export interface BlockedNames {
  /** Each name is in lower case, and maps to the list that it comes from. */
  readonly blocked: Map<Name, string>
  /** These are blocked with all names below them. */
  readonly blockedBelow: Map<Name, string>
  /** These names stay blocked even if a list allows them. */
  readonly blockedAlways: Map<Name, string>
  /** A pattern is a rule such as `ad*.example`. */
  readonly patterns: Pattern[]
  readonly allowed: Set<Name>
  readonly allowedBelow: Set<Name>
  /** The addresses come from hosts files, and have 4 or 16 octets. */
  readonly hosts: Map<Name, Uint8Array[]>
}

export interface Pattern {
  /** The parts lie between the asterisks, which stand for any text. */
  readonly parts: readonly string[]
  /** The names below match too. */
  readonly isBelow: boolean
  readonly isAllowed: boolean
  readonly list: string
}

export function createBlockedNames(): BlockedNames {
  return {
    blocked: new Map(),
    blockedBelow: new Map(),
    blockedAlways: new Map(),
    hosts: new Map(),
    patterns: [],
    allowed: new Set(),
    allowedBelow: new Set(),
  }
}

export function nameCountOf(rules: BlockedNames): number {
  const { blocked, blockedBelow, blockedAlways, allowed, allowedBelow, hosts } = rules
  return blocked.size + blockedBelow.size + blockedAlways.size + allowed.size + allowedBelow.size + hosts.size
}

/** Returns the list that blocks `name` (lower case), if there is one. */
export function blockOf(rules: BlockedNames, name: Name): string | undefined {
  const { blockedBelow, blockedAlways, allowedBelow, patterns } = rules
  if (blockedAlways.size > 0) {
    for (let at = name; at !== ''; at = parentOf(at)) {
      const always = blockedAlways.get(at)
      if (always !== undefined) return always
    }
  }
  if (rules.allowed.has(name)) return undefined
  let found = rules.blocked.get(name)
  for (let at = name; at !== ''; at = parentOf(at)) {
    if (allowedBelow.has(at)) return undefined
    found ??= blockedBelow.get(at)
  }
  return patterns.length === 0 ? found : byPattern(patterns, name, found)
}

function byPattern(patterns: readonly Pattern[], name: Name, found: string | undefined): string | undefined {
  const labels = labelsOf(name)
  const whole = labels.join('.')
  const texts = labels.map((_, i) => labels.slice(i).join('.'))
  const matching = patterns.filter(({ parts, isBelow }) =>
    isBelow ? texts.some(text => matchesParts(parts, text)) : matchesParts(parts, whole),
  )
  return matching.some(({ isAllowed }) => isAllowed) ? undefined : (found ?? matching[0]?.list)
}
