// The sorted list of claims from the registry: by domain, then owner. Entries are frozen and replaced as a whole, so
// two lists are compared by identity in one pass: some milliseconds for 200,000 claims, without a table that must be
// filled at every block.

import { firstIndex } from '../../base/binary-search.ts'
import type { Claim } from './evaluate-claims.ts'

/** Returns the domains whose claims differ between two lists. */
export function changedDomains(before: readonly Claim[], after: readonly Claim[]): Set<string> {
  const changed = new Set<string>()
  if (before === after) return changed
  for (let i = 0, j = 0; i < before.length || j < after.length;) {
    const old = before[i]
    const fresh = after[j]
    if (old === fresh) {
      i++
      j++
      continue
    }
    const order = old === undefined ? 1 : fresh === undefined ? -1 : compare(old, fresh)
    changed.add(order > 0 ? fresh!.name : old!.name)
    if (order <= 0) i++
    if (order >= 0) j++
  }
  return changed
}

function compare(a: Claim, b: Claim): number {
  if (a.name !== b.name) return a.name < b.name ? -1 : 1
  return a.owner < b.owner ? -1 : a.owner > b.owner ? 1 : 0
}

/** Returns the claims to `domain` from a sorted list. */
export function claimsTo<C extends Claim>(claims: readonly C[], domain: string): readonly C[] {
  const from = firstIndex(claims.length, at => claims[at]!.name >= domain)
  let to = from
  while (claims[to]?.name === domain) to++
  return claims.slice(from, to)
}
