// A rule in words, for lists, questions and the history.

import { type RuleConditions, ruleLimits, type SiteRule } from '../../base/api/rules.ts'
import { counted, listed } from '../../base/text/counted.ts'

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

/** Leaves out the values of header fields, which may be tokens. */
export function ruleSummary(rule: SiteRule): string {
  const { effect, when } = describeRule(rule, false)
  const text = `${effect}: ${when}`
  const lengthMax = ruleLimits.summaryLengthMax
  return text.length > lengthMax ? `${text.slice(0, lengthMax - 1).toWellFormed()}…` : text
}

function effectOf(rule: SiteRule): string {
  switch (rule.action) {
    case 'allow':
      return rule.skips ? `allow, skipping ${rule.skips.join(', ')}` : 'allow'
    case 'redirect':
      return `redirect to ${rule.to}${rule.keepsPath ? ' with the path' : ''}`
    case 'limit':
      return `limit to ${counted(rule.count, 'request')} in ${rule.periodS} s`
    case 'password':
      return `password (secret ${rule.secret})`
    case 'auth':
      return `auth by ${rule.url}`
    default:
      return rule.action
  }
}

function conditionTexts(conditions: RuleConditions | undefined, showsValues: boolean): string[] {
  const { hosts, paths, methods, addresses, countries, agents, headers } = conditions ?? {}
  const lists = {
    host: hosts,
    path: paths,
    method: methods,
    address: addresses,
    country: countries,
    'user agent': agents,
    header: headers?.map(({ name, value }) => (value && showsValues ? `${name}: ${value}` : name)),
  }
  return Object.entries(lists).flatMap(([name, list]) => (list?.length ? `${name} ${listed(list)}` : []))
}
