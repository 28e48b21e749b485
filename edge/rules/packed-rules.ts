// The common form of a site's rules and of the access rules in `_proxy.json`. It can be sent to a thread.

import { parseIpNetwork } from '../../base/ip-address.ts'
import type { AccessRule } from '../sites/proxy-file.ts'
import { type AddressSet, addressSetOf, unionOf } from './address-set.ts'
import { type RuleConditions, type RuleTraits, ruleTraits, type SiteRule } from './site-rule.ts'

export type Conditions = Omit<RuleConditions, 'addresses'> & { readonly addresses?: AddressSet | undefined }

/**
 * `private` refuses nobody, and keeps the response out of shared caches. `ban` refuses the clients that the limit with
 * the same id has banned.
 */
export type Effect = SiteRule | { readonly action: 'private' } | { readonly action: 'ban' }

export const effectTraits: Readonly<Record<Effect['action'], RuleTraits>> = {
  ...ruleTraits,
  private: ruleTraits.block,
  ban: ruleTraits.limit,
}

export interface PackedRule {
  readonly id: string
  readonly effect: Effect
  readonly when: Conditions
  readonly unless: Conditions
}

export interface PackedRules {
  /** Oldest first. */
  readonly rules: readonly PackedRule[]
  /** Union of all `when.addresses`. */
  readonly addresses: AddressSet
}

export function packRules(rules: readonly PackedRule[]): PackedRules {
  return { rules, addresses: unionOf(rules.flatMap(({ when }) => when.addresses ?? [])) }
}

export function packSiteRule(id: string, { when, unless, ...effect }: SiteRule): PackedRule {
  const pack = ({ addresses, ...others }: RuleConditions = {}): Conditions => ({
    ...others,
    addresses: addresses && addressSetOf(addresses.map(text => parseIpNetwork(text)!)),
  })
  return { id, effect, when: pack(when), unless: pack(unless) }
}

/** A ban holds for the whole site, but not for the addresses that its limit exempts. */
export function withBan(rule: PackedRule): PackedRule[] {
  const { id, effect, unless } = rule
  if (effect.action !== 'limit' || effect.banS === undefined) return [rule]
  return [rule, { id, effect: { action: 'ban' }, when: {}, unless: { addresses: unless.addresses } }]
}

export function* packAccessRule(id: string, rule: AccessRule): Generator<PackedRule> {
  const { path: paths, except, methods, allow, deny, rate, passwordSecret: secret } = rule
  const packed = (effect: Effect, when: Conditions = {}, unless: Conditions = {}): PackedRule => ({
    id,
    effect,
    when: { paths, methods, ...when },
    unless: { paths: except, ...unless },
  })
  if (deny !== undefined) {
    const { addresses, countries } = visitorsIn(deny)
    yield packed({ action: 'private' })
    yield packed({ action: 'block' }, { addresses })
    if (countries !== undefined) yield packed({ action: 'block' }, { countries })
  }
  if (allow !== undefined) yield packed({ action: 'block' }, {}, visitorsIn(allow))
  if (rate !== undefined) yield packed({ action: 'limit', ...rate })
  if (secret !== undefined) yield packed({ action: 'password', secret })
}

function visitorsIn(list: NonNullable<AccessRule['allow']>): Conditions {
  const countries = list.filter(entry => typeof entry === 'string')
  return {
    addresses: addressSetOf(list.filter(entry => typeof entry !== 'string')),
    countries: countries.length > 0 ? countries : undefined,
  }
}
