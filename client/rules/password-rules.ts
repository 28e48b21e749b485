// Password rules for the same requests share a secret, because a browser sends only one password.

import { hash } from 'node:crypto'
import { Fault } from '../../base/fault.ts'
import type { RuleConditions, SiteRule } from '../../edge/rules/site-rule.ts'
import type { RuleChange } from '../../services/rules/api.ts'

export const secretPrefix = 'RULE_PASSWORD_'

/** Ignores the order of the values, and repetitions. */
function conditionsKey({ when = {}, unless = {} }: SiteRule): string {
  const entriesOf = (all: RuleConditions): string[] =>
    Object.entries(all).flatMap(([field, values = []]) => values.map(value => JSON.stringify([field, value])))
  return JSON.stringify([when, unless].map(all => [...new Set(entriesOf(all))].sort()))
}

export function isSameRule(one: SiteRule, other: SiteRule): boolean {
  const restOf = (rule: SiteRule): string => JSON.stringify({ ...rule, when: undefined, unless: undefined })
  return restOf(one) === restOf(other) && conditionsKey(one) === conditionsKey(other)
}

export const secretFor = (rule: SiteRule): string =>
  secretPrefix + hash('sha256', conditionsKey(rule)).slice(0, 8).toUpperCase()

/** `sharing` are the rules in force with the same secret. Fault input/invalid. */
export function requirePasswordExpires(
  { expiresAt = Infinity }: SiteRule,
  sharing: readonly Pick<RuleChange, 'id' | 'rule'>[],
): void {
  const longer = sharing.find(({ rule }) => (rule?.expiresAt ?? Infinity) > expiresAt)
  if (longer === undefined) return
  throw new Fault(
    'input/invalid',
    `the password would replace that of rule ${longer.id}, which lasts longer`,
    {
      hint: 'Rules expire, but passwords do not. Give a guest a second line, and remove it later.',
    },
  )
}
