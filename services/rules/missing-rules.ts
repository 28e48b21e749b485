// The protective rules that other edges have, and for which this edge has no room. Their sites stay closed here.

import { keepsOut, ruleLimits, type SiteRule } from '../../edge/rules/site-rule.ts'
import { isUnderstood, isUnknownProtection, type StoredChange } from './later-rules.ts'

/** A ban of some addresses or bots hides nothing from the public, so it is not worth closing a site. */
const hidesPages = (rule: SiteRule): boolean =>
  keepsOut(rule) && !(rule.action === 'block' && (rule.when?.addresses || rule.when?.agents))

export class MissingRules {
  /** Expiry of each rule, by site and rule id. */
  readonly #sites = new Map<string, { readonly owner: string; readonly ends: Map<string, number> }>()

  get isEmpty(): boolean {
    return this.#sites.size === 0
  }

  has(label: string): boolean {
    return this.#sites.has(label)
  }

  add(label: string, change: StoredChange, now: number): void {
    const { id, owner, rule } = change
    const end = rule?.expiresAt ?? Infinity
    const closes = isUnderstood(change) ? change.rule && hidesPages(change.rule) : isUnknownProtection(change)
    if (!closes || end <= now) return
    if (this.#sites.get(label)?.owner !== owner) this.#sites.set(label, { owner, ends: new Map() })
    const { ends } = this.#sites.get(label)!
    if (ends.size < 2 * ruleLimits.rulesMax) ends.set(id, end)
  }

  delete(label: string, id: string): void {
    const ends = this.#sites.get(label)?.ends
    if (ends?.delete(id) && ends.size === 0) this.#sites.delete(label)
  }

  /** Forgets expired rules and those of former owners. Yields the sites that lack none any more. */
  *prune(now: number, ownerOf: (label: string) => string): Generator<string> {
    for (const [label, { owner, ends }] of this.#sites) {
      for (const [id, end] of ends) {
        if (end > now && owner === ownerOf(label)) break
        this.delete(label, id)
      }
      if (!this.has(label)) yield label
    }
  }
}
