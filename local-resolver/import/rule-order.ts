// Which of two rules wins.
//
// In Pi-hole and AdGuard Home, the rules for one client compete with the common ones. Here a client's own rules are
// asked first, so a common rule that used to beat one of them is repeated among them.

export const ranks = {
  none: 0,
  block: 1,
  allow: 2,
  importantBlock: 3,
  importantAllow: 4,
  rewrite: 5,
} as const

export function rankOf(rule: string): number {
  if (/^#|[$,]badfilter\b/.test(rule)) return ranks.none
  const isAllowed = rule.startsWith('@@')
  if (/[$,]dnsrewrite\b/.test(rule)) return isAllowed ? ranks.none : ranks.rewrite
  if (/[$,]important\b/.test(rule)) return isAllowed ? ranks.importantAllow : ranks.importantBlock
  return isAllowed ? ranks.allow : ranks.block
}

/** Returns the rules of `common` that must be repeated among `own`. */
export function strongerRules(common: readonly string[], own: readonly string[]): string[] {
  const rivals = own.map(scopeOf).filter(({ rank }) => rank !== ranks.none)
  const stronger: string[] = []
  for (const rule of common.map(scopeOf).sort((a, b) => a.rank - b.rank)) {
    if (!rivals.some(rival => beats(rule, rival))) continue
    rivals.push(rule)
    stronger.push(rule.text)
  }
  return stronger
}

interface Scope {
  readonly text: string
  readonly rank: number
  /** With a leading dot. Empty for patterns and expressions, which may match any name. */
  readonly domain: string
}

function scopeOf(text: string): Scope {
  const [, name] = /^(?:@@)?\|{0,2}([\w.-]+)\^?(?:\$|$)/.exec(text) ?? []
  return { text, rank: rankOf(text), domain: name === undefined ? '' : `.${name.toLowerCase()}` }
}

function beats(rule: Scope, rival: Scope): boolean {
  // Rewrites of one name add up, and an important rule changes nothing about a plain one of its kind.
  const matters =
    rule.rank === ranks.rewrite || (rule.rank > rival.rank && (rule.rank - rival.rank) % 2 === 1)
  return matters && (rule.domain.endsWith(rival.domain) || rival.domain.endsWith(rule.domain))
}
