// A rule in words, for lists, questions and the history.

import { counted, listed } from '../../base/text/counted.ts'
import type { RuleConditions, SiteRule } from '../../edge/rules/site-rule.ts'
import { conditionNames, conditionTraits, ruleLimits } from '../../edge/rules/site-rule.ts'
import { periodText } from '../operations/duration-text.ts'

export interface RuleTexts {
  /** What the rule does, such as "block". */
  readonly effect: string
  /** The requests that it applies to, such as "path /admin/*". */
  readonly when: string
}

export function describeRule(rule: SiteRule, showsValues = true): RuleTexts {
  const when = conditionTexts(rule.when, showsValues).join(' and ') || 'all requests'
  const unless = conditionTexts(rule.unless, showsValues).join(' or ')
  return { effect: effectOf(rule), when: unless ? `${when}, except ${unless}` : when }
}

export function ruleText(rule: SiteRule, showsValues = true): string {
  const { effect, when } = describeRule(rule, showsValues)
  return `${effect}: ${when}`
}

/** Leaves out the values of header fields and of query parameters, which may be tokens. */
export function ruleSummary(rule: SiteRule): string {
  const text = ruleText(rule, false)
  const lengthMax = ruleLimits.summaryLengthMax
  return text.length > lengthMax ? `${text.slice(0, lengthMax - 1).toWellFormed()}…` : text
}

function effectOf(rule: SiteRule): string {
  switch (rule.action) {
    case 'allow':
      return rule.skips ? `allow, skipping ${rule.skips.join(', ')}` : 'allow'
    case 'redirect':
      return `redirect to ${rule.to}${rule.keepsPath ? ' with the path' : ''}`
    case 'limit': {
      const events = rule.statuses
        ? `${counted(rule.count, 'response')} with status ${rule.statuses.join(' or ')}`
        : counted(rule.count, 'request')
      const ban = rule.banS === undefined ? '' : `, then ban for ${periodText(1000 * rule.banS)}`
      return `limit to ${events} in ${rule.periodS} s${ban}`
    }
    case 'password': {
      const session = periodText(1000 * (rule.sessionS ?? ruleLimits.defaultSessionS))
      return rule.form
        ? `password form (secret ${rule.secret}, session ${session})`
        : `password (secret ${rule.secret})`
    }
    case 'auth':
      return `auth by ${rule.url}`
    default:
      return rule.action
  }
}

function conditionTexts(conditions: RuleConditions | undefined, showsValues: boolean): string[] {
  const { queries, headers, ...others } = conditions ?? {}
  const lists = {
    ...others,
    queries: queries?.map(({ name, value }) => (value && showsValues ? `${name}=${value}` : name)),
    headers: headers?.map(({ name, value }) => (value && showsValues ? `${name}: ${value}` : name)),
  }
  return conditionNames.flatMap(name =>
    lists[name]?.length ? `${conditionTraits[name].flag.replaceAll('-', ' ')} ${listed(lists[name])}` : [],
  )
}
