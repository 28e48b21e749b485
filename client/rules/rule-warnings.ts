// Says where a new rule protects less, or more, than its owner may expect.

import { isForInsiders } from '../../edge/rules/protection-level.ts'
import { methodWarnings } from '../../edge/rules/rule-mistake.ts'
import {
  conditionNames,
  conditionTraits,
  isProtective,
  type SiteRule,
  skipsAction,
} from '../../edge/rules/site-rule.ts'
import { ruleSummary } from './describe-rule.ts'
import { appliesToAllOf } from './lost-protection.ts'

/** Whether a value that visitors send opens the rule. A block of some headers, as against hotlinks, hides nothing. */
export function hasSecretException(rule: SiteRule): boolean {
  const { action, when, unless } = rule
  const isClosed = isForInsiders(rule) || (action === 'block' && when?.headers === undefined)
  return isClosed && (unless?.headers ?? unless?.queries) !== undefined
}

export function* ruleWarnings(
  rule: SiteRule,
  others: readonly { readonly id: string; readonly rule: SiteRule }[],
): Generator<string> {
  const { action, when, unless } = rule
  for (const text of methodWarnings([...(when?.methods ?? []), ...(unless?.methods ?? [])])) yield `${text}.`
  if (isForInsiders(rule) && conditionNames.some(name => unless?.[name] && conditionTraits[name].isGuessable))
    yield 'Visitors choose their query and user agent, so everybody who knows the exception can pass.'
  if (action === 'limit' && rule.statuses?.some(status => status.startsWith('5')))
    yield 'The rule counts server errors, so an outage of the site can ban ordinary visitors.'
  for (const { id, rule: other } of others) {
    if (isProtective(rule) && skipsAction(other, action))
      yield `Rule ${id} exempts some requests from this rule (${ruleSummary(other)}).`
    if (rule.action !== 'password' || other.action !== 'password') continue
    if (!appliesToAllOf(rule, other) && !appliesToAllOf(other, rule)) continue
    if (rule.form || other.form)
      yield `Rule ${id} also asks for a password, and visitors must pass both. Remove it if this rule replaces it.`
    else if (rule.secret !== other.secret)
      yield `Rule ${id} also asks for a password. Where both apply, only a password that both accept works.`
  }
}
