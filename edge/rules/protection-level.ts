// Tells the rules that make pages private from those that only turn some visitors away.

import { type Condition, type RuleAction, ruleTraits, selectsVisitors } from './site-rule.ts'

type Lists = Partial<Record<Condition, unknown>> & { readonly paths?: readonly string[] | undefined }
/** A site's rule, or a packed one with the action of its effect. */
type Rule = {
  readonly action: string
  readonly when?: Lists | undefined
  readonly unless?: Lists | undefined
}

/** Whether the rule admits only some visitors, unlike one that turns some away or closes a host. */
export const isForInsiders = ({ action, unless }: Rule): boolean =>
  action === 'block' ? unless?.addresses !== undefined : ruleTraits[action as RuleAction]?.needsLogin === true

export const hidesPaths = ({ action, when = {} }: Rule): boolean =>
  action === 'block' && when.paths !== undefined && !selectsVisitors(when) && when.headers === undefined

/** With `hosts`, the rule's owner has left the pages open elsewhere. */
export function protectsWholeSite(rule: Rule): boolean {
  const { paths = ['/'], ...others }: Lists = rule.when ?? {}
  const isWhole = paths.some(path => path === '/' || path === '/*') && !Object.values(others).some(Boolean)
  return isWhole && (isForInsiders(rule) || hidesPaths(rule))
}
